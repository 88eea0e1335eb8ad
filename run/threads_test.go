package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"soak/chaos"
	"soak/history"
)

// dumpingCluster has a node n2 that is down.
type dumpingCluster struct{ chaos.Cluster }

func (dumpingCluster) Inject(_ context.Context, s chaos.Spec) ([]history.Evidence, error) {
	if s.Nodes[0] == 2 || s.Kind != chaos.Kill || !s.DumpThreads {
		return nil, errors.New("no dump")
	}
	return []history.Evidence{{What: fmt.Sprint(chaos.ThreadsEvidence, s.Nodes)}, {What: "it has ended"}}, nil
}

func TestEachNodeThatRunsTellsOfItsThreads(t *testing.T) {
	notes := dumpThreads(t.Context(), dumpingCluster{}, 3)
	if !slices.Equal(notes, []string{"threads of [1]", "threads of [3]"}) {
		t.Errorf("got %q", notes)
	}
}
