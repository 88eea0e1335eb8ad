package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"soak/drivers/attached"
	"soak/drivers/owner"
	"soak/drivers/undo"
	"soak/results"
	"soak/run/platform"
	"soak/servers/inspect"
	"soak/workloads/coordinator"
)

// Plan is what a run would do to an attached cluster, as far as the guards allow it. Close it once
// the run is over.
type Plan struct {
	*Connection
	ClusterID string   // "none" if the cluster reports none
	Risks     []string // by what the cluster can lose acknowledged records
	Notes     []string // what is taken of Target.Scenario, and what is left out

	// These are zero where nothing is broken.
	Faults   map[int32][]string // kinds by broker
	AtOnce   int                // brokers that one fault hits
	Topics   *attached.State    // its Sufferers stop or lose redundancy meanwhile
	Warnings []string

	added    []string // internal topics that Kafka will create
	outlook  *attached.Outlook
	consent  string
	breaking *Breaking
}

// Prepare checks the target, inspects its cluster and applies the guards. It changes nothing in the
// cluster, and needs no consent. If a guard refuses, the error is an *attached.Refusal.
func Prepare(ctx context.Context, t Target) (*Plan, error) {
	if owner.IsGuard(os.Args, undo.Command) { // else each guard would start a run of its own
		return nil, errors.New("this process was started to guard a run: call run.ServeGuard first in main")
	}
	c, err := Connect(ctx, t)
	if err != nil {
		return nil, err
	}
	p := &Plan{Connection: c, ClusterID: cmp.Or(c.Cluster.ID(), "none"), consent: t.Consent}
	if err = p.planLoad(ctx); err == nil {
		err = p.inspect(ctx)
	}
	if err == nil && t.Breaks() {
		err = p.planFaults(ctx)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return p, nil
}

// ServeGuard comes first in the main function of a program that breaks attached clusters. A run
// starts the program again as its guard, which heals the cluster if the run is killed. In that
// process ServeGuard does not return; in any other it does nothing.
func ServeGuard() {
	if owner.IsGuard(os.Args, undo.Command) {
		os.Exit(undo.Main(os.Args[2:], os.Stdin, os.Stdout, os.Stderr))
	}
}

// planLoad refuses a load that the cluster does not offer or permit, before anybody is asked for
// consent.
func (p *Plan) planLoad(ctx context.Context) error {
	load, notes, err := p.target.load()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, assessWithin)
	defer cancel()
	topic, err := p.planTopic(ctx, results.NewID(), load)
	if err != nil {
		return unplanned("asking whether the cluster can take the load", err)
	}
	p.Notes, p.added = notes, topic.Uses.Missing
	p.target.logf("%s", p.outlook.Topic)
	for _, warning := range p.outlook.Warnings {
		p.target.logf("warning: %s", warning)
	}
	return nil
}

// inspect finds the risks. A run that breaks brokers needs the answer; another goes on without.
func (p *Plan) inspect(ctx context.Context) error {
	within, cancel := context.WithTimeout(ctx, assessWithin)
	defer cancel()
	logf := p.target.logf
	report, err := inspect.Look(within, p.Cluster)
	switch {
	case err != nil && (p.target.Breaks() || ctx.Err() != nil):
		return &results.Problem{Msg: "soak cannot see who would suffer", Err: err, Hint: "try again once soak inspect works"}
	case err != nil:
		logf("the cluster could not be inspected: %v", err)
		return nil
	}
	if p.Risks = report.Risks(); len(report.Findings) == 0 {
		return nil
	}
	logf("%s", report.Verdict())
	for _, r := range p.Risks {
		logf("- %s", r)
	}
	if p.endpoint.Tunnel == nil || p.target.Kubernetes != "" { // else this machine does not reach the addresses
		logf("see: %s", p.endpoint.InspectCommand())
	}
	return nil
}

// planFaults narrows what the platform supports to what the guards allow.
func (p *Plan) planFaults(ctx context.Context) error {
	t := p.target
	p.AtOnce = t.atOnce(len(p.Cluster.Brokers()))
	supported, err := p.platform.Faults(ctx, p.Cluster.Brokers(), p.AtOnce)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, assessWithin)
	defer cancel()
	allowed, err := attached.Assess(ctx, p.Cluster, attached.Breaks{Can: supported.Kinds, AtOnce: p.AtOnce, Majority: t.Majority, Unguarded: t.Unguarded})
	if err != nil {
		return unplanned("looking at the cluster's topics", err)
	}
	p.Faults, p.Topics, p.Warnings = allowed.Breaks.Can, allowed.State, slices.Concat(allowed.Warnings, supported.Warnings)
	for _, name := range p.added {
		p.Warnings = append(p.Warnings, name+" does not exist yet: Kafka creates it for this run, and it may stop while brokers are unavailable")
	}
	b := &Breaking{
		By: p.platform.String(), Before: allowed.State, Warnings: supported.Warnings, Breaks: allowed.Breaks, Undo: p.platform.Undo(),
		Hand: func(ctx context.Context, id string, answers func(context.Context, int32) error, logf func(string, ...any)) (attached.Hand, error) {
			return p.platform.Injector(ctx, platform.Run{ID: id, Seed: t.Seed, Answers: answers, Logf: logf})
		},
	}
	b.Undo.Clean = t.CleanCommand()
	if b.Session, b.SessionKnown = t.SessionTimeout, true; b.Session == 0 {
		b.Session, b.SessionKnown = attached.Session(ctx, p.Cluster)
	}
	p.breaking = b
	return nil
}

// Consent allows faults in the cluster with this id, instead of Target.Consent.
func (p *Plan) Consent(clusterID string) { p.consent = clusterID }

// ConsentError says that nobody has agreed to faults in this very cluster.
type ConsentError struct {
	ClusterID string
	Given     string // "" if there is no consent at all
}

func (e *ConsentError) Error() string {
	if e.Given == "" {
		return "nobody has agreed that cluster " + e.ClusterID + " may be broken"
	}
	return fmt.Sprintf("--yes %s: the cluster's id is %s", e.Given, e.ClusterID)
}

// Attach makes the plan's run, and still changes nothing in the cluster. A plan with faults needs
// consent, or the error is a *ConsentError. The guards are applied again, as time has passed.
func (p *Plan) Attach(ctx context.Context) (*Run, attached.Topic, error) {
	if p.breaking != nil && p.consent != p.ClusterID {
		return nil, attached.Topic{}, &ConsentError{ClusterID: p.ClusterID, Given: p.consent}
	}
	r, topic, err := p.attach(ctx)
	if err != nil {
		return nil, topic, unplanned("planning the run's topic", err)
	}
	r.loadFrom = p.target.Scenario
	return r, topic, nil
}

// unplanned adds a hint to an error that has none.
func unplanned(doing string, err error) error {
	if refusal, is := errors.AsType[*attached.Refusal](err); is {
		return refusal
	}
	if refusal, is := errors.AsType[*coordinator.Refusal](err); is {
		return &refusal.Problem
	}
	if p, is := errors.AsType[*results.Problem](err); is {
		return p
	}
	return &results.Problem{Msg: doing, Err: err, Hint: "soak inspect shows what the cluster has, and what is wrong with it"}
}
