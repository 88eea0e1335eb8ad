package run

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/text/hinted"
	"soak/servers"
	"soak/workloads/coordinator"
	"soak/workloads/workload"
)

// statedOf is the key by which a profile promises or disclaims a feature, and its value. That is
// nil if the profile does not say.
func statedOf(p *servers.Profile, f workload.Feature) (key string, has *bool) {
	switch {
	case p == nil:
	case f == workload.Groups:
		return "groups", p.Groups
	case f == workload.Transactions:
		return "transactions", p.Transactions
	}
	return "", nil
}

// withoutDisclaimed takes what a profile disclaims from the workloads that can do without it.
func withoutDisclaimed(load scenario.Workloads, p *servers.Profile) scenario.Workloads {
	for _, f := range []workload.Feature{workload.Groups, workload.Transactions} {
		if _, has := statedOf(p, f); has == nil || *has {
			continue
		}
		for _, c := range load.Active() {
			if s, can := c.Settings.(coordinator.Sparing); can {
				load = load.With(c.Name, s.Without(f))
			}
		}
	}
	return load
}

// featureTrial decides which workloads a profile's server gets.
type featureTrial struct {
	profile    *servers.Profile
	probe      coordinator.Probe // without its Needs
	configured bool              // the user's settings may take away what the profile promises
	avoids     bool              // see needsNoGuard

	used    map[workload.Feature]error // what came of each feature that was tried
	failing []history.Obstacle
}

// needsNoGuard reports whether a scenario keeps its optional transactions on a server whose
// protocol lets a fault tear them. One that avoids known bugs has no such fault. The stored
// schedule of one that adapts has only what ran, and its repeat needs the same load.
func needsNoGuard(plan *scenario.Scenario) bool {
	hasOnlyWhatRan := plan.Server != "" && plan.Adapt
	return plan.AvoidKnownBugs || hasOnlyWhatRan
}

// admit returns a *coordinator.Refusal if the workloads cannot run on the server.
func (t *featureTrial) admit(ctx context.Context, optional bool, workloads ...workload.Configured) error {
	server, probe := "the server of the profile "+t.profile.Name, t.probe
	probe.Needs = coordinator.Involved(workloads)
	for _, need := range probe.Needs {
		key, has := statedOf(t.profile, need)
		if has == nil || *has && t.configured {
			continue
		}
		if !*has {
			return &coordinator.Refusal{Problem: hinted.Problem{
				Msg: fmt.Sprintf("the profile says %s: false, and the scenario needs %s", key, need), Hint: "remove that line, or choose another scenario",
			}}
		}
		one := t.probe
		one.Needs = []workload.Feature{need}
		if err := one.Offered(ctx, server); err != nil {
			return t.unlessPromised(need, err)
		}
	}
	if err := probe.Offered(ctx, server); err != nil {
		return err
	}
	// A gate that never asked for transactions must not fail for their known flaw.
	if optional && !t.avoids && slices.Contains(coordinator.Needs(workloads), workload.Transactions) {
		if err := probe.Untearable(ctx, server); err != nil {
			return err
		}
	}
	if err := probe.Fits(ctx); err != nil { // the scenario is too small: that breaks no promise
		return err
	}
	for _, need := range probe.Needs {
		if err := t.use(ctx, need, optional); err != nil {
			return err
		}
	}
	return nil
}

// use tries each feature once.
func (t *featureTrial) use(ctx context.Context, need workload.Feature, optional bool) error {
	err, tried := t.used[need]
	if !tried {
		ofGroups, joined := t.used[workload.Groups]
		err = t.probe.Use(ctx, need, joined && ofGroups == nil, coordinatorWithin)
		t.used[need] = err
	}
	failure, fails := errors.AsType[*coordinator.Failure](err)
	switch {
	case !fails:
		return t.unlessPromised(need, err)
	case !optional:
		return &coordinator.Refusal{Problem: failure.Problem}
	case !tried:
		remedy := failure.Hint
		if key, _ := statedOf(t.profile, need); key != "" {
			remedy = fmt.Sprintf("soak probe shows the requests; %s: false in the profile leaves them out", key)
		}
		t.failing = append(t.failing, history.Obstacle{Kind: history.ObstacleFeature, What: failure.Msg, Remedy: remedy})
	}
	return nil
}

// unlessPromised ends the run if the server refuses what its profile promises. A gate would
// otherwise go on holding after its server has lost a feature.
func (t *featureTrial) unlessPromised(need workload.Feature, err error) error {
	refusal, refused := errors.AsType[*coordinator.Refusal](err)
	if key, has := statedOf(t.profile, need); refused && has != nil && *has && !t.configured {
		return &scenario.Error{Msg: fmt.Sprintf("the profile says %s: true, and %s", key, refusal.Msg), Hint: "soak probe shows the request and the response"}
	}
	return err
}
