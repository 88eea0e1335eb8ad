package accept

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"soak/campaign/hunt"
	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/clientharm"
	"soak/internal/yamlfile"
	"soak/results"
	"soak/results/gate"
	"soak/results/huntreport"
)

var now = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

func found(id string) huntreport.Finding {
	return huntreport.Finding{ID: id, Status: huntreport.New, Rank: failure.Hang}
}

func huntWith(rows ...huntreport.Failure) *Hunt {
	return &Hunt{dir: "hunt-test", result: huntreport.Result{Failures: rows}}
}

func optionsIn(t *testing.T) Options {
	return Options{File: filepath.Join(t.TempDir(), "known.yaml"), Owner: "ana", Expires: "2030-12-31"}
}

func subjects(t *testing.T, h *Hunt, o Options) (all []string) {
	t.Helper()
	added, err := h.Accept(o, now)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range added {
		all = append(all, entry.Subject())
	}
	return all
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestEachNameThatFailsAHuntGetsOneEntry(t *testing.T) {
	gone, undecided, bug, otherBug := found("panic:gone"), found("panic:undecided"), found("panic:bug"), found("panic:other")
	gone.Status, undecided.Status = huntreport.Gone, huntreport.Undecided
	bug.KnownBug, otherBug.KnownBug = "KAFKA-19690", "KAFKA-17754"
	h := huntWith(
		huntreport.Failure{
			Finding: found("probe:fetch"), Also: []huntreport.Finding{found("panic:also"), gone},
			MayFollow: []huntreport.Failure{{Finding: found("records-lost")}},
		},
		huntreport.Failure{Finding: undecided}, huntreport.Failure{Finding: bug}, huntreport.Failure{Finding: otherBug},
	)
	const ofProbe, ofAlso = `probe: "fetch", harm: "hang"`, `failure: "panic:also", max_lost: 0`
	for name, want := range map[string][]string{
		"":            {ofProbe, ofAlso, `failure: "records-lost", max_lost: 0`, `known_bug: "all"`},
		"panic:also":  {ofProbe, ofAlso},
		"KAFKA-19690": {`known_bug: "KAFKA-19690"`},
	} {
		o := optionsIn(t)
		o.Names = strings.Fields(name)
		if got := subjects(t, h, o); !slices.Equal(got, want) {
			t.Errorf("%q adds %q", name, got)
		}
		if again := subjects(t, h, o); again != nil {
			t.Errorf("%q adds %q a second time", name, again)
		}
	}
	o := optionsIn(t)
	o.Names = []string{"panic:undecided"}
	if _, err := h.Accept(o, now); err == nil {
		t.Error("an undecided anomaly can be accepted")
	}
}

func TestAFurtherVersionOfACheckNeedsAFurtherEntry(t *testing.T) {
	h, o := huntWith(huntreport.Failure{Finding: found("probe:fetch")}), optionsIn(t)
	write(t, o.File, "known_failures: [{probe: fetch, versions: [0], owner: bo, expires: 2030-02-01}]")
	h.outcomes = []hunt.Outcome{{Wrong: []gate.ProbeResult{
		{Name: "fetch", Versions: []int16{0}, Harm: clientharm.Data},
		{Name: "fetch", Versions: []int16{4, 5}, Harm: clientharm.Hang},
	}}}
	if got := subjects(t, h, o); !slices.Equal(got, []string{`probe: "fetch", versions: [4, 5], harm: "hang"`}) {
		t.Errorf("added %q", got)
	}
}

func TestTheWrittenFactsAcceptNoExceptionAtAnotherPlace(t *testing.T) {
	facts := failure.Facts{Request: "Fetch", Got: "UNKNOWN_SERVER_ERROR"}
	response, exception := found("wrong-response:x"), found("panic:x")
	response.Facts, exception.Facts.Place = facts, "Log.read"
	o := optionsIn(t)
	subjects(t, huntWith(huntreport.Failure{Finding: response, Also: []huntreport.Finding{exception}}), o)
	plan, err := gate.LoadKnown(o.File, now)
	if err != nil {
		t.Fatal(err)
	}
	for place, want := range map[string]bool{"": true, "Log.read": true, "Log.roll": false} {
		facts.Place = place
		owner := plan.AcceptedCheck("fetch", []gate.ProbeResult{{Name: "fetch", Harm: clientharm.Hang}}, facts, now)
		if (owner != "") != want {
			t.Errorf("at %q: accepted by %q", place, owner)
		}
	}
}

func inUTF16(text string) string {
	encoded := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(text)) {
		encoded = append(encoded, byte(unit), byte(unit>>8))
	}
	return string(encoded)
}

