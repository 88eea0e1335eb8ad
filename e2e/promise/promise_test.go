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
	record  = flag.String("record", "", "the program is this release: write down what it does")
)

// allJSON is the section of a record with the fields that any script has met. Many fields are left
// out while they are empty, so no single script must have them.
const allJSON = "JSON"

func TestScriptsOfTheReleasesWork(t *testing.T) {
	if *program == "" || *record != "" {
		t.Skip("it is for make promise")
	}
	listed := readDifferences(t)
	recorded := map[string]map[string][]byte{} // by version and section
	for _, r := range releases {
		a, err := txtar.ParseFile(recordFile(r.version))
		must(t, err)
		recorded[r.version] = map[string][]byte{}
		for _, f := range a.Files {
			recorded[r.version][f.Name] = f.Data
		}
	}
	scripts := distinct(t, releases, listed)
	trials := runAll(t, scripts, func(t *testing.T, r *trial) {
		for _, line := range slices.Sorted(maps.Keys(r.failed)) {
			listed.expect(t, r.name+": "+line, r.failed[line])
		}
		if _, ok := recorded[r.versions[0]][r.name]; !ok {
			t.Errorf("it was not recorded with %s: see go doc ./e2e/promise", r.versions[0])
		}
		promised := facts{}
		for _, version := range r.versions {
			promised.read(recorded[version][r.name])
		}
		for _, f := range promised.lackedBy(r.seen) {
			listed.expect(t, r.name+": "+f.String(), "")
		}
	})
	if len(trials) < len(scripts) {
		t.Log("not all scripts have run, so fields and stale differences were not looked at")
		return
	}
	promised := facts{}
	for _, sections := range recorded {
		promised.read(sections[allJSON])
	}
	for _, f := range promised.lackedBy(fieldsOf(trials)) {
		listed.expect(t, allJSON+": "+f.String(), "")
	}
	for _, entry := range listed.stale() {
		t.Errorf("remove this from %s, as it no longer applies:\n%s", differencesFile, entry)
	}
}

// A release must pass its own scripts, so no difference is excused here. With -run, the record has
// only the chosen scripts. It needs at least those that no later release covers.
func TestRecord(t *testing.T) {
	if *record == "" {
		t.Skip("it is for -record")
	}
	at := slices.IndexFunc(releases, func(r release) bool { return r.version == *record })
	if at < 0 {
		t.Fatalf("there is no release %s", *record)
	}
	scripts := distinct(t, releases[at:at+1], readDifferences(t))
	trials := runAll(t, scripts, func(t *testing.T, r *trial) {
		for line, said := range r.failed {
			t.Errorf("%s\n%s", line, said)
		}
	})
	if t.Failed() {
		t.Fatal("nothing was recorded")
	}
	a := &txtar.Archive{Comment: []byte("What soak " + *record + " did with its scripts. TestRecord writes this file.\n")}
	slices.SortFunc(trials, func(a, b *trial) int { return strings.Compare(a.name, b.name) })
	for _, r := range trials {
		a.Files = append(a.Files, txtar.File{Name: r.name, Data: r.seen.text()})
	}
	a.Files = append(a.Files, txtar.File{Name: allJSON, Data: fieldsOf(trials).text()})
	must(t, os.WriteFile(recordFile(*record), txtar.Format(a), 0o644))
}

func recordFile(version string) string { return filepath.Join("testdata", version+".txtar") }

// distinct leaves out each script that a later release has too, or has only added to.
func distinct(t *testing.T, of []release, listed *differences) (all []*script) {
	for _, r := range slices.Backward(of) {
		archives := r.scripts(t)
		for _, name := range slices.Sorted(maps.Keys(archives)) {
			if listed.has("skip " + name) {
				continue
			}
			s := newScript(name, archives[name], listed)
			at := slices.IndexFunc(all, func(o *script) bool { return o.covers(s) })
			if at < 0 {
				at, all = len(all), append(all, s)
			}
			all[at].versions = append(all[at].versions, r.version)
		}
	}
	return all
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
			t.Run(strings.ReplaceAll(s.name, "/", "_")+"@"+strings.Join(s.versions, ","), func(t *testing.T) {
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
