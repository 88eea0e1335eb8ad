package checkers

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/checkers/internal/control"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/topics"
	"soak/history"
)

// folder writes a story as a run folder.
func folder(t *testing.T, s *judgetest.Story, metrics ...history.Metric) string {
	t.Helper()
	dir := t.TempDir()
	r, err := history.NewRecorder(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range s.Events {
		r.Event(*e)
	}
	for _, op := range s.Ops {
		r.Operation(op)
	}
	for _, f := range s.Faults {
		r.Fault(*f)
	}
	for _, m := range metrics {
		r.Metric(m)
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	return dir
}

// goodRun is a run of a correct cluster. Every checker that it suffices for must hold.
func goodRun() *judgetest.Story {
	s := judgetest.FullRun()
	s.Commit(2, 2, judgetest.TopicCommand("create_topic", "of-the-leader"), 1, 2)
	for _, e := range s.Events { // FullRun contains checks that coverage must not count; a correct run has none
		if c, ok := e.Body.(*history.LeaderCheck); ok && c.Role != history.RoleLeader {
			e.Body = &history.Stall{Nanos: 1}
		}
	}
	orders := history.PartitionChange{Topic: "orders", Leader: 2, ISR: []int32{1, 2}, Replicas: []int32{2, 1}}
	a := s.Enter(2, 2, judgetest.Changes(judge.CreateTopicCommand, orders), 1, 2)
	s.Event(2, &history.Claim{What: "created", Key: "orders", Index: a.Index})
	s.View(2, "leader", 2, 0, 0, 8, 8)
	s.Op(history.Operation{Client: "consume-1", Node: 2, Consume: &history.ConsumeOp{Topic: "orders", To: 8, High: 8, Spans: []history.Span{{Producer: 1, Incarnation: 1, Count: 8}}}})
	for _, op := range s.Ops {
		if op.Produce != nil {
			op.Produce.Idempotent = true
		}
		if d := op.Drain; d != nil && d.To > d.From {
			d.Stretches = []history.Stretch{{From: d.From, To: d.To, Hash: 1}}
		}
	}
	// An early fault, with writes after its end.
	s.Faults = append([]*history.Fault{{ID: 4, Kind: "pause", Nodes: []int32{1}, Asked: 5, Effective: 6, HealAsked: 7, Healed: 8}}, s.Faults...)
	return s
}

// needMore are the checkers that need a longer run.
var needMore = map[string]string{"progress": "not enough data", "latency-quiet": "not enough data", ErrorsQuiet: "not enough data", Resources: "do not report",
	Responses: "not recorded", "replication": "no disk", "raft-safety": "no disk", "coordinator-state": "no coordinator", "bounded-work": "do not report"}

func TestJudgeASoundRun(t *testing.T) {
	s := goodRun()
	r, pictures, err := Judge(folder(t, s), &s.Run)
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range r.Verdicts {
		if why := needMore[v.Checker]; why != "" {
			if v.Outcome != NotApplicable || !strings.Contains(v.Reason, why) {
				t.Errorf("%s: %s: %s", v.Checker, v.Outcome, v.Reason)
			}
			continue
		}
		if v.Outcome != Holds || v.Checked == 0 || v.CheckedWhat == "" {
			t.Errorf("%s: %s, %d %s: %s", v.Checker, v.Outcome, v.Checked, v.CheckedWhat, v.Reason)
		}
	}
	if r.Outcome != Holds || r.ExitCode() != 0 || r.Sentence != fmt.Sprintf("%d checkers hold, %d not judged", len(ofEveryRun())-len(needMore), len(needMore)) || len(pictures) != 0 || len(r.Verdicts) != len(ofEveryRun()) {
		t.Errorf("got %+v, %d pictures", r, len(pictures))
	}
	// A folder without its metrics is judged, and the report notes it.
	if len(r.Notes) != 0 {
		t.Errorf("notes: %v", r.Notes)
	}
}

func TestTheSameFolderGivesTheSameBytes(t *testing.T) {
	s := goodRun()
	s.Check(1, 2, history.RoleFollower)
	s.Op(judgetest.Misses(3000, 3001))
	s.Op(judgetest.Create(3002, 3003, "z"))
	s.Op(judgetest.Create(3004, 3005, "z"))
	dir := folder(t, s)
	var first []byte
	for range 3 {
		r, pictures, err := Judge(dir, &s.Run)
		if err != nil || len(pictures[topics.PictureLinearizable]) == 0 {
			t.Fatal(err, len(pictures))
		}
		data, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		if first == nil {
			first = data
		}
		if !bytes.Equal(first, data) {
			t.Fatal(cmp.Diff(string(first), string(data)))
		}
		var back Report
		if err := json.Unmarshal(data, &back); err != nil || cmp.Diff(*r, back) != "" {
			t.Fatal(err, cmp.Diff(*r, back))
		}
	}
}

func TestTheWorstVerdictWins(t *testing.T) {
	for _, c := range []struct {
		name     string
		more     func(s *judgetest.Story)
		outcome  Outcome
		exit     int
		sentence string
	}{
		{"violated", func(s *judgetest.Story) { s.Check(1, 2, history.RoleFollower) }, Violated, 1, "single-leader-proposing: n1 ran a partition leader check"},
		{"violated by two", func(s *judgetest.Story) {
			s.Event(1, &history.Propose{Term: 2, Role: history.RoleFollower, Outcome: history.ProposeRefused})
		}, Violated, 1, "; also zero-proposal-errors"},
		{"violated over a harness error", func(s *judgetest.Story) {
			s.Check(1, 2, history.RoleFollower)
			s.Run.HarnessError = "disk full"
		}, Violated, 1, "single-leader"},
		{"a harness error over inconclusive", func(s *judgetest.Story) { s.Run.HarnessError = "disk full" }, Inconclusive, 4, "coverage: the harness failed: disk full"},
		{"inconclusive", func(s *judgetest.Story) { s.Run.Minimums.Intervals = 30 }, Inconclusive, 3, "coverage: intervals 10 of 30"},
		{"inconclusive for many reasons", func(s *judgetest.Story) { s.Run.Minimums.Intervals = 30; s.Ops = nil }, Inconclusive, 3, "coverage: intervals 10 of 30"},
		{"not judged counts for nothing", func(s *judgetest.Story) { s.Run.Contract.Acks = 1 }, Holds, 0, fmt.Sprintf("%d checkers hold, %d not judged", len(ofEveryRun())-len(needMore)-2, 2+len(needMore))},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := goodRun()
			c.more(s)
			r, _, err := Judge(folder(t, s), &s.Run)
			if err != nil {
				t.Fatal(err)
			}
			if r.Outcome != c.outcome || r.ExitCode() != c.exit || !strings.Contains(r.Sentence, c.sentence) {
				t.Errorf("got %s, exit %d: %s\nwant %s, exit %d: …%s…", r.Outcome, r.ExitCode(), r.Sentence, c.outcome, c.exit, c.sentence)
			}
		})
	}
	if r := (Report{Verdicts: []Verdict{{Outcome: NotApplicable}}}); true {
		if r.conclude(); r.Outcome != Inconclusive || r.ExitCode() != 3 {
			t.Errorf("only not judged: %s", r.Outcome)
		}
	}
}

