package cli

import (
	"slices"

	"soak/campaign"
	"soak/campaign/clusters"
	"soak/campaign/pods"
	"soak/internal/input/secret"
)

// campaignInPods is campaign.Run on Kubernetes.
func (e *env) campaignInPods(f *campaignFlags) (t *campaign.Tally, err error) {
	work, err := pods.NewCampaign(f.Options, f.on.perPod, e.podOptions(&f.on))
	if err != nil {
		return nil, err
	}
	session, err := e.openJobs(work.Open)
	if err != nil {
		return nil, err
	}
	defer e.closeJobs(session)
	t, f.missing, err = work.Run(e.stop.ctx, session)
	if err != nil && t != nil && t.Failed == 0 { // without a verdict, no line may say HOLDS
		return nil, err
	}
	return t, err
}

// serverCampaignInPods is campaignHere on Kubernetes.
func (e *env) serverCampaignInPods(r clusters.Request, o clusters.Options, on *onFlags) (*realCampaign, error) {
	work, err := pods.NewServerCampaign(e.stop.ctx, r, o, e.podOptions(on))
	if err != nil {
		return nil, err
	}
	run := func(progress func(*clusters.Tally, *clusters.Result)) (*clusters.Ending, error) {
		session, err := e.openJobs(work.Open)
		if err != nil {
			return nil, err
		}
		defer e.closeJobs(session)
		return work.Run(e.stop.ctx, session, e.out, progress)
	}
	again := func(g *campaign.Row) []string {
		words := slices.Concat(e.program(), secret.HideAll(e.words), []string{"--out", "DIR"})
		if r.CrashPoints == nil {
			words = append(words, "--from", seedText(g.Seed), "--seeds", "1")
		}
		return words
	}
	return &realCampaign{profile: work.Profile, software: work.Software, scenario: r.Scenario, run: run, again: again}, nil
}
