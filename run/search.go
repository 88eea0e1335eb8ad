package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"soak/chaos/runloop"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
	"soak/history/kafkabugs"
	"soak/internal/input/secret"
	"soak/protocol/search"
	"soak/results/again"
)

// runSearch is replaced by tests.
var runSearch = search.Run

const phaseSearch = "search"

// planSearch takes the search out of a run that cannot have one, and refuses one that cannot work.
func (o *Options) planSearch() error {
	if o.Steered || o.App != nil {
		plan, err := o.Plan.WithoutSearch("on a cluster that your own clients use")
		if err != nil {
			return err
		}
		o.Plan = plan
	}
	x := o.Plan.Search
	if x.Extremes {
		return o.planTrial()
	}
	if x.Against != "" && o.Second == nil {
		return &scenario.Error{Msg: "search: against: " + x.Against + ", and the run has no second server", Hint: "package launch makes Options with one"}
	}
	if len(x.Steps) == 0 {
		return o.checkTests()
	}
	if err := search.CheckSteps(x.Steps); err != nil {
		return &scenario.Error{Msg: "search: steps: " + err.Error(), Hint: "copy the steps from a finding's file in its run's folder"}
	}
	return nil
}

// describeSearch is what is known before the search begins; nil if the run has none.
func (o Options) describeSearch() *history.Search {
	if !o.Plan.Search.On() {
		return nil
	}
	if o.Plan.Search.Extremes {
		return &history.Search{Alone: true, Given: true, Extremes: &history.ExtremesTrial{}}
	}
	s := &history.Search{Alone: o.Plan.OnlySearches(), Given: o.Plan.Search.IsGiven(), Against: "the reference broker"}
	second := o.Second
	if second != nil {
		s.Against = second.Server.Name
		if release := second.Called.Release; release != "" {
			s.Against = second.Called.Software + " " + release
		}
	}
	switch {
	case second != nil && second.Server.Source != "":
		s.Against, s.Lenient = second.Called.Profile, history.AnotherBuild
	case o.secondLacksSettings():
		s.Lenient = history.OtherSettings
	}
	return s
}

// secondLacksSettings reports whether only the server under test has the user's or the plan's.
func (o Options) secondLacksSettings() bool {
	if o.Second != nil {
		return o.Laid != nil && o.Second.Laid == nil
	}
	return o.Laid != nil || (o.Server != nil && len(o.Plan.Settings) > 0)
}

// searchStatus puts the search into the statuses of a run.
type searchStatus struct {
	report  func(runloop.Status)
	follows bool          // a search follows the load
	after   time.Duration // how long that takes
	last    runloop.Status
}

func (s *searchStatus) ofLoad(now runloop.Status) {
	if s.follows && now.Phase == runloop.PhaseDone { // the run is not done yet
		now.Phase = s.last.Phase
	}
	if s.last = now; now.Left > 0 {
		now.Left += s.after
	}
	s.report(now)
}

// ofSearch keeps the load's counters, which must never go back.
func (s *searchStatus) ofSearch(p search.Progress, since, left time.Duration) {
	now := s.last
	now.Phase, now.Since, now.Left, now.Waiting, now.Overdue = phaseSearch, now.Since+since, max(0, left), "", ""
	now.Search = &runloop.Searching{Sequences: p.Sequences, Requests: p.Requests, Harmful: p.Harmful, Harmless: p.Harmless, Doing: p.Doing}
	s.report(now)
}

// whyNoSearch says what the load has left that makes a search pointless; "" if nothing.
func (r *Run) whyNoSearch(ctx context.Context, loadErr error) string {
	switch {
	case loadErr != nil:
		return "the harness failed"
	case r.Desc.OnlySearches():
		return ""
	case ctx.Err() != nil || r.Desc.Interrupted != "" || !again.Whole(r.Desc):
		return "the load did not come to its end"
	case !r.o.FailFast:
		return ""
	}
	report, _, err := checkers.Judge(r.Folder.Path(), r.Desc) // an error comes again with the verdict
	if err == nil && report.WithoutSettings().Outcome == checkers.Violated {
		return "the load has shown a violation"
	}
	return ""
}

