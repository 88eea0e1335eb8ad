package promise

import (
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
)

const differencesFile = "testdata/differences.txt"

// differences are the entries of that file, and whether each has applied.
type differences struct {
	mu      sync.Mutex
	applied map[string]bool
}

// readDifferences reads paragraphs of entries, each of which ends with an indented reason.
func readDifferences(t *testing.T) *differences {
	text, err := os.ReadFile(differencesFile)
	must(t, err)
	d := &differences{applied: map[string]bool{}}
	for paragraph := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
		if strings.HasPrefix(paragraph, "#") {
			continue
		}
		entries, _, hasReason := strings.Cut(paragraph, "\n    ")
		if !hasReason {
			t.Errorf("%s gives no reason for:\n%s", differencesFile, entries)
		}
		for entry := range strings.SplitSeq(entries, "\n") {
			d.applied[entry] = false
		}
	}
	return d
}

func (d *differences) has(entry string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, listed := d.applied[entry]
	if listed {
		d.applied[entry] = true
	}
	return listed
}

// expect fails the test unless a difference is listed.
func (d *differences) expect(t *testing.T, difference, detail string) {
	t.Helper()
	if entry := "differs " + difference; !d.has(entry) {
		t.Errorf("restore what the release did, or add this line to %s, with a reason:\n%s\n%s", differencesFile, entry, detail)
	}
}

func (d *differences) stale() (entries []string) {
	for entry, applied := range d.applied {
		if !applied {
			entries = append(entries, entry)
		}
	}
	slices.Sort(entries)
	return entries
}

func TestEachDifferenceHasAReason(t *testing.T) {
	for _, entry := range readDifferences(t).stale() {
		if verb, _, _ := strings.Cut(entry, " "); !slices.Contains([]string{"differs", "skip", "stop"}, verb) {
			t.Errorf("%q is no entry", entry)
		}
	}
}
