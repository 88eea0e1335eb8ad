package clients

import (
	"math/rand/v2"
	"slices"
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestMain(m *testing.M) { judgetest.Main(m) }

func records(bounds ...int32) (all []history.RecordRange) {
	for pair := range slices.Chunk(bounds, 2) {
		all = append(all, history.RecordRange{First: pair[0], Last: pair[1]})
	}
	return all
}

// copyStory has one group, which has copied nine records.
type copyStory struct {
	*judgetest.Story
	*history.ClientCopyOp
}

func (s copyStory) fault(kind string) *history.Fault {
	f := &history.Fault{ID: 1, Kind: kind, Nodes: []int32{1}, Asked: s.Tick(), Effective: s.Tick(), HealAsked: s.Tick(), Healed: s.Tick()}
	s.Faults = append(s.Faults, f)
	return f
}

func (s copyStory) waitsInVain(fresh ...bool) {
	s.Due, s.Acked, s.Found, s.Error = nil, nil, nil, "Broker transport failure"
	for _, isFresh := range fresh {
		s.ClientCopyOp.Waits = append(s.ClientCopyOp.Waits, history.ClientWait{Began: s.Tick(), Ended: s.Tick(), Fresh: isFresh})
	}
}

func (s copyStory) repeatsInTransactions() {
	s.Mode, s.Repeated = history.ModeTransactions, records(4, 4)
}

func TestRealClients(t *testing.T) {
	lacksFive := records(1, 4, 6, 9)
	for name, c := range map[string]struct {
		tell         func(copyStory)
		outcome      judge.Outcome
		reason, kind string
	}{
		"all is copied":              {func(copyStory) {}, judge.Holds, "java 4.4.0 (classic)", ""},
		"a copy is lost":             {func(s copyStory) { s.Found = lacksFive }, judge.Violated, "was told", judge.KindClientLost},
		"an input is skipped":        {func(s copyStory) { s.Acked, s.Found = lacksFive, lacksFive }, judge.Violated, "skipped", judge.KindClientLost},
		"its outcome was unknown":    {func(s copyStory) { s.Acked = lacksFive }, judge.Holds, "", ""},
		"a share group gives one up": {func(s copyStory) { s.Mode, s.Acked, s.Found = history.ModeShare, lacksFive, lacksFive }, judge.Inconclusive, "", ""},
		"a share group skips many": {
			func(s copyStory) { s.Mode, s.Acked, s.Found = history.ModeShare, records(7, 9), records(7, 9) }, judge.Violated, "skipped", judge.KindClientLost,
		},
		"one library of two is idle": {func(s copyStory) { s.Idle = "java has copied nothing" }, judge.Inconclusive, "copied nothing", ""},
		"a setting may refuse its session": {
			func(s copyStory) {
				s.Run.Server = &history.Server{}
				s.waitsInVain(true, true)
				s.Error = "JoinGroup failed: Broker: Invalid session timeout"
			}, judge.Inconclusive, "", "",
		},
		"a share group loses a copy":    {func(s copyStory) { s.Mode, s.Found = history.ModeShare, lacksFive }, judge.Violated, "", judge.KindClientLost},
		"a group repeats one":           {func(s copyStory) { s.Repeated = records(4, 4) }, judge.Holds, "", ""},
		"transactions repeat one":       {copyStory.repeatsInTransactions, judge.Violated, "more than once", judge.KindClientTwice},
		"a header is gone":              {func(s copyStory) { s.Damage = "0 headers" }, judge.Violated, "0 headers", judge.KindClientWrong},
		"the output was not read":       {func(s copyStory) { s.Found, s.Unread = nil, "it timed out" }, judge.Inconclusive, "it timed out", ""},
		"another version loses one":     {func(s copyStory) { s.Found, s.Pinned = lacksFive, false }, judge.Inconclusive, "java 4.4.0", ""},
		"two fresh processes are stuck": {func(s copyStory) { s.waitsInVain(false, true, true) }, judge.Violated, "transport failure", judge.KindClientStuck},
		"one fresh process is stuck":    {func(s copyStory) { s.waitsInVain(false, true) }, judge.Inconclusive, "not caught up", ""},
		"it is only slow": {
			func(s copyStory) { s.waitsInVain(false, true, true); s.ClientCopyOp.Waits[2].Copied = 1 }, judge.Inconclusive, "not caught up", "",
		},
		"a healed fault": {
			func(s copyStory) { s.fault(chaos.Kill); s.waitsInVain(true, true) }, judge.Violated, "", judge.KindClientStuck,
		},
		"a fault that stays": {
			func(s copyStory) { s.fault(chaos.Kill).Healed = 0; s.waitsInVain(true, true) }, judge.Inconclusive, "", "",
		},
		"older transactions and a pause": {
			func(s copyStory) { s.repeatsInTransactions(); s.OlderTransactions = true; s.fault(chaos.Pause) }, judge.Inconclusive, "", "",
		},
		"older transactions and a kill": {
			func(s copyStory) { s.repeatsInTransactions(); s.OlderTransactions = true; s.fault(chaos.Kill) }, judge.Violated, "", judge.KindClientTwice,
		},
		"current transactions and a pause": {
			func(s copyStory) { s.repeatsInTransactions(); s.fault(chaos.Pause) }, judge.Violated, "", judge.KindClientTwice,
		},
	} {
		t.Run(name, func(t *testing.T) {
			all := records(1, 9)
			s := copyStory{judgetest.NewStory(), &history.ClientCopyOp{
				ClientGroup: history.ClientGroup{Library: "java", Version: "4.4.0", Mode: history.ModeClassic},
				Pinned:      true, Topic: "out", Partitions: 3, Due: all, Acked: all, Found: all,
			}}
			c.tell(s)
			s.Op(history.Operation{Client: "java", Node: -1, Tagged: history.Tag(s.ClientCopyOp)})
			v := s.Verdict(RealClients)
			judgetest.Wants(t, v, c.outcome, c.reason, slices.DeleteFunc([]string{c.kind}, func(kind string) bool { return kind == "" })...)
			want := map[judge.Outcome]history.ClientOutcome{
				judge.Holds: history.ClientWorks, judge.Violated: history.ClientFails, judge.Inconclusive: history.ClientUndecided,
			}
			if len(v.Clients) != 1 || v.Clients[0].Outcome != want[c.outcome] {
				t.Errorf("its table is %+v", v.Clients)
			}
		})
	}
}

func TestWithoutIsTheDifferenceOfSets(t *testing.T) {
	const most = 20
	r := rand.New(rand.NewPCG(1, 1))
	rangesOf := func(set uint32) (all []history.RecordRange) {
		for n := int32(1); n <= most; n++ {
			switch last := len(all) - 1; {
			case set&(1<<n) == 0:
			case last >= 0 && all[last].Last == n-1:
				all[last].Last = n
			default:
				all = append(all, history.RecordRange{First: n, Last: n})
			}
		}
		return all
	}
	for range 500 {
		a, b := r.Uint32(), r.Uint32()
		if got, want := without(rangesOf(a), rangesOf(b)), rangesOf(a&^b); !slices.Equal(got, want) {
			t.Fatalf("%v without %v is %v, not %v", rangesOf(a), rangesOf(b), want, got)
		}
	}
}
