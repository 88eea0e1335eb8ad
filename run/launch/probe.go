package launch

import (
	"cmp"
	"context"

	"soak/chaos/scenario"
)

// probeShape has Kafka's own session, so that a busy machine does not take a node out.
const probeShape = "name: probe\nelection_interval: 18s\nsession_timeout: 9s\ntopics: [{name: unused}]\n"

// PlaceProbe is Load and Place for the nodes of run.Probe. The profile may allow fewer nodes.
func (r Request) PlaceProbe(ctx context.Context, nodes int, getenv func(string) string, logf func(string, ...any)) (*Setup, error) {
	setup, err := r.Load(func(d scenario.Defaults) (*scenario.Scenario, error) {
		return scenario.ParseBy("probe", []byte(probeShape), d)
	})
	if err != nil {
		return nil, err
	}
	setup.Scenario.Nodes = min(nodes, cmp.Or(setup.Shape.Nodes, nodes))
	setup.Getenv, setup.Logf = getenv, logf
	return setup, setup.Place(ctx)
}
