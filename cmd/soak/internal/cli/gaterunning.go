package cli

import (
	"strings"
	"time"

	"soak/chaos/attached"
	"soak/chaos/scenario"
	"soak/results/gate"
	"soak/run"
)

// Times of a gate's runs on a cluster that runs already.
const (
	runningEnds    = 30 * time.Second // after the load: replicas catch up, and records are read back
	restoredWithin = 10 * time.Minute // after a signal: the cluster must be left as it was
)

// runs checks an entry on a cluster that runs already as its runs will: it looks at the cluster,
// and changes nothing there. It returns the scenario of the load, if the entry names one.
func (g *gateTask) runs(entry *gate.Entry) (_ *scenario.Scenario, err error) {
	r := &entry.Running
	if r.Nodes != "" {
		r.Nodes = g.besideFile(r.Nodes)
	}
	if r.Config != "" {
		r.Config = g.besideFile(r.Config)
	}
	target := targetOf(entry)
	if r.Scenario != "" {
		if target.Scenario, err = scenario.Load(g.besideFile(r.Scenario)); err != nil {
			return nil, err
		}
	}
	if target, err = target.Resolve(); err != nil {
		return nil, err
	}
	if target.Duration == 0 {
		return nil, usage("duration is missing, in the scenario too: where nothing is broken, a run would not end by itself", "duration: 10m")
	}
	entry.Duration, entry.Expected = target.Duration, target.Duration+runningEnds
	plan, err := run.Prepare(g.stop.ctx, target)
	if err != nil {
		return nil, err
	}
	defer plan.Close()
	silent := *g.env
	silent.quiet = true // each run says the same again
	_, _, err = silent.agree(plan)
	return target.Scenario, err
}

func targetOf(entry *gate.Entry) run.Target {
	r := entry.Running
	// Its runs get these lists as flags, where commas separate values.
	split := func(list []string) []string {
		return strings.FieldsFunc(strings.Join(list, ","), func(c rune) bool { return c == ',' })
	}
	return run.Target{
		Bootstrap: split(r.Bootstrap), CommandConfig: r.Config, Map: r.Map, Compose: r.Attach, NodesFile: r.Nodes,
		Kubernetes: r.Kubernetes, KubeContext: r.Context,
		Consent: r.Yes, Majority: r.Majority, Unguarded: guards(split(r.Unguarded)),
		Duration: entry.Duration, Rate: r.Rate, Like: r.Like, Metadata: r.Metadata, KeepTopic: r.KeepTopic, Client: entry.Client,
		ClientProtocol: entry.ClientProtocol,
		Rules:          attached.Rules{Prefix: r.Prefix, Configs: r.TopicConfig, Partitions: r.Partitions, Replicas: r.Replicas},
	}
}

// runningFlags are the flags of the entry's runs, without a seed.
func runningFlags(entry *gate.Entry) []string {
	words := append(entry.Running.Flags(), "--duration", entry.Duration.String())
	if entry.Client != "" {
		words = append(words, "--client", string(entry.Client))
	}
	if entry.ClientProtocol != "" {
		words = append(words, "--client-protocol", entry.ClientProtocol)
	}
	return words
}
