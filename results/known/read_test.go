package known

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/checkers"
	"soak/internal/text/hinted"
)

var today = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

// textOf has only known_failures. Each entry is given without its braces, owner and day.
func textOf(entries ...string) []byte {
	text := "known_failures:\n"
	for _, entry := range entries {
		text += "  - {" + entry + ", owner: ana, expires: 2030-12-31}\n"
	}
	return []byte(text)
}

func fileOf(t *testing.T, entries ...string) *File {
	t.Helper()
	f, err := Parse("known.yaml", textOf(entries...), today)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestAFileWithoutEntriesAcceptsNothing(t *testing.T) {
	for _, text := range []string{
		"", "\n", "# all are fixed\n", "\ufeff# fixed\r\n", "---\n", "--- # fixed\n...\n", "known_failures:\n", "known_failures: []", "{}",
		"drivers: [sim]\nscenarios: [kill]\n",
	} {
		if f, err := Parse("known.yaml", []byte(text), today); err != nil || len(f.Entries) != 0 {
			t.Errorf("%q gives %v, %v", text, f, err)
		}
	}
}

func TestAMisspeltListIsRefused(t *testing.T) {
	_, err := Parse("known.yaml", []byte("scenarios: [kill]\nknown_failure: []\n"), today)
	if !strings.Contains(hinted.Hint(err), `did you mean "known_failures"`) {
		t.Error(err)
	}
}

func TestWrongEntriesAreRefused(t *testing.T) {
	for entry, want := range map[string]string{
		"failure: records-lost, facts: {request: Fetch}": "want the rank",
		"failure: records-lost, facts: {rank: terrible}": "want the rank",
		"failure: records-lost, after: powerloss":        `did you mean "power-loss"`,
		"failure: records-lost, after: kill or":          "is no kind of fault",
		"failure: records-lost, harm: data":              "need probe",
		"signature: no-crash":                            "is no signature",
		"known_bug: KAFKA-1":                             "is no known bug",
		"known_bug: all, failure: records-lost":          "does not go with known_bug",
		"known_bug: all, probe: fetch":                   "does not go with known_bug",
		"known_bug: all, after: kill":                    "does not go with known_bug",
		"gap: search, max_lost: 1":                       "does not go with gap",
		"probe: fetch, harm: bad":                        `unknown harm "bad"`,
		"probe: fetch, versions: [-1]":                   "is no version",
		"probe: fetch, max_lost: 1":                      "does not go with probe",
	} {
		if _, err := Parse("known.yaml", textOf(entry), today); err == nil || !strings.Contains(err.Error()+hinted.Hint(err), want) {
			t.Errorf("%s: %v", entry, err)
		}
	}
}

func TestTheReleasedKindsAreKindsOfToday(t *testing.T) {
	for name := range firstReleases() {
		if checker, kind, _ := strings.Cut(name, "/"); !slices.Contains(checkers.KindsOf(checker), kind) {
			t.Errorf("gate files may name %s, which is gone", name)
		}
	}
}
