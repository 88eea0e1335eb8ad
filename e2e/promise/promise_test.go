package promise

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
)

var (
	program = flag.String("soak", "", "the program to test, by its absolute path")
	record  = flag.Bool("record", false, "the program is the release: write down what it does")
)

const recordFile = "testdata/release.txtar"

// allJSON is the section of a record with the fields that any script has met. Many fields are left
// out while they are empty, so no single script must have them.
const allJSON = "JSON"

func TestTheScriptsOfTheReleaseWork(t *testing.T) {
	if *program == "" || *record {
		t.Skip("it is for make promise")
	}
	listed := readDifferences(t)
	a, err := txtar.ParseFile(recordFile)
	must(t, err)
	promised := map[string]facts{} // by script
	for _, f := range a.Files {
		promised[f.Name] = facts{}
		promised[f.Name].read(f.Data)
	}
	scripts := releasedScripts(t, listed)
	trials := runAll(t, scripts, func(t *testing.T, r *trial) {
		for _, line := range slices.Sorted(maps.Keys(r.failed)) {
			listed.expect(t, r.name+": "+line, r.failed[line])
		}
		if promised[r.name] == nil {
			t.Error("it was not recorded: see go doc ./e2e/promise")
		}
		for _, f := range promised[r.name].lackedBy(r.seen) {
			listed.expect(t, r.name+": "+f.String(), "")
		}
	})
	if len(trials) < len(scripts) {
		t.Log("not all scripts have run, so fields and stale differences were not looked at")
		return
	}
	for _, f := range promised[allJSON].lackedBy(fieldsOf(trials)) {
		listed.expect(t, allJSON+": "+f.String(), "")
	}
	for _, entry := range listed.stale() {
		t.Errorf("remove this from %s, as it no longer applies:\n%s", differencesFile, entry)
	}
}

// A release must pass its own scripts, so no difference is excused here.
func TestRecord(t *testing.T) {
	if !*record {
		t.Skip("it is for -record")
	}
	scripts := releasedScripts(t, readDifferences(t))
	trials := runAll(t, scripts, func(t *testing.T, r *trial) {
		for line, said := range r.failed {
			t.Errorf("%s\n%s", line, said)
		}
	})
	if t.Failed() {
		t.Fatal("nothing was recorded")
	}
	a := &txtar.Archive{Comment: []byte("What the release did with its scripts. TestRecord writes this file.\n")}
	slices.SortFunc(trials, func(a, b *trial) int { return strings.Compare(a.name, b.name) })
	for _, r := range trials {
		a.Files = append(a.Files, txtar.File{Name: r.name, Data: r.seen.text()})
	}
	a.Files = append(a.Files, txtar.File{Name: allJSON, Data: fieldsOf(trials).text()})
	must(t, os.WriteFile(recordFile, txtar.Format(a), 0o644))
}

func runAll(t *testing.T, scripts []*script, judge func(*testing.T, *trial)) (trials []*trial) {
	bin := t.TempDir()
	if _, err := os.Stat(*program); err != nil || !filepath.IsAbs(*program) {
		t.Fatalf("-soak %q: want the absolute path of a program", *program)
	}
	must(t, os.Symlink(*program, filepath.Join(bin, "soak")))
	must(t, os.WriteFile(filepath.Join(bin, "soakcode"), []byte(soakcode), 0o755))
	var mu sync.Mutex
	t.Run("all", func(t *testing.T) { // it waits for its parallel tests
		for _, s := range scripts {
			t.Run(strings.ReplaceAll(s.name, "/", "_"), func(t *testing.T) {
				t.Parallel()
				r := s.run(t, bin)
				judge(t, r)
				mu.Lock()
				defer mu.Unlock()
				trials = append(trials, r)
			})
		}
	})
	return trials
}

func fieldsOf(trials []*trial) facts {
	fields := facts{}
	for _, r := range trials {
		maps.Copy(fields, r.fields)
	}
	return fields
}
