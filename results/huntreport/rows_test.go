package huntreport

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/history/failure"
	"soak/results"
	"soak/results/ledger"
	"soak/results/listing"
	"soak/results/track"
)

func found(id string, rank failure.Rank, facts failure.Facts) Finding {
	seen := failure.Finding{Name: failure.Name{ID: id}, Rank: rank, Facts: facts, Sentence: "words of " + id}
	return Finding{Finding: seen, Standing: listing.Standing{Presence: track.FirstSeen}, Runs: 1}
}

func concluded(findings ...Finding) *Result {
	var r Result
	r.Conclude(findings)
	return &r
}

func TestFactsSayWhichFindingsAreOneRow(t *testing.T) {
	type facts = failure.Facts
	const exception = "UNKNOWN_SERVER_ERROR"
	for name, c := range map[string]struct {
		facts []facts
		rows  int
	}{
		"two crashes at one place":   {[]facts{{Request: "Fetch", Place: "log.read"}, {Request: "ListOffsets", Place: "log.read"}}, 1},
		"an exception and its error": {[]facts{{Place: "Acl.check"}, {Request: "CreateACLs", Got: exception, Place: "Acl.check"}}, 1},
		"one field":                  {[]facts{{Request: "InitProducerID", Field: "ProducerID"}, {Request: "InitProducerId", Field: "ProducerId"}}, 1},
		"two fields":                 {[]facts{{Request: "Fetch", Field: "HighWatermark"}, {Request: "Fetch", Field: "LogStartOffset"}}, 2},
		"one field of two requests":  {[]facts{{Request: "OffsetFetch", Field: "Offset"}, {Request: "ListOffsets", Field: "Offset"}}, 2},
		"only the request":           {[]facts{{Request: "Fetch"}, {Request: "Fetch"}}, 2},
		"one missing refusal":        {[]facts{{Request: "Produce", Got: "NONE", Due: "A"}, {Request: "Produce", Got: "NONE", Due: "A"}}, 1},
		"one check with two errors": {[]facts{
			{Request: "Produce", Got: "NONE", Due: "UNKNOWN_PRODUCER_ID"}, {Request: "Produce", Got: "NONE", Due: "OUT_OF_ORDER_SEQUENCE_NUMBER"},
		}, 1},
		"two missing refusals":         {[]facts{{Request: "Produce", Got: "NONE", Due: "A"}, {Request: "Produce", Got: "NONE"}}, 2},
		"one wrong error":              {[]facts{{Request: "Fetch", Got: "A", Due: "B"}, {Request: "Fetch", Got: "A"}}, 1},
		"an odd and an ordinary error": {[]facts{{Request: "Fetch", Got: exception, Odd: "a negative size"}, {Request: "Fetch", Got: exception}}, 2},
		"an old and a new version":     {[]facts{{Request: "Fetch", Field: "Records", Odd: "version 0"}, {Request: "Fetch", Field: "Records"}}, 2},
		"two places stay apart": {[]facts{
			{Request: "Fetch", Got: exception, Place: "A.a"}, {Request: "Fetch", Got: exception, Place: "B.b"}, {Request: "Fetch", Got: exception},
		}, 2},
	} {
		var findings []Finding
		for i, f := range c.facts {
			findings = append(findings, found(string(rune('a'+i)), failure.FailingRequest, f))
		}
		if r := concluded(findings...); len(r.Failures) != c.rows || len(r.Findings()) != len(findings) {
			t.Errorf("%s: %s, want %d rows", name, titles(r), c.rows)
		}
	}
}

func TestALossHidesUnderNoWrongField(t *testing.T) {
	offset := failure.Facts{Request: "OffsetFetch", Field: "Offset"}
	if got := titles(concluded(found("zero", failure.WrongData, offset), found("offsets-lost", failure.Loss, offset))); got != "offsets-lost zero" {
		t.Error(got)
	}
}

func TestWhatHasChangedComesFirstAndWhatIsOddLast(t *testing.T) {
	with := func(f Finding, status track.Presence, progress string) Finding {
		f.Presence, f.Progress = status, progress
		return f
	}
	odd := failure.Facts{Odd: "version 0"}
	fading := with(found("fading", failure.Slow, failure.Facts{}), track.Unsure, "1 of 3 clean repeats")
	fading.Clean = 1
	r := Result{Earlier: []Past{{}}}
	r.Conclude([]Finding{
		found("odd-loss", failure.Loss, odd),
		with(found("untried", failure.Loss, failure.Facts{}), track.Unsure, NotTried),
		with(found("odd-crash", failure.Crash, odd), track.Open, ""),
		with(found("odd-for-all", failure.Hang, failure.Facts{Odd: "a name twice", HarmsOthers: true}), track.Open, ""),
		with(found("stop", failure.Stop, failure.Facts{}), track.Open, ""),
		found("new", failure.Slow, failure.Facts{}),
		fading,
		with(found("gone", failure.Slow, odd), track.Gone, ""),
	})
	if got := titles(&r); got != "gone fading new stop odd-crash odd-for-all untried odd-loss" {
		t.Error(got)
	}
	if sections := r.Sections(); !sections[len(sections)-1].IsFolded() || !strings.Contains(r.Sentence, "settings reach 1 of them") {
		t.Errorf("the odd failure is not set apart: %s", r.Sentence)
	}
}

