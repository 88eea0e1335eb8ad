package shard

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/internal/input/runfiles"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestEachJobBelongsToOneShard(t *testing.T) {
	for of := 1; of <= 7; of++ {
		for jobs := range uint64(20) {
			owners := make([]int, jobs)
			for number := 1; number <= of; number++ {
				p, taken := Part{number, of}, uint64(0)
				for at := p.Next(0); at < jobs; at = p.Next(at + 1) {
					if owners[at], taken = owners[at]+1, taken+1; !p.Takes(at) {
						t.Errorf("%s does not take its job %d", p, at)
					}
				}
				if p.Count(jobs) != taken {
					t.Errorf("%s counts %d of %d jobs, and takes %d", p, p.Count(jobs), jobs, taken)
				}
			}
			for at, n := range owners {
				if n != 1 {
					t.Errorf("job %d of %d is in %d of %d shards", at, jobs, n, of)
				}
			}
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"2/8", " 1 / 1 ", "0/3", "4/3", "1/0", "-1/2", "2", "a/b", "1/2/3", "1/100001"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		p, err := Parse(text)
		if again, _ := Parse(p.String()); err == nil && (again != p || p.Number < 1 || p.Number > p.Of || p.Of > Most) {
			t.Errorf("%q is taken for %+v", text, p)
		}
	})
}

func store(t *testing.T, dir string, m Manifest) {
	t.Helper()
	must(t, os.MkdirAll(dir, 0o755))
	must(t, m.Write(dir, nil))
}

func TestShardsThatLackAreNamed(t *testing.T) {
	t.Chdir(t.TempDir())
	store(t, "all/a/gates/first", Manifest{Kind: Gate, Part: Part{2, 5}})
	store(t, "all/a/gates/again", Manifest{Kind: Gate, Part: Part{2, 5}, Finished: true})
	store(t, "b", Manifest{Kind: Gate, Part: Part{4, 5}})
	must(t, os.Mkdir("empty", 0o755))
	set, err := Find([]string{"b", "empty", "all", "b/"})
	must(t, err)
	if want := "of 5 shards, 1, 3 and 5 are missing; shard 4 of 5 is unfinished"; set.Lacking() != want || len(set.Shards) != 3 || len(set.Empty) != 1 {
		t.Errorf("%q, of %+v", set.Lacking(), set)
	}
}

func TestShardsThatDifferAreRefused(t *testing.T) {
	plan := map[string]string{"the build": "1"}
	for want, other := range map[string]Manifest{
		"differ in the build":    {Kind: Gate, Part: Part{2, 2}, Plan: map[string]string{"the build": "2"}},
		"differ in the settings": {Kind: Gate, Part: Part{2, 2}, Plan: map[string]string{"the build": "1", "the settings": "x"}},
		"number of shards":       {Kind: Gate, Part: Part{2, 3}, Plan: plan},
		"their kind":             {Kind: Simulated, Part: Part{2, 2}, Plan: plan},
		"numbered from 1 to 2":   {Kind: Gate, Part: Part{3, 2}, Plan: plan},
	} {
		dir := t.TempDir()
		store(t, filepath.Join(dir, "a"), Manifest{Kind: Gate, Part: Part{1, 2}, Plan: plan})
		store(t, filepath.Join(dir, "b"), other)
		if _, err := Find([]string{dir}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestARunIsBroughtWithItsMarkAndWithoutLinks(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.MkdirAll("part/run/logs", 0o755))
	must(t, os.Mkdir("merged", 0o755))
	must(t, runfiles.MarkImported("part"))
	for _, name := range []string{"part/run.json", "part/run/run.json", "part/run/logs/n1.log", "run.json"} {
		must(t, os.WriteFile(name, []byte(name), 0o644))
	}
	must(t, os.Symlink("../../run.json", "part/run/link"))
	path, err := Bring("part", "/elsewhere/run", "merged")
	must(t, err)
	log, _ := os.ReadFile("merged/run/logs/n1.log")
	if _, err := os.Lstat("merged/run/link"); err == nil || path != "merged/run" || string(log) != "part/run/logs/n1.log" || !runfiles.Imported(path) {
		t.Errorf("%s has the log %q; its link: %v; imported: %v", path, log, err, runfiles.Imported(path))
	}
	for _, name := range []string{"..", ".", "", "other"} {
		if _, err := Bring("part", name, "merged"); err == nil {
			t.Errorf("%q was brought", name)
		}
	}
}
