package resources

import (
	"testing"

	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// death is a run of 1,000 s in which n2 logs a fatal error after 100 s, then names a limit, and
// exits. Its last measurement is `last`, and the load explains about 900 files by then.
type death struct {
	limit history.Limit
	last  history.NodeMetric
	bend  func(*judgetest.Story)
}

func (d death) tell() (*judgetest.Story, *judge.Shared) {
	s := judgetest.NewStory()
	s.Run.Footprint = &history.Footprint{Files: 100, Segments: 4000, Bytes: 1 << 30, Length: 1000 * judgetest.Second}
	s.Event(2, &history.Started{})
	of, idle := judgetest.Alone(&s.Run), history.NodeMetric{Node: 2, Up: true, Descriptors: 100, Mappings: 300, Threads: 50}
	judgetest.IntakeOf(of).Metric(&history.Metric{Time: s.Now, Nodes: []history.NodeMetric{idle}})
	s.Now += 100 * judgetest.Second
	d.last.Node, d.last.Up = 2, true
	judgetest.IntakeOf(of).Metric(&history.Metric{Time: s.Now, Nodes: []history.NodeMetric{d.last}})
	s.Event(0, &history.LogLine{Of: 2, What: "fatal", Line: "Unexpected error in raft IO thread"})
	s.Event(0, &history.LogLine{Of: 2, What: string(d.limit), Line: "the cause"})
	s.Event(0, &history.Exit{Of: 2, Code: 1})
	if d.bend != nil {
		d.bend(s)
	}
	return s, of
}

func (d death) verdict() judge.Verdict {
	s, of := d.tell()
	return judgetest.Feed(NoCrash.Make(of), s)
}

var (
	ofTheLoad = history.NodeMetric{Descriptors: 500, FileLimit: 512}
	ofALeak   = history.NodeMetric{Descriptors: 1000, FileLimit: 1024}
)

func TestADeathAtALimitThatTheLoadExplainsIsInconclusive(t *testing.T) {
	for want, d := range map[string]death{
		"limit of open files (512): it used 512 open files, and the load explains up to 900; raise it with ulimit -n": {limit: history.LimitFiles, last: ofTheLoad},
		"limit of open files in all processes: it used 200":                                                           {limit: history.LimitSystemFiles, last: history.NodeMetric{Descriptors: 200, FileLimit: 1 << 20}},
		"limit of memory mappings or memory: it used 2500":                                                            {limit: history.LimitMappings, last: history.NodeMetric{Mappings: 2500}},
		"limit of threads: it used 90":                                                                                {limit: history.LimitThreads, last: history.NodeMetric{Threads: 90}},
		"limit of disk space; free":                                                                                   {limit: history.LimitDisk}, // not measured
		"limit of open files (1024); raise":                                                                           {history.LimitFiles, ofALeak, func(s *judgetest.Story) { s.Run.Steered = true }},
	} {
		v := d.verdict()
		judgetest.Wants(t, v, judge.Inconclusive, want)
		judgetest.WantsExcused(t, v, judge.Inconclusive, "fatal by machine-limit", "unasked-exit by machine-limit")
	}
}

func TestANodeThatLeaksUntilItDiesIsAccused(t *testing.T) {
	for want, d := range map[string]death{
		"n2 reached the machine's limit of open files (1024): it used 1024 open files, and the load explains up to 900; then n2 logged a fatal error": {limit: history.LimitFiles, last: ofALeak},
		"open files (20000)": {limit: history.LimitFiles, last: history.NodeMetric{Descriptors: 110, FileLimit: 20_000}}, // within a second
		"open files (4096)":  {history.LimitFiles, history.NodeMetric{Descriptors: 4000}, func(s *judgetest.Story) { s.Run.Footprint.FileLimit = 4096 }},
		"65000 mappings":     {limit: history.LimitMappings, last: history.NodeMetric{Mappings: 65_000}},
		"4000 threads":       {limit: history.LimitThreads, last: history.NodeMetric{Threads: 4000}},
		"8192 MiB":           {limit: history.LimitDisk, last: history.NodeMetric{Disk: 8 << 30}},
		"limit of open files": {history.LimitFiles, ofALeak, func(s *judgetest.Story) { // a second limit excuses no leak
			s.Event(0, &history.LogLine{Of: 2, What: string(history.LimitDisk)})
		}},
	} {
		judgetest.Wants(t, d.verdict(), judge.Violated, want, judge.KindFatal, judge.KindExit)
	}
}

func TestAKillForLackOfMemoryNeverHolds(t *testing.T) {
	small, large := history.NodeMetric{Memory: 600 << 20}, history.NodeMetric{Memory: 4 << 30}
	java := func(s *judgetest.Story) { s.Run.Server = &history.Server{Logged: []string{"heap"}} }
	judgetest.Wants(t, death{history.LimitMemory, small, nil}.verdict(), judge.Inconclusive, "limit of memory: it used 600 MiB")
	judgetest.Wants(t, death{history.LimitMemory, large, java}.verdict(), judge.Inconclusive, "limit of memory: it used 4096 MiB")
	judgetest.Wants(t, death{history.LimitMemory, large, nil}.verdict(), judge.Violated, "it used 4096 MiB, and the load explains", judge.KindFatal, judge.KindExit)
}

func TestALimitExcusesNoOtherCrash(t *testing.T) {
	for want, c := range map[string]struct {
		kind  string
		after int64
		body  history.Body
	}{
		"n3 exited":               {judge.KindExit, 0, &history.Exit{Of: 3, Code: 1}},
		"n2 panicked":             {judge.KindPanic, 61, &history.LogLine{Of: 2, What: "panic", Line: "panic: nil map"}},
		"n2 reported a data race": {KindDataRace, 0, &history.LogLine{Of: 2, What: "data_race"}},
	} {
		v := death{history.LimitFiles, ofTheLoad, func(s *judgetest.Story) {
			s.Now += c.after * judgetest.Second
			s.Event(0, c.body)
		}}.verdict()
		judgetest.Wants(t, v, judge.Violated, want, c.kind)
	}
}

func TestWhatFollowsADeathAtALimit(t *testing.T) {
	survives := func(s *judgetest.Story) { s.Events = append(s.Events[:1], s.Events[2]) }
	for name, c := range map[string]struct {
		death
		kind  string
		after int64 // seconds
		want  judge.Outcome
	}{
		"the cluster does not recover": {death{history.LimitFiles, ofTheLoad, nil}, judge.KindUnrecovered, 300, judge.Inconclusive},
		"nor after a leak":             {death{history.LimitFiles, ofALeak, nil}, judge.KindUnrecovered, 300, judge.Violated},
		"it stood still before":        {death{history.LimitFiles, ofTheLoad, nil}, judge.KindStandstill, -30, judge.Violated},
		"long after it survived":       {death{history.LimitFiles, ofTheLoad, survives}, judge.KindStandstill, 300, judge.Violated},
		"records are lost":             {death{history.LimitFiles, ofTheLoad, nil}, "lost-tail", 1, judge.Violated},
	} {
		s, of := c.tell()
		for _, e := range s.Events {
			judgetest.IntakeOf(of).Event(e)
		}
		checker := judgetest.AnyChecker("any", of)
		checker.Violate(judge.Violation{Kind: c.kind, Time: s.Now + c.after*judgetest.Second, Sentence: name})
		if v := checker.Verdict(1, "", "", nil); v.Outcome != c.want {
			t.Errorf("%s: %s, want %s", v.Reason, v.Outcome, c.want)
		}
	}
}

func TestDuringARunACrashWaitsOnlyForALimit(t *testing.T) {
	s, _ := death{limit: history.LimitFiles}.tell()
	for first, want := range map[int]int{2: 0, 3: 1} { // with the line about the limit, and without
		of := judgetest.SharedOn(&s.Run, index.NewLiveBuilder(&s.Run))
		c := judge.SelfFed(NoCrash.Make(of), judgetest.IntakeOf(of))
		for _, e := range s.Events[first:] {
			c.Event(e)
		}
		if got := c.Violations(); len(got) != want {
			t.Errorf("from event %d on: %+v", first, got)
		}
	}
}

func TestACrashHasTheReasonOfItsLog(t *testing.T) {
	exit := &history.Exit{Of: 2, Code: 2}
	logged := func(what, line string) history.Body { return &history.LogLine{Of: 2, What: what, Line: line} }
	for want, events := range map[string][]history.Body{
		"n2 exited unexpectedly with code 2; it logged: Error: torn index": {exit, logged("tail", "loading\nError: torn index\nbye")},
		"n2 exited unexpectedly with code 2; its log ends: bye":            {exit, logged("tail", "loading\nbye")},
		"n2 exited unexpectedly with code 2":                               {exit, &history.LogLine{Of: 1, What: "tail", Line: "of another node"}},
		"n2 panicked: panic: nil map, in main.f (f.go:1)":                  {logged("panic", "panic: nil map"), exit, logged("tail", "panic: nil map, in main.f (f.go:1)")},
		"n2 has not started again after 2m0s; its log ends: loading":       {logged("no_start", "after 2m0s; its log ends: loading")},
	} {
		s := judgetest.NewStory()
		s.Event(2, &history.Started{})
		for _, e := range events {
			s.Event(0, e)
		}
		v := judgetest.Feed(NoCrash.Make(judgetest.Alone(&s.Run)), s)
		if v.Outcome != judge.Violated || v.Violations[0].Sentence != want {
			t.Errorf("got %s: %s, want %s", v.Outcome, v.Reason, want)
		}
	}
}
