package faults

import (
	"context"
	"strings"
	"testing"

	"soak/chaos"
	"soak/internal/node/nodedisk"
	"soak/servers"
)

// storing is a driver that can do every fault, on a server without a fault shim.
type storing struct{ *fake }

func (storing) Capabilities() chaos.Capabilities { return Capabilities() }

// storedNode loses what it is given to lose.
type storedNode struct {
	*fakeNode
	loss nodedisk.Loss
}

func (n *storedNode) Lose(context.Context, nodedisk.Job) (nodedisk.Loss, error) { return n.loss, nil }

func TestALossIsConfirmedOnlyByBytesThatAreGone(t *testing.T) {
	tails := []nodedisk.Tail{{Log: "orders-0", Taken: 30, Unsynced: 40}, {Log: "orders-1", Taken: 5, Unsynced: 5}}
	for _, c := range []struct {
		kind      string
		loss      nodedisk.Loss
		confirmed bool
		words     string
	}{
		{chaos.PowerLoss, nodedisk.Loss{Tails: tails}, true, "35 of 45 unsynced bytes: 30 of orders-0, 5 of orders-1"},
		{chaos.PowerLoss, nodedisk.Loss{}, false, "n1 had synced all its logs"},
		{chaos.DiskLoss, nodedisk.Loss{Erased: nodedisk.Erased{Files: 2, Bytes: 70}}, true, "70 bytes in 2 files are gone"},
		{chaos.DiskLoss, nodedisk.Loss{}, false, "n1 had nothing on its disk"},
	} {
		_, f := newFake(1)
		f.nodes[0] = &storedNode{f.nodes[0].(*fakeNode), c.loss}
		e := New(Config{Driver: storing{f}, Slow: true})
		evidence, err := e.Inject(t.Context(), chaos.Spec{ID: 1, Kind: c.kind, Nodes: []int32{1}})
		said := evidence[len(evidence)-1].What
		if err != nil {
			said = err.Error()
		}
		if (err == nil) != c.confirmed || !strings.Contains(said, c.words) {
			t.Errorf("%s of %+v: %s", c.kind, c.loss, said)
		}
		if _, err := e.Heal(t.Context(), 1); err != nil || !up(f.nodes[0]) {
			t.Errorf("%s: the node is not started again: %v", c.kind, err)
		}
	}
}

func TestOnlyAServerThatSyncsLosesNamesUnasked(t *testing.T) {
	for _, c := range []struct {
		synced, undo bool
		asked        string
		want         nodedisk.Outcome
	}{
		{synced: true, undo: true, want: nodedisk.LoseMost},
		{want: ""},
		{undo: true, want: nodedisk.LoseTorn},
		{undo: true, asked: "names", want: nodedisk.LoseNames},
	} {
		_, f := newFake(1)
		e := New(Config{Driver: storing{f}, Disk: &servers.Disk{Synced: c.synced}, Undo: c.undo})
		s := chaos.Spec{Kind: chaos.PowerLoss, Parameters: chaos.Parameters{Lose: c.asked}}
		if got := e.lossOf(s).Outcome; got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestSyncedFilesKeepTheirNamesUntilTheLastPowerLoss(t *testing.T) {
	_, f := newFake(1)
	e := New(Config{Driver: storing{f}, Disk: &servers.Disk{Synced: true}, Undo: true, PowerLosses: 3})
	for id, keeps := range []bool{true, true, false} {
		job := e.lossOf(chaos.Spec{ID: id, Kind: chaos.PowerLoss})
		if job.KeepSynced != keeps || !keeps && job.Outcome != nodedisk.LoseMost {
			t.Errorf("power loss %d: %+v", id+1, job)
		}
	}
}

func TestANodeOfSomebodyElseIsNotEvenKilledForALoss(t *testing.T) {
	for _, kind := range []string{chaos.DiskLoss, chaos.PowerLoss} {
		_, f := newFake(1)
		_, err := New(Config{Driver: storing{f}, Slow: true}).Inject(t.Context(), chaos.Spec{ID: 1, Kind: kind, Nodes: []int32{1}})
		if err == nil || !strings.Contains(err.Error(), "only from nodes that Soak has started") || !up(f.nodes[0]) {
			t.Errorf("%s: %v", kind, err)
		}
	}
}

func up(n Node) bool {
	_, running := n.Life()
	return running
}