func TestAnUndecidedAnomalyOrAnIdleHuntDoesNotHold(t *testing.T) {
	idle := &Result{Idle: "it was idle"}
	idle.Conclude(nil)
	merged := Sum([]*Result{concluded(), idle}, "")
	merged.Conclude(nil)
	for _, r := range []*Result{concluded(Finding{Standing: listing.Standing{Presence: track.Stall}}), idle, merged} {
		if r.Verdict != listing.Inconclusive {
			t.Errorf("%s: %s", r.Verdict, r.Sentence)
		}
	}
}

// threeBugs has a stop, whose released harm is the least, and a crash under two names.
func threeBugs() *Result {
	stop := found("stopped-serving", failure.Stop, failure.Facts{Title: "the cluster stops", Sent: "Produce v9", Received: "nothing"})
	wrong := found("fatal-error", failure.FailingRequest, failure.Facts{Title: "Fetch fails"})
	crash := failure.Facts{Title: "a node panics", Place: "log.read"}
	return concluded(wrong, found("panic", failure.Crash, crash), found("crash:Fetch", failure.Crash, crash), stop)
}

func TestEveryFormHasTheSameRowsInTheSameOrder(t *testing.T) {
	r, dir := threeBugs(), t.TempDir()
	if err := r.Write(dir); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{File, results.ReportFile, results.JUnitFile, results.SummaryFile} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		var positions []int
		for _, part := range []string{"the cluster stops", "a node panics", "Fetch fails"} {
			positions = append(positions, strings.Index(string(text), part))
		}
		if err != nil || positions[0] < 0 || !slices.IsSorted(positions) || !strings.Contains(string(text), "Produce v9") {
			t.Errorf("%s: %v, the rows are at %v:\n%s", name, err, positions, text)
		}
	}
	older := r.HistoryLine("hunt") // it has a line for each name
	older.Failures = []ledger.Sighting{{Name: failure.Name{ID: "panic"}}, {Name: failure.Name{ID: "crash:Fetch"}}}
	r.Started = r.Started.Add(time.Hour)
	book := ledger.Book{Runs: []*ledger.Run{older, r.HistoryLine("hunt")}}
	var ids []string
	for _, f := range book.Failures() {
		ids = append(ids, f.ID)
	}
	if got := strings.Join(ids, " "); got != "stopped-serving panic fatal-error" {
		t.Errorf("the history has %s", got)
	}
}

func TestAStoredRowKeepsTheRankOfEachFinding(t *testing.T) {
	thrown := failure.Facts{Place: "log.read"}
	lesser := found("fatal-error", failure.FailingRequest, thrown)
	lesser.Presence = track.Open
	dir := t.TempDir()
	if err := concluded(lesser, found("panic", failure.Crash, thrown)).Write(dir); err != nil {
		t.Fatal(err)
	}
	stored, err := Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	if all := stored.Findings(); stored.Failures[0].Rank != failure.Crash || all[0].Rank != failure.FailingRequest {
		t.Errorf("%+v", stored.Failures)
	}
}

func TestASummaryMentionsNobodyAndLinksNothing(t *testing.T) {
	const text = "ask @name about #12 at https://example.com or www.example.com \x1b[31m"
	f := found("a", failure.Slow, failure.Facts{})
	f.Sentence, f.Reproduce = text, "soak \x1b[31m"
	summary, err := concluded(f).summary()
	for _, active := range []string{"@name", "#12", "://", "www.e", "\x1b"} {
		if err != nil || strings.Contains(string(summary), active) {
			t.Errorf("%v: %q stays active:\n%s", err, active, summary)
		}
	}
}

func TestAnUntriedLossIsInViewAndItsNewNameIsNotNew(t *testing.T) {
	facts := failure.Facts{Request: "Fetch", Got: "OFFSET_OUT_OF_RANGE"}
	old := found("old", failure.Loss, facts)
	old.Presence, old.Progress = track.Unsure, NotTried
	if listed := concluded(old).Sections()[0]; listed.Section != SectionUntried || listed.IsFolded() {
		t.Errorf("%s, folded: %v", listed.Section, listed.IsFolded())
	}
	if r := concluded(old, found("new", failure.Loss, facts)); r.Sentence != "no new failure, 1 still open" {
		t.Error(r.Sentence)
	}
}

func TestAnOlderResultsNestedAndRareRowsAreOrdinaryOnes(t *testing.T) {
	const stored = `{"failures": [
		{"id": "a", "comparison": "new", "section": "new, as the baseline does not have them", "may_follow": [{"id": "b", "comparison": "new"}]},
		{"id": "c", "comparison": "rare", "section": "rare, as they repeat on neither build"}]}`
	var r Result
	if err := json.Unmarshal([]byte(stored), &r); err != nil {
		t.Fatal(err)
	}
	r.Convert()
	sections := r.Sections()
	if titles(&r) != "a b c" || len(sections) != 2 || sections[1].Section != SectionSetAside || r.Failures[2].Fails() {
		t.Errorf("the rows are %s, in %+v", titles(&r), sections)
	}
}
