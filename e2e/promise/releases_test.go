package promise

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
)

type release struct{ version, commit string }

var releases = []release{
	{"0.1.0", "54da534"}, {"0.2.0", "acf2643"}, {"0.3.0", "de97e712"}, {"0.4.0", "2cf6c3bc"}, {"0.5.0", "31c87e2d"},
	{"0.6.0", "52d969de"}, {"0.7.0", "ad7f0c06"}, {"0.8.0", "34ae5f11"}, {"0.9.0", "e301aafb"},
}

// scripts are the release's testscripts by name, with those that are made from its manual.
func (r release) scripts(t *testing.T) map[string]*txtar.Archive {
	files := r.files(t, "cmd/soak", "docs")
	all := map[string]*txtar.Archive{"recipes": recipeLines(files)}
	for name, text := range files {
		if script, ok := strings.CutPrefix(name, "cmd/soak/testdata/"); ok && path.Ext(name) == ".txt" {
			all[strings.TrimPrefix(script, "script/")] = txtar.Parse(text)
		}
	}
	// Without that test, the examples were pasted from runs on real clusters.
	if files["cmd/soak/examples_test.go"] != nil {
		for _, page := range []string{"docs/results.md", "docs/campaigns.md", "docs/gate.md"} {
			all[page] = examples(files[page])
		}
	}
	added, err := filepath.Glob(filepath.Join("testdata", r.version, "*.txt"))
	must(t, err)
	for _, name := range added {
		all["added/"+filepath.Base(name)], err = txtar.ParseFile(name)
		must(t, err)
	}
	return all
}

func (r release) files(t *testing.T, folders ...string) map[string][]byte {
	git := exec.Command("git", append([]string{"archive", r.commit}, folders...)...)
	git.Dir, git.Stderr = filepath.Join("..", ".."), os.Stderr
	packed, err := git.Output()
	if err != nil {
		t.Fatalf("reading %s from git, which needs the whole history: %v", r.version, err)
	}
	files := map[string][]byte{}
	for archive := tar.NewReader(bytes.NewReader(packed)); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		must(t, err)
		files[header.Name], err = io.ReadAll(archive)
		must(t, err)
	}
}

var (
	exampleCommand = regexp.MustCompile(`(?m)^\$ (soak [^|\n]*)`)
	exampleFile    = regexp.MustCompile("(?s)```yaml\n# ([\\w-]+\\.yaml)\n(.*?)```")
	recipePage     = regexp.MustCompile(`^docs/(recipes|nightly)`)
	recipeCommand  = regexp.MustCompile("(?m)(?:bin/|^ *|exec |run: )(soak [a-z]+ [^#&|`\n]*)")
)

// examples makes a script of a page's commands. The page does not give their exit codes.
func examples(page []byte) *txtar.Archive {
	a := &txtar.Archive{}
	for _, m := range exampleCommand.FindAllSubmatch(page, -1) {
		a.Comment = append(a.Comment, "example "+string(m[1])+"\n"...)
	}
	for _, m := range exampleFile.FindAllSubmatch(page, -1) {
		a.Files = append(a.Files, txtar.File{Name: string(m[1]), Data: m[2]})
	}
	return a
}

// recipeLines makes a script in which each command of the recipes must be understood. They would
// run for hours on real clusters, so --help ends them. The added script recipes.txt runs them on
// the simulator.
func recipeLines(files map[string][]byte) *txtar.Archive {
	a := &txtar.Archive{}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !recipePage.MatchString(name) {
			continue
		}
		for _, m := range recipeCommand.FindAllSubmatch(files[name], -1) {
			line := strings.NewReplacer("SEED", "1", "$", "").Replace(strings.TrimSpace(string(m[1])))
			a.Comment = append(a.Comment, "exec "+line+" --help\n"...)
		}
	}
	return a
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
