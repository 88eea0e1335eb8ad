package faults

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/chaos"
	"soak/internal/node/nodedisk"
)

// checkingNode has one file, which it checks when it starts.
type checkingNode struct {
	*fakeNode
	file, intact     string
	repairs, refuses bool
	mayRefuse        bool
}

type refusingLife struct{ *fakeLife }

func (l refusingLife) StoppedByFault() bool { return l.signal == 0 }

func (n *checkingNode) Life() (Life, bool) {
	_, up := n.fakeNode.Life()
	return refusingLife{n.life}, up
}

func (n *checkingNode) MayRefuse(may bool) { n.mayRefuse = may }

func (n *checkingNode) Lose(_ context.Context, job nodedisk.Job) (nodedisk.Loss, error) {
	job.Dir = filepath.Dir(n.file)
	return job.Do()
}

func (n *checkingNode) damaged() bool {
	data, _ := os.ReadFile(n.file)
	return string(data) != n.intact
}

func (n *checkingNode) Start(ctx context.Context) error {
	err, damaged := n.fakeNode.Start(ctx), n.damaged()
	if damaged && n.repairs {
		err = os.WriteFile(n.file, []byte(n.intact), 0o644)
	}
	if damaged && n.refuses {
		close(n.life.ended)
		return errors.New("it ended before it was up")
	}
	return err
}

func TestBitRotEndsWithARunningNode(t *testing.T) {
	for _, c := range []struct {
		name, data       string
		repairs, refuses bool
		during, after    string
		stays            bool
	}{
		{"it refuses", "data", false, true, "refuses to start", "was restored", false},
		{"it repairs", "data", true, false, "has started with the flipped bit", "goes on", false},
		{"it notices nothing", "data", false, false, "has started with the flipped bit", "goes on", true},
		{"it stops after the repair", "data", true, true, "refuses to start", "although the damage of node.json was gone", false},
		{"it has no data", "", false, true, "no evidence", "has started again", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			e, f := newFake(1)
			n := &checkingNode{fakeNode: f.nodes[0].(*fakeNode), file: filepath.Join(t.TempDir(), "node.json"), intact: c.data, repairs: c.repairs, refuses: c.refuses}
			effect, err := e.effect(chaos.Spec{Kind: chaos.BitRot, Parameters: chaos.Parameters{Files: chaos.FilesNode}}, []Node{n})
			if err := errors.Join(err, os.WriteFile(n.file, []byte(c.data), 0o644)); err != nil {
				t.Fatal(err)
			}
			if got := fmt.Sprint(effect.Inject(t.Context())); !strings.Contains(got, c.during) || n.mayRefuse != (c.data != "") {
				t.Errorf("injecting: %s; it may refuse: %v", got, n.mayRefuse)
			}
			if got := fmt.Sprint(effect.Heal(t.Context())); !strings.Contains(got, c.after) {
				t.Errorf("healing: %s", got)
			}
			if _, up := n.Life(); !up || n.mayRefuse || n.damaged() != c.stays {
				t.Errorf("up %v, may refuse %v, damaged %v", up, n.mayRefuse, n.damaged())
			}
		})
	}
}
