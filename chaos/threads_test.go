package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"soak/history"
)

// dumpingCluster has a node n2 that is down.
type dumpingCluster struct{ Cluster }

func (dumpingCluster) Inject(_ context.Context, s Spec) ([]history.Evidence, error) {
	if s.Nodes[0] == 2 || !s.DumpThreads {
		return nil, errors.New("no dump")
	}
	return []history.Evidence{{What: fmt.Sprint(ThreadsEvidence, s.Nodes)}, {What: "it has ended"}}, nil
}

func TestEachNodeThatRunsTellsOfItsThreads(t *testing.T) {
	notes := KillAfterDumps(t.Context(), dumpingCluster{}, []Spec{{Nodes: []int32{1}}, {Nodes: []int32{2}}, {Nodes: []int32{3}}})
	if !slices.Equal(notes, []string{"threads of [1]", "threads of [3]"}) {
		t.Errorf("got %q", notes)
	}
}