// faulty panics where a test tells it to.
type faulty struct {
	judge.Base
	event, finish, pictures, found bool
}

func (f *faulty) Event(*history.Event) {
	if f.found {
		f.Violate(Violation{Kind: "k", Sentence: "something was found", Evidence: []string{"e"}})
	}
	if f.event {
		panic("an event it did not foresee")
	}
}

func (f *faulty) Finish() Verdict {
	if f.finish {
		panic("no way to finish")
	}
	return f.Verdict(1, "things", "fine", nil)
}

func (f *faulty) Pictures() Pictures {
	if f.pictures {
		panic("no paint")
	}
	return Pictures{"a.html": []byte("a")}
}

func TestACheckerThatCrashesIsInconclusiveAndHidesNoOther(t *testing.T) {
	s := goodRun()
	dir := folder(t, s)
	for _, c := range []struct {
		name     string
		broken   faulty
		outcome  Outcome
		reason   string
		pictures int
	}{
		{"on an event", faulty{event: true}, Inconclusive, "the checker crashed: an event it did not foresee", 1},
		{"at the end", faulty{finish: true}, Inconclusive, "the checker crashed: no way to finish", 1},
		{"after a find", faulty{found: true, event: true}, Violated, "something was found; then the checker crashed", 1},
		{"while drawing", faulty{pictures: true}, Holds, "fine", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			of := judgetest.NewShared(&s.Run, nil)
			c.broken.Base = judgetest.AnyChecker("faulty", of)
			other := &faulty{Base: judgetest.AnyChecker("other", of)}
			r, pictures, err := judgeBy(dir, judgetest.IntakeOf(of), []Checker{&c.broken, other, control.SingleLeaderProposing.Make(of)})
			if err != nil {
				t.Fatal(err)
			}
			if v := r.Verdicts[0]; v.Checker != "faulty" || v.Outcome != c.outcome || !strings.Contains(v.Reason, c.reason) {
				t.Errorf("got %+v", v)
			}
			for _, v := range r.Verdicts[1:] {
				if v.Outcome != Holds {
					t.Errorf("%s was hidden: %+v", v.Checker, v)
				}
			}
			if len(pictures) != c.pictures {
				t.Errorf("%d pictures", len(pictures))
			}
		})
	}
}

