package huntreport

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/checkers"
	"soak/results"
)

func titles(r *Result) string {
	var all []string
	for _, f := range r.Failures {
		all = append(all, f.Title()+strings.Repeat("+", len(f.Also)))
	}
	return strings.Join(all, " ")
}

func TestFindingsJoinAndSort(t *testing.T) {
	mark := []string{"Fetch UNKNOWN_SERVER_ERROR"}
	for name, c := range map[string]struct {
		findings []Finding
		want     string
		verdict  Verdict
	}{
		"what is gone, then by harm, and the rest apart": {[]Finding{
			{ID: "gone", Status: Gone}, {ID: "accepted", Status: New, Accepted: "ana"}, {ID: "x", Status: New, KnownBug: "KAFKA-1"},
			{ID: "old", Status: Open, Harm: checkers.HarmLoss}, {ID: "slow", Status: New}, {ID: "lost", Status: New, Harm: checkers.HarmLoss},
		}, "gone old lost slow KAFKA-1 accepted", Violated},
		"a new name of an old defect": {[]Finding{{ID: "new", Status: New, Marks: mark}, {ID: "old", Status: Open, Marks: mark}}, "old+", Violated},
		"a third finding links two":   {[]Finding{{ID: "a", Status: New, Marks: []string{"a"}}, {ID: "b", Status: New, Marks: mark}, {ID: "c", Status: New, Marks: append(mark, "a")}}, "a++", Violated},
		"one known bug":               {[]Finding{{ID: "a", Status: New, KnownBug: "KAFKA-1"}, {ID: "b", Status: New, KnownBug: "KAFKA-1"}}, "KAFKA-1+", Violated},
		"a known bug hides no other":  {[]Finding{{ID: "a", Status: New, KnownBug: "KAFKA-1", Marks: mark}, {ID: "a", Status: New, Marks: mark}}, "a KAFKA-1", Violated},
		"an accepted one hides none":  {[]Finding{{ID: "a", Status: Open, Accepted: "ana", Marks: mark}, {ID: "b", Status: New, Marks: mark}}, "b a", Violated},
		"only accepted and gone":      {[]Finding{{ID: "a", Status: Open, Accepted: "ana"}, {ID: "b", Status: Gone}}, "b a", Holds},
	} {
		var r Result
		r.Conclude(c.findings)
		if got := titles(&r); got != c.want || r.Verdict != c.verdict {
			t.Errorf("%s: %s, %s; want %s, %s", name, got, r.Verdict, c.want, c.verdict)
		}
	}
}

func TestAShardThatHasSeenAFailureIsBelieved(t *testing.T) {
	shardWith := func(f Finding) *Result { return &Result{Failures: []Failure{{Finding: f}}} }
	seen := shardWith(Finding{ID: "a", Status: Open})
	for _, other := range []Finding{{ID: "a", Status: Gone}, {ID: "a", Status: Back, Accepted: "ana"}} {
		for _, shards := range [][]*Result{{seen, shardWith(other)}, {shardWith(other), seen}} {
			if merged := Merge(shards, ""); merged.Verdict != Violated || len(merged.Failures) != 1 {
				t.Errorf("beside %+v: %s", other, merged.Sentence)
			}
		}
	}
}

func TestAServersTextStaysText(t *testing.T) {
	const text = "<img src=x>"
	r := Result{Server: text, Label: text, Parts: []Part{{Name: "search", Note: text}}}
	r.Conclude([]Finding{{ID: text, Status: New, Sentence: text, Folder: text, Reproduce: "soak\n" + text}})
	dir := t.TempDir()
	if err := r.Write(dir); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{results.ReportFile, results.JUnitFile, results.SummaryFile} {
		written, err := os.ReadFile(filepath.Join(dir, name))
		outsideCode := string(written)
		if name == results.SummaryFile {
			outsideCode = strings.ReplaceAll(outsideCode, "\n    soak "+text, "")
		}
		if err != nil || strings.Contains(outsideCode, text) || !strings.Contains(outsideCode, "&lt;img") {
			t.Errorf("%s: %v\n%s", name, err, written)
		}
	}
}
