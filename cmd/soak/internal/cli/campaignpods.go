package cli

import (
	"soak/campaign"
	"soak/campaign/pods"
)

// dryCampaign is `soak campaign --on kubernetes --dry-run`.
func (e *env) dryCampaign(f *campaignFlags) error {
	work, err := pods.NewCampaign(f.Options, f.on.perPod, e.podOptions(&f.on))
	if err != nil {
		return err
	}
	return e.printManifest(work.Manifest())
}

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
