package accept

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"soak/checkers"
	"soak/history/failure"
	"soak/internal/input/userfile"
	"soak/results/huntreport"
	"soak/results/known"
	"soak/workloads/app"
)

var now = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

func found(id string) failure.Finding {
	return failure.Finding{Name: failure.Name{ID: id}, Rank: failure.Hang}
}

// resultWith has one defect.
func resultWith(findings ...failure.Finding) *Result {
	return &Result{Path: "hunt-test", defects: []defect{{findings: findings}}}
}

// huntWith opens a folder that has only a hunt.json with these rows.
func huntWith(t *testing.T, rows string) *Result {
	t.Helper()
	dir := t.TempDir()
	write(t, filepath.Join(dir, huntreport.File), `{"type": "hunt", "failures": [`+rows+`]}`)
	r, err := Open("", dir)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func optionsIn(t *testing.T) Options {
	return Options{File: filepath.Join(t.TempDir(), "known.yaml"), Owner: "ana", Until: now.AddDate(1, 0, 0)}
}

func subjects(t *testing.T, h *Result, o Options) (all []string) {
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
	h := huntWith(t, `
		{"id": "probe:fetch", "status": "new", "rank": "hang",
			"also": [{"id": "panic:also", "status": "new", "rank": "hang"}, {"id": "panic:gone", "status": "gone"}],
			"may_follow": [{"id": "group-stuck", "status": "new", "rank": "hang"}]},
		{"id": "panic:undecided", "status": "undecided"},
		{"id": "panic:bug", "status": "new", "known_bug": "KAFKA-19690"},
		{"id": "panic:other", "status": "new", "known_bug": "KAFKA-17754"}`)
	const ofProbe, ofAlso = `probe: fetch, harm: hang`, `failure: "panic:also", max_lost: 0, rank: hang`
	const ofBug = `known_bug: "KAFKA-19690", max_lost: 0, rank: unknown`
	for name, want := range map[string][]string{
		"":            {ofProbe, ofAlso, `failure: group-stuck, max_lost: 0, rank: hang`, ofBug, `known_bug: "KAFKA-17754", max_lost: 0, rank: unknown`},
		"panic:also":  {ofProbe, ofAlso},
		"KAFKA-19690": {ofBug},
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

func TestAHuntWithoutItsJournalGivesTheVersionsOfACheck(t *testing.T) {
	h, o := huntWith(t, `{"id": "probe:fetch", "status": "new", "rank": "hang", "versions": [4, 5]}`), optionsIn(t)
	write(t, o.File, "known_failures: [{probe: fetch, versions: [0], owner: bo, expires: 2030-02-01}]")
	if got := subjects(t, h, o); !slices.Equal(got, []string{`probe: fetch, versions: [4, 5], harm: hang`}) {
		t.Errorf("added %q", got)
	}
}

func TestAnOlderHuntHasTheVersionsOfACheckInItsJournal(t *testing.T) {
	h := huntWith(t, `{"id": "probe:fetch", "status": "new", "rank": "hang"}`)
	if len(h.Notes) != 1 {
		t.Errorf("without a journal, the notes are %q", h.Notes)
	}
	const line = `{"run": {"outcome": {"findings": [{"id": "probe:fetch"}], "wrong": [{"Name": "fetch", "Versions": [12], "Harm": "hang"}]}}}`
	write(t, filepath.Join(h.Path, campaignFile), "{}\n"+line+"\n")
	h, err := Open("", h.Path)
	if err != nil {
		t.Fatal(err)
	}
	if got := subjects(t, h, optionsIn(t)); !slices.Equal(got, []string{`probe: fetch, versions: [12], harm: hang`}) || h.Notes != nil {
		t.Errorf("added %q, with the notes %q", got, h.Notes)
	}
}

func TestTheGapsOfAHuntGetEntries(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, huntreport.File), `{"verdict": "inconclusive", "parts": [{"gaps": [{"name": "search"}]}, {"gaps": [{"name": "search"}]}]}`)
	h, err := Open("", dir)
	if err != nil {
		t.Fatal(err)
	}
	if got := subjects(t, h, optionsIn(t)); !slices.Equal(got, []string{"gap: search"}) {
		t.Errorf("added %q", got)
	}
}

func TestTheWrittenFactsAcceptNoExceptionAtAnotherPlace(t *testing.T) {
	response, exception, check := found("wrong-response:x"), found("panic:x"), found("probe:fetch")
	response.Facts = failure.Facts{Request: "Fetch", Got: "UNKNOWN_SERVER_ERROR"}
	exception.Facts.Place, check.Facts = "Log.read", response.Facts
	o := optionsIn(t)
	subjects(t, resultWith(response, exception), o)
	file, err := known.Load(o.File, now)
	if err != nil {
		t.Fatal(err)
	}
	for place, want := range map[string]bool{"": true, "Log.read": true, "Log.roll": false} {
		check.Facts.Place = place
		if owner := file.AcceptAlike(&check, "", now).By; (owner != "") != want {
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
	finding.Checker, finding.Aliases = checkers.Sequences, []string{hostile}
	finding.Facts = failure.Facts{Title: "title", Place: hostile}
	for name, before := range map[string]string{
		"empty":             "",
		"only a comment":    "# mine",
		"no list":           "drivers: [sim]\nscenarios:\n- quick\n",
		"no item":           "known_failures:\nname: mine\n",
		"an empty list":     "known_failures: [] # mine\n",
		"null":              "known_failures: null\n",
		"a tilde":           "known_failures: ~ # mine\n",
		"old line ends":     "# mine\rknown_failures:\r  - " + old + "\r",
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
			subjects(t, resultWith(finding), o)
			file, err := known.Load(o.File, now)
			if err != nil {
				t.Fatal(err)
			}
			if k := file.Entries[0]; k.Failure != finding.ID || k.Owner != hostile || k.Why != "title; "+hostile {
				t.Errorf("the entry is read as %q", k.Words())
			}
			after, _ := os.ReadFile(o.File)
			oldText, _ := userfile.Text([]byte(before))
			newText, _ := userfile.Text(after)
			for word := range strings.FieldsSeq(strings.NewReplacer("[", " ", "]", " ", "null", "", "~", "").Replace(oldText)) {
				if !strings.Contains(newText, word) {
					t.Errorf("%q is gone from:\n%s", word, newText)
				}
			}
			isMixed := strings.Contains(oldText, "\r\n") && strings.Count(newText, "\n") != strings.Count(newText, "\r\n")
			if isMixed || string(after) != newText {
				t.Errorf("want UTF-8 with the same line ends: %q", after)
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
		_, err := resultWith(found("records-lost")).Accept(o, now)
		after, _ := os.ReadFile(o.File)
		if err == nil || !strings.Contains(err.Error(), want) || string(after) != before {
			t.Errorf("%q became %q: %v", before, after, err)
		}
	}
}

func TestTheLimitOfLossesCoversTheWorstRun(t *testing.T) {
	lossOf := func(records int64) failure.Finding {
		name := failure.Name{ID: "records-lost", Cause: "kill"}
		return failure.Finding{Name: name, Rank: failure.Loss, Damage: failure.Damage{Violations: 1, Losses: records}}
	}
	o := optionsIn(t)
	if got := subjects(t, resultWith(lossOf(1), lossOf(2)), o); !slices.Equal(got, []string{`failure: records-lost, after: kill, max_lost: 4, max_violations: 10, rank: loss`}) {
		t.Errorf("added %q", got)
	}
	if got := subjects(t, resultWith(lossOf(2), lossOf(30)), o); !slices.Equal(got, []string{`failure: records-lost, after: kill, max_lost: 60, max_violations: 10, rank: loss`}) {
		t.Errorf("after a greater loss, added %q", got)
	}
}

func TestALossAfterEachFaultOfAnApplicationCanBeAccepted(t *testing.T) {
	for _, fault := range app.Faults() {
		if !slices.Contains(known.AppFaults, fault.Name) {
			t.Errorf("add %s to known.AppFaults", fault.Name)
		}
	}
}

func TestEachKnownBugGetsAnEntryWithItsBounds(t *testing.T) {
	hang, loss := found("panic:bug"), found("records-lost")
	hang.KnownBug, loss.KnownBug = "KAFKA-19690", "KAFKA-17754"
	loss.Rank, loss.Damage = failure.Loss, failure.Damage{Violations: 1, Losses: 3}
	const ofHang = `known_bug: "KAFKA-19690", max_lost: 0, rank: hang`
	got := subjects(t, resultWith(hang, loss), optionsIn(t))
	if !slices.Equal(got, []string{ofHang, `known_bug: "KAFKA-17754", max_lost: 6, max_violations: 10, rank: loss`}) {
		t.Errorf("with a loss, it adds %q", got)
	}
	if got := subjects(t, resultWith(hang), optionsIn(t)); !slices.Equal(got, []string{ofHang}) {
		t.Errorf("without a loss, it adds %q", got)
	}
}

func TestACampaignsUnsafeSettingIsAcceptedWithoutARunFolder(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, campaignFile), `{"format":1}
{"run":{"seed":1,"outcome":"holds","unsafe":[{"setting":"min.insync.replicas=1"}]}}
`)
	r, err := Open("", dir)
	if err != nil {
		t.Fatal(err)
	}
	got := subjects(t, r, optionsIn(t))
	if !slices.Equal(got, []string{`failure: "unsafe-setting:min.insync.replicas=1"`}) {
		t.Errorf("it adds %q", got)
	}
}
