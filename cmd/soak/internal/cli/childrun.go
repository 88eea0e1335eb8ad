package cli

import (
	"cmp"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign/child"
	"soak/chaos/scenario"
	"soak/drivers/attached"
	"soak/internal/input/runspec"
	"soak/run"
)

// childRunCommand makes the run that a gate, a campaign or a reproduction has chosen.
func childRunCommand(e *env) *cobra.Command {
	c := e.command(child.Command, "", "", 0, 0, func(*pflag.FlagSet) (int, error) {
		s, err := child.ReadSpec(os.Stdin)
		if err != nil {
			return 0, err
		}
		e.isChild = true
		return e.runSpec(s, "--json")
	})
	c.Hidden = true
	e.outFlag(c)
	e.jsonFlag(c, "")
	return c
}

// runSpec makes a run in this process, as if a person had typed its words. more are the flags of
// the output, which the run records with them.
func (e *env) runSpec(s runspec.Spec, more ...string) (int, error) {
	e.words = s.Words(append([]string{"--out", e.out}, more...)...)
	e.args = slices.Concat(e.args[:1], e.words)
	f := &runFlags{Spec: s, repeat: 1}
	f.Records = cmp.Or(s.Records, recordsAuto)
	switch {
	case s.App.Given():
		return e.app(f)
	case s.Cluster.Given():
		target, err := targetOf(s)
		if err != nil {
			return 0, err
		}
		f.attach.Target = target
		return e.attach(f)
	}
	f.Driver, f.Profile = cmp.Or(s.Driver, "auto"), impliedProfile(s.Profile, s.Release)
	return e.run(f)
}

// targetOf is the resolved target of a run on an attached cluster.
func targetOf(s runspec.Spec) (t run.Target, err error) {
	c := s.Cluster
	t = run.Target{
		Bootstrap: c.Bootstrap, CommandConfig: c.CommandConfig, Map: c.Map, Compose: c.Compose, NodesFile: c.NodesFile,
		Kubernetes: c.Kubernetes, KubeContext: c.KubeContext, Consent: c.Consent, Majority: c.Majority, Unguarded: guards(c.Unguarded),
		Rate: c.Rate, Like: c.Like, Metadata: c.Metadata, KeepTopic: c.KeepTopic,
		Duration: s.Shape.Duration, SessionTimeout: s.Shape.SessionTimeout, Client: s.Shape.Client, ClientProtocol: s.Shape.ClientProtocol,
		Rules: attached.Rules{Prefix: c.Prefix, Configs: c.TopicConfigs, Partitions: c.Partitions, Replicas: c.Replicas},
	}
	if s.Scenario != "" {
		if t.Scenario, err = scenario.Load(s.Scenario); err != nil {
			return t, err
		}
	}
	return t.Resolve()
}

// endWithParent makes a child run end in order when the command that needs it is gone.
func (e *env) endWithParent() {
	if e.getenv(child.Env) != "" {
		child.EndWithParent(os.Stdin)
	}
}