// search starts fresh nodes, searches, and records what comes of it. The load's records are closed.
func (r *Run) search(ctx context.Context, h Hooks, status *searchStatus, loadErr error) error {
	d := r.Desc.Search
	if why := r.whyNoSearch(ctx, loadErr); why != "" {
		d.Cut = "there was no search, because " + why
		return nil
	}
	began := time.Now()
	if d.Start = began.UnixNano(); d.Alone {
		r.Desc.Phases = []history.Phase{{Name: phaseSearch, Start: d.Start}}
		if err := r.storeSchedule(r.o.Plan.WithFaults(nil)); err != nil {
			return err
		}
	}
	if err := history.WriteRun(r.Folder.Path(), r.Desc); err != nil { // the load can be judged if this process is killed
		return err
	}
	ctx, stop := untilEnded(ctx, h.End)
	defer stop()
	o := r.searchOptions()
	var searching time.Time // since the nodes are up
	o.Progress = func(p search.Progress) {
		left := o.For + p.Added
		if !searching.IsZero() {
			left -= time.Since(searching)
		}
		status.ofSearch(p, time.Since(began), left)
	}
	o.Found = func(f search.Finding) {
		found := r.keepFinding(f)
		h.Observe(&found)
		if err := history.WriteRun(r.Folder.Path(), r.Desc); err != nil { // a killed search keeps its findings
			h.Logf("%v", err)
		}
	}
	o.Progress(search.Progress{Doing: "starting the nodes"})
	var tests map[string]string
	var err error
	remove := func() error { return nil }
	if d.Extremes != nil {
		err = r.tryExtremes(ctx, o, h.Logf)
	} else if r.o.probes() {
		err = r.probe(ctx, h.Logf)
	} else if remove, err = r.startServers(ctx, &o, r.o, r.searchLogs(), h.Logf); err == nil {
		r.began.Store(true)
		searching = time.Now()
		var report *search.Report
		report, err = runSearch(ctx, o)
		if nodes, areReal := o.Server.(*searchedNodes); areReal && !d.Given {
			nodes.addTo(report, r.Desc.Server)
		}
		tests = r.keepSearch(report)
		if err == nil && slices.ContainsFunc(d.Findings, needsRepeat) {
			err = remove() // not every server can run twice on one machine
			remove = func() error { return nil }
			err = errors.Join(err, r.judgeChanges(ctx, o, h))
		}
	}
	if ctx.Err() != nil {
		why := cmp.Or(h.Signal(), context.Cause(ctx).Error())
		if d.Cut, err = "the search was ended early: "+why, nil; d.Alone {
			r.Desc.Interrupted = why
		}
	} else if err != nil {
		err = secret.Error(fmt.Errorf("the search failed: %w", err), r.hideKnown)
		if d.Cut = OneLine(err); !d.Alone && errors.Is(err, search.ErrUnsearchable) { // the load has been judged
			err = nil
		}
	}
	err = errors.Join(err, remove())
	if d.End = time.Now().UnixNano(); d.Alone {
		r.Desc.Phases[0].End = d.End
	}
	return errors.Join(err, r.storeFindings(tests))
}

// untilEnded is a context that also ends with a reason from Hooks.End.
func untilEnded(ctx context.Context, end <-chan string) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		select {
		case why := <-end:
			cancel(errors.New(why))
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(nil) }
}

// searchOptions lack the clusters, what follows from them, and the callbacks.
func (r *Run) searchOptions() search.Options {
	plan, d := r.o.Plan, r.Desc
	o := search.Options{
		Seed: d.Seed, For: plan.Search.For, Sequences: plan.Search.Sequences, Steps: plan.Search.Steps, Tests: plan.Search.Tests,
		OldSymptoms: plan.Search.OldSymptoms,
		Finding:     plan.Search.Finding, Shrink: plan.Search.Shrink, Confirm: plan.Search.Confirm,
		Replicas: min(plan.Nodes, 3), Restarts: !plan.Search.NoRestarts,
		// Kafka itself is not held to the reference broker's details.
		Exact: d.Server == nil || d.Server.Exact,
		// A mere change must not end the search, which would then hold.
		FailFast: r.o.FailFast && d.Search.Lenient == "",
	}
	if r.o.Driver == Simulated && o.Sequences > 0 { // so that a seed is one run on any machine
		o.For = 0
	}
	if d.Server != nil { // the load's probe may have found fewer than the profile says
		o.Replicas = min(o.Replicas, cmp.Or(d.Server.Replicas, o.Replicas))
		o.SharedStorage, o.NoCommitMetadata = d.Server.SharesStorage(), d.Server.NoCommitMetadata
	}
	o.Outages, o.Releases = o.Replicas >= 3 && o.Restarts, []string{plan.ClientProtocol}
	// Only the profile can spare a server the versions that it has wrong. The limit that the load has
	// found for itself would hide them.
	if !d.Search.Alone && r.o.Server != nil {
		o.Releases = append(o.Releases, r.o.Server.Client)
	}
	for _, feature := range []string{history.Idempotence, "groups", "transactions"} {
		if r.serverLacks(feature) || r.o.profileLacks(feature) {
			o.Without = append(o.Without, feature)
		}
	}
	return o
}

// serverLacks reports whether the load has found a feature missing. A broken one is not.
func (r *Run) serverLacks(feature string) bool {
	if f := r.fitted.Load(); f != nil && f.brokenIdempotence != nil && feature == history.Idempotence {
		return false
	}
	return slices.Contains(r.Desc.NotOffered, feature)
}

// profileLacks reports whether the profile of either server says that it lacks a feature.
func (o Options) profileLacks(feature string) bool {
	if o.Second != nil && o.Second.profileLacks(feature) {
		return true
	}
	if o.Server == nil {
		return false
	}
	stated := map[string]*bool{history.Idempotence: o.Server.Idempotence, "groups": o.Server.Groups, "transactions": o.Server.Transactions}[feature]
	return stated != nil && !*stated
}

// avoided are the known bugs that the search must not provoke. A second server's would be taken for
// defects of the first.
func (r *Run) avoided(second *history.Server) (ids []string) {
	var known []kafkabugs.Bug
	if r.o.Plan.AvoidKnownBugs {
		known = kafkabugs.Of(r.Desc.Server)
	}
	if second != nil && r.Desc.Search.Lenient != history.AnotherBuild {
		known = append(known, kafkabugs.Of(second)...)
	}
	for _, b := range known {
		if !slices.Contains(ids, b.ID) {
			ids = append(ids, b.ID)
		}
	}
	return ids
}
