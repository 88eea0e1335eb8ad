package groups

import (
	"testing"

	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/internal/testkit/longtest"
)

// groupNight is a run of one group with two members and six partitions. Each second has 50 commits,
// 100 deliveries and two fetches. One commit in 100 is unknown, and it rebalances every 10 s.
func groupNight(seconds int, record func(*history.Operation)) {
	const partitions = 6
	s, next := newGroupStory(), int64(0)
	s.changes(0, "a", history.MemberStarted, history.ProtocolEager)
	each := func(offsets *[]history.GroupOffset) { // other offsets, so that none shares a register
		first := (*offsets)[0]
		for n := int32(1); n < partitions; n++ {
			o := first
			o.Partition, o.Offset = n, o.Offset+int64(n)
			*offsets = append(*offsets, o)
		}
	}
	for second := range seconds {
		generation := int32(second/10 + 1)
		if second%10 == 0 {
			s.assigns(float64(second), bySync, "a", generation, 0, 1, 2)
			s.assigns(float64(second), bySync, "b", generation, 3, 4, 5)
			s.commits(float64(second)+0.015, 1, 0, history.Failed)
			old := commitIn(s.Ops[len(s.Ops)-1])
			old.Member, old.Generation, old.Code = "c", generation-1, 22
			each(&old.Offsets)
		}
		for i := range 50 {
			at := float64(second) + float64(i)/50
			s.writes(at, next, next+1)
			s.gets(at, next, next+1, uint64(next), int64(generation))
			s.gets(at, next+1, next+2, uint64(next+1), int64(generation))
			next += 2
			c := commitIn(s.commits(at, 1, next, map[bool]history.Outcome{true: history.Unknown, false: history.OK}[next%200 == 10]))
			c.Member, c.Generation = "a", generation
			each(&c.Offsets)
			if i%25 == 24 {
				each(&fetchIn(s.fetches(at+0.011, 1, next)).Offsets)
			}
		}
		if second == seconds-1 {
			s.waits(float64(seconds), false, 100)
			final := fetchIn(s.fetches(float64(seconds+40), 1, next))
			final.Final = true
			each(&final.Offsets)
		}
		for _, op := range s.Ops {
			record(op)
		}
		s.Ops = nil
	}
}

// judgeGroupNight returns the memory in use at its peak: after the last record, when
// committed-offsets has come to the end of the group.
func judgeGroupNight(t *testing.T, seconds int) (bytes int64) {
	run := newGroupStory().Run
	run.Phases[0].End, run.Phases[1].Start = runSecond(float64(seconds)), runSecond(float64(seconds))
	before := judgetest.Heap()
	in := judge.NewIntake(&run, index.NewBuilder(&run, &index.Storage{Dirs: []string{t.TempDir()}, Limit: 1}))
	defer in.Builder.Close()
	var all judgetest.EveryChecker
	for _, rule := range []*judge.Entry{CommittedOffsets, OneOwner, MembersFenced, GroupDelivery, GroupProgress} {
		all = append(all, rule.Make(in.Shared))
	}
	groupNight(seconds, func(op *history.Operation) { in.Operation(op); all.Operation(op) })
	g := all[0].(*committedOffsets).group("g")
	g.survey()
	g.judge()
	bytes = judgetest.Heap() - before
	if len(g.suspects) > 0 || !g.verified() {
		t.Errorf("%d suspects, or no final fetch", len(g.suspects))
	}
	for _, c := range all[1:] {
		if v := c.Finish(); v.Outcome != judge.Holds {
			t.Errorf("%s: %s: %s", v.Checker, v.Outcome, v.Reason)
		}
	}
	return bytes
}

func TestGroupCheckersKeepLittleOfEachOperation(t *testing.T) {
	const short, long, perSecond = 60, 360, 200
	growth := judgeGroupNight(t, long) - judgeGroupNight(t, short)
	if each := growth / ((long - short) * perSecond); each > 12 { // an operation itself takes 300 bytes or more
		t.Errorf("they keep %d bytes of each operation", each)
	}
}

func TestLongGroupCheckersJudgeANightInLittleMemory(t *testing.T) {
	longtest.Mark(t)
	bytes := judgeGroupNight(t, 8*3600)
	if t.Logf("%d MB", bytes>>20); bytes > 48<<20 {
		t.Errorf("they keep %d MB", bytes>>20)
	}
}
