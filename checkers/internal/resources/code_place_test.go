package resources

import (
	"slices"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestACrashIsNamedByItsPlaceInTheCode(t *testing.T) {
	s := judgetest.NewStory()
	for node, tail := range []string{"panic: nil map, in shop/log.(*Log).Append (log.go:42)", "panic: nil map, in main.commit (main.go:7)", ""} {
		s.Event(int32(node+1), &history.Started{})
		s.Event(0, &history.LogLine{Of: int32(node + 1), What: "panic", Line: "panic: nil map"})
		s.Event(0, &history.LogLine{Of: int32(node + 1), What: "tail", Line: tail})
	}
	var got []string
	for _, v := range s.Verdict(NoCrash).Violations {
		got = append(got, v.Facts.Symptom+"|"+v.Facts.CodePlace+"|"+v.Facts.FormerSymptom)
	}
	const first = "panic nil map in log.Log.Append|log.Log.Append|panic nil map"
	if !slices.Equal(got, []string{first, "panic nil map in main.commit|main.commit|panic nil map", first}) {
		t.Errorf("got %q", got)
	}
}

func TestALoggedBugHasItsFacts(t *testing.T) {
	factsOf := func(name, line string) judge.Facts {
		s := judgetest.NewStory()
		s.Event(2, &history.Started{})
		s.Event(0, &history.LogLine{Of: 2, What: history.LoggedBug, CodePlace: name, Line: line})
		s.Event(0, &history.LogLine{Of: 3, What: history.LoggedBug, CodePlace: name, Line: line})
		return s.Verdict(NoCrash).Violations[0].Facts
	}
	f := factsOf("panic in src/log.rs:42", "thread 'a' panicked at src/log.rs:42:9: no entry")
	if f.Symptom != "panic in src/log.rs no entry" || f.FormerSymptom != "panic in src/log.rs:42" || f.CodePlace != "src/log.rs" {
		t.Errorf("a panic of Rust has %+v", f)
	}
	if len(f.Logged) != 2 || f.ControllerFault {
		t.Errorf("two reports give %+v", f)
	}
	if f = factsOf("NullPointerException in A.b", "Encountered quorum controller fault: java.lang.NullPointerException"); !f.ControllerFault {
		t.Errorf("a controller's fault has %+v", f)
	}
}
