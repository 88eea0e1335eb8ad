package faults

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"soak/chaos"
	"soak/internal/node/nodedisk"
)

// twoDirsNode notes with each job whether it ran meanwhile.
type twoDirsNode struct {
	*fakeNode
	data string
}

func (n *twoDirsNode) Lose(_ context.Context, job nodedisk.Job) (nodedisk.Loss, error) {
	_, up := n.Life()
	n.of.say("fail %q, repair %q, up %v", job.Fail, job.Repair, up)
	job.Dir = n.data
	return job.Do()
}

func TestADirectoryFailsUnderARunningNodeAndComesBackWithItsFiles(t *testing.T) {
	e, f := newFake(1)
	n := &twoDirsNode{f.nodes[0].(*fakeNode), t.TempDir()}
	segment := filepath.Join(n.data, "log2", "0.log")
	if err := os.Mkdir(filepath.Dir(segment), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(segment, []byte("records"), 0o644); err != nil {
		t.Fatal(err)
	}
	spec := chaos.Spec{Kind: chaos.LogDirFailure}
	if _, err := e.effect(spec, []Node{n}); err == nil {
		t.Error("a node with one directory gets the fault")
	}
	e.c.LogDir = "log2"
	effect, err := e.effect(spec, []Node{n})
	if err == nil {
		_, err = effect.Inject(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	if os.MkdirAll(filepath.Join(n.data, "log2", "new-0"), 0o755) == nil {
		t.Error("the failed directory takes a new replica")
	}
	for range 2 { // the run loop may try again
		if _, err := effect.Heal(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(segment); string(got) != "records" {
		t.Errorf("the segment has %q, error %v", got, err)
	}
	want := []string{`fail "log2", repair "", up true`, `fail "", repair "log2", up false`, "start n1"}
	if !slices.Equal(f.told[:min(3, len(f.told))], want) {
		t.Errorf("it did %q, want %q", f.told, want)
	}
}
