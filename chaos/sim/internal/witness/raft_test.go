package witness

import (
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"soak/broker/core"
	"soak/history"
)

func TestWhatAStartFindsIsSyncedWhenItEnds(t *testing.T) {
	boot := func(term, last uint64) core.Boot {
		return core.Boot{HardState: &pb.HardState{Term: &term}, BaseIndex: last}
	}
	for ends, want := range map[bool]history.RaftState{false: {Term: 2, Last: 10}, true: {Term: 3, Last: 11}} {
		var last *history.RaftSeen
		n := New(1, true, nil, func(d history.Detail) { last = d.(*history.RaftSeen) }).Node(1)
		n.raftRecovered(boot(2, 10))
		n.Up()
		if n.raftRecovered(boot(3, 11)); ends {
			n.Up()
		}
		if n.raftRecovered(boot(2, 10)); last.Synced != want {
			t.Errorf("the start ends: %t; synced %+v, want %+v", ends, last.Synced, want)
		}
	}
}