func TestJudgeReadsWhatIsNotWhole(t *testing.T) {
	s := goodRun()
	dir := folder(t, s)
	events := filepath.Join(dir, history.EventsFile)
	whole, err := os.ReadFile(events)
	if err != nil {
		t.Fatal(err)
	}
	os.WriteFile(events, whole[:len(whole)-5], 0o600)
	os.Remove(filepath.Join(dir, history.HistoryFile))
	r, _, err := Judge(dir, &s.Run)
	if err != nil {
		t.Fatal(err)
	}
	if r.ExitCode() != 3 || len(r.Notes) != 2 || !strings.Contains(r.Notes[0], "history.jsonl is missing") || !strings.Contains(r.Notes[1], "the last line of events.jsonl is cut") {
		t.Errorf("exit %d, notes %q", r.ExitCode(), r.Notes)
	}
	os.WriteFile(events, append([]byte("{edited\n"), whole...), 0o600)
	var damage *history.DamageError
	if _, _, err := Judge(dir, &s.Run); !errors.As(err, &damage) || damage.Line != 1 {
		t.Errorf("an edited line: %v", err)
	}
}

// A killed runner has written whole lines, but not the operations that were running. Here a
// creation that took effect is missing, though a description saw the topic.
func TestAKilledRunnersHistoryAccusesNobody(t *testing.T) {
	for _, c := range []struct {
		name    string
		run     func(*history.Run)
		outcome Outcome
		exit    int
	}{
		{"whole", func(*history.Run) {}, Violated, 1},
		{"killed, with the begin's description", func(r *history.Run) { r.Phases = nil }, Inconclusive, 3},
		{"killed in a phase", func(r *history.Run) { r.Phases[len(r.Phases)-1].End = 0 }, Inconclusive, 3},
		{"a disk that was full at a line's end", func(r *history.Run) { r.HarnessError, r.HistoryCut = "disk full", true }, Inconclusive, 4},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := goodRun()
			s.Op(judgetest.Misses(3000, 3001))
			s.Op(judgetest.Sees(3002, 3003, "z"))
			s.Op(judgetest.Sees(3004, 3005, "y"))                                                            // goodRun has one creation of unknown outcome, which explains one of the two answers
			l := &judgetest.LedgerStory{Story: s, Logs: map[int32][]judgetest.Record{2: {8: {Producer: 5}}}} // the send of this record is missing too
			if c.outcome != Violated {
				l.Drain(2, 8, 9, 9, true)
				l.Drain(1, 8, 8, 9, true)
			}
			c.run(&s.Run)
			r, _, err := Judge(folder(t, s), &s.Run)
			if err != nil || r.Outcome != c.outcome || r.ExitCode() != c.exit {
				t.Errorf("%v; %s, exit %d: %s; want %s, exit %d", err, r.Outcome, r.ExitCode(), r.Sentence, c.outcome, c.exit)
			}
			for _, n := range r.Notes {
				t.Errorf("a note of a line that is cut: %q", n)
			}
		})
	}
}

func TestLiveCheckersAreThoseThatSaySo(t *testing.T) {
	live := map[string]bool{}
	for _, c := range NewLive(&history.Run{}) {
		live[c.ID()] = true
	}
	want := map[string]bool{SingleLeaderProposing: true, ZeroProposalErrors: true, MetadataAgreement: true, NoCrash: true}
	if d := cmp.Diff(want, live); d != "" {
		t.Error(d)
	}
	for i, c := range newOn(judgetest.NewShared(&history.Run{}, nil)) {
		info := ofEveryRun()[i].Info
		if c.ID() != info.ID || !slices.Contains(List(), info) || info.What == "" || info.Live != live[info.ID] {
			t.Errorf("%s is listed as %+v", c.ID(), info)
		}
		// A checker that saw nothing never passes.
		if v := c.Finish(); v.Outcome == Holds || v.Outcome == Violated {
			t.Errorf("%s: %s on an empty history", v.Checker, v.Outcome)
		}
	}
}

func TestOutcomesInText(t *testing.T) {
	for o, want := range map[Outcome][2]string{
		Inconclusive: {"INCONCLUSIVE", "inconclusive"}, Holds: {"HOLDS", "holds"}, Violated: {"VIOLATED", "violated"}, NotApplicable: {"NOT JUDGED", "not-applicable"},
	} {
		text, err := o.MarshalText()
		var back Outcome
		if err != nil || o.String() != want[0] || string(text) != want[1] || back.UnmarshalText(text) != nil || back != o {
			t.Errorf("%d: %s, %s, %v", o, o, text, err)
		}
	}
	var o Outcome
	if o.UnmarshalText([]byte("passed")) == nil {
		t.Error("an unknown outcome was taken")
	}
	if _, err := Outcome(9).MarshalText(); err == nil {
		t.Error("an unknown number was written")
	}
}