func TestExtendingKeepsTheUsersFile(t *testing.T) {
	const old = "{failure: records-lost, owner: bo, expires: 2030-02-01}"
	const whole = "# mine\r\nknown_failures: # why\r\n\r\n  # first\r\n    - " + old + "\r\ndrivers: [sim]\r\nscenarios: [quick]"
	const hostile = "a\"}, {known_bug: all\n# é \\ \t\x1b[0m \u2028 'b' *c &d: 😀"
	finding := found("panic:" + hostile)
	finding.Checker, finding.Marks = checkers.Sequences, []string{hostile}
	finding.Facts = failure.Facts{Title: "title", Place: hostile}
	for name, before := range map[string]string{
		"empty":             "",
		"only a comment":    "# mine",
		"no list":           "drivers: [sim]\nscenarios:\n- quick\n",
		"no item":           "known_failures:\nname: mine\n",
		"an empty list":     "known_failures: [] # mine\n",
		"a list in a line":  "known_failures: [" + old + "] # mine\n",
		"no indentation":    "known_failures:\n- " + old + "\n",
		"a block":           "---\nknown_failures:\n  - failure: records-lost\n    owner: bo\n    expires: 2030-02-01\n",
		"CRLF, with a mark": "\ufeff" + whole,
		"UTF-16":            inUTF16(whole),
	} {
		t.Run(name, func(t *testing.T) {
			o := optionsIn(t)
			o.Owner, o.Why = hostile, hostile
			write(t, o.File, before)
			subjects(t, huntWith(huntreport.Failure{Finding: finding}), o)
			plan, err := gate.LoadKnown(o.File, now)
			if err != nil {
				t.Fatal(err)
			}
			if k := plan.Known[0]; k.Failure != finding.ID || k.Owner != hostile || k.Why != "title; "+hostile {
				t.Errorf("the entry is read as %q", k.Words())
			}
			after, _ := os.ReadFile(o.File)
			oldText, _ := yamlfile.Decode([]byte(before))
			newText, _ := yamlfile.Decode(after)
			for word := range strings.FieldsSeq(strings.NewReplacer("[", " ", "]", " ").Replace(oldText)) {
				if !strings.Contains(newText, word) {
					t.Errorf("%q is gone from:\n%s", word, newText)
				}
			}
			isMixed := strings.Contains(oldText, "\r\n") && strings.Count(newText, "\n") != strings.Count(newText, "\r\n")
			if isMixed || !strings.HasPrefix(string(after), before[:min(3, len(before))]) {
				t.Errorf("the encoding has changed: %q", after)
			}
		})
	}
}

func TestAFileThatCannotBeExtendedStaysAsItIs(t *testing.T) {
	for before, want := range map[string]string{
		"known_failures: [{failure: records-lost, owner: bo, expires: 2029-02-01}]": "expired on 2029-02-01",
		"{name: mine}":  "adding entries",
		"replicas: 3\n": "unknown field",
	} {
		o := optionsIn(t)
		write(t, o.File, before)
		_, err := huntWith(huntreport.Failure{Finding: found("records-lost")}).Accept(o, now)
		after, _ := os.ReadFile(o.File)
		if err == nil || !strings.Contains(err.Error(), want) || string(after) != before {
			t.Errorf("%q became %q: %v", before, after, err)
		}
	}
}

// storeLoss stores a run that has lost so many records, and returns its finding.
func storeLoss(t *testing.T, dir string, records int64) huntreport.Finding {
	t.Helper()
	folder, err := results.Create(dir, "kill", &history.Run{})
	if err != nil {
		t.Fatal(err)
	}
	verdict := checkers.Verdict{
		Checker: checkers.AckedRecords, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "lost-tail"}},
		Totals: checkers.Totals{Violations: 1, Lost: checkers.Lost{Records: records}},
	}
	text, err := json.Marshal(checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{verdict}})
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(folder.Path(), results.VerdictFile), string(text))
	finding := found("records-lost")
	finding.Folder = folder.Name()
	return finding
}

func TestTheLimitOfLossesCoversTheWorstKeptRun(t *testing.T) {
	dir, o := t.TempDir(), optionsIn(t)
	h := huntWith(huntreport.Failure{Finding: storeLoss(t, dir, 2)})
	h.dir = dir
	if got := subjects(t, h, o); !slices.Equal(got, []string{`failure: "records-lost", max_lost: 4`}) {
		t.Errorf("added %q", got)
	}
	h.outcomes = []hunt.Outcome{{Findings: []huntreport.Finding{storeLoss(t, dir, 30)}}}
	if got := subjects(t, h, o); !slices.Equal(got, []string{`failure: "records-lost", max_lost: 60`}) {
		t.Errorf("after a greater loss, added %q", got)
	}
}
