package liveness

import (
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// badDisk is a busy run of Kafka in which n2 leads and acknowledges, and a node's disk has a fault
// from second 20 to 70. The bound of writes is 20 s.
func badDisk(kind string, node int32, seconds int, fails failing) *busy {
	s := newBusy(seconds, fails)
	s.Run.Server.MetadataLog = true
	s.ISR(s.at(0), "orders", "create_topic", 2, 1, 2, 3)
	s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: kind, Nodes: []int32{node}, Asked: s.at(20), Effective: s.at(20), HealAsked: s.at(70), Healed: s.at(70)})
	return s
}

func TestWritesUnderABadDisk(t *testing.T) {
	nothing := func(*busy) {}
	promises := func(s *busy) { s.Run.Server.BadDisk = int64(10 * time.Second) }
	exits := func(s *busy) { s.Event(0, &history.Exit{Of: 2, Code: 1, Asked: true}).Time = s.at(22) }
	excused := []string{judge.KindNoWrites + " by " + string(judge.ExcuseBadDisk)}
	for _, c := range []struct {
		name, kind string
		node       int32
		until      float64 // no write is acknowledged from second 20 on
		more       func(*busy)
		want       judge.Outcome
		excused    []string
	}{
		{"a leader hangs", chaos.SlowDisk, 2, 70, nothing, judge.Holds, excused},
		{"for less than any bound", chaos.SlowDisk, 2, 30, nothing, judge.Holds, excused},
		{"against its promise", chaos.SlowDisk, 2, 70, promises, judge.Violated, nil},
		{"within its promise", chaos.SlowDisk, 2, 30, promises, judge.Holds, nil},
		{"a follower holds writes up", chaos.SlowDisk, 3, 70, nothing, judge.Violated, nil},
		{"until it has left the ISR", chaos.SlowDisk, 3, 35, nothing, judge.Holds, nil},
		{"a leader refuses writes", chaos.DiskFull, 2, 70, nothing, judge.Holds, excused},
		{"it exits, and nobody takes over", chaos.DiskFull, 2, 70, exits, judge.Violated, nil},
		{"it exits, and another leads", chaos.DiskFull, 2, 32, exits, judge.Holds, nil},
		{"it gives its partition up, and no write follows", chaos.WriteError, 2, 70, func(s *busy) { s.ISR(s.at(22), "orders", "alter_partition", 1, 1, 3) }, judge.Violated, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := badDisk(c.kind, c.node, 120, during("writes", 20, c.until, 7))
			c.more(s)
			judgetest.WantsExcused(t, s.Verdict(Progress), c.want, c.excused...)
		})
	}
}

func TestANodeMustWorkAfterItsDiskIsHealed(t *testing.T) {
	s := badDisk(chaos.WriteError, 2, 120, during("writes", 20, 120, 56))
	judgetest.Wants(t, s.Verdict(Recovery), judge.Violated, "after the end of fault 1", judge.KindWriteLate)
}

func TestRecoverySaysWhatItHasNotSeenOfARepairedNode(t *testing.T) {
	for _, c := range []struct {
		node    int32
		seconds int
		want    string
	}{
		{2, 120, ""},
		{3, 120, "not judged: n3 as a leader after fault 1"},
		{2, 90, "n2 ran for only 20s after fault 1"},
	} {
		v := badDisk(chaos.DiskCrash, c.node, c.seconds, during("", 0, 0, 0)).Verdict(Recovery)
		if v.Outcome != judge.Holds || !strings.Contains(v.Reason, c.want) || c.want == "" && strings.Contains(v.Reason, "fault 1") {
			t.Errorf("n%d, %d s: %s: %s", c.node, c.seconds, v.Outcome, v.Reason)
		}
	}
}
