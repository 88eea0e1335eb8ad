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

// release is the commit of 0.10.0.
const release = "e60aad27"

// releasedScripts are the release's testscripts, and those that are made from its manual.
func releasedScripts(t *testing.T, listed *differences) (scripts []*script) {
	files := releasedFiles(t, "cmd/soak", "docs")
	all := map[string]*txtar.Archive{"recipes": recipeLines(files)}
	for name, text := range files {
		if script, ok := strings.CutPrefix(name, "cmd/soak/testdata/"); ok && path.Ext(name) == ".txt" {
			all[strings.TrimPrefix(script, "script/")] = txtar.Parse(text)
		}
	}
	for _, page := range []string{"docs/results.md", "docs/gate.md"} {
		all[page] = examples(files[page])
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !listed.has("skip " + name) {
			scripts = append(scripts, newScript(name, all[name], listed))
		}
	}
	return scripts
}

// releasedFiles are the contents of the release's files in some folders, by their paths.
func releasedFiles(t *testing.T, folders ...string) map[string][]byte {
	git := exec.Command("git", append([]string{"archive", release}, folders...)...)
	git.Dir, git.Stderr = filepath.Join("..", ".."), os.Stderr
	packed, err := git.Output()
	if err != nil {
		t.Fatalf("reading %s from git, which needs the whole history: %v", release, err)
	}
	files := map[string][]byte{}
	for archive := tar.NewReader(bytes.NewReader(packed)); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		must(t, err)
		if header.Typeflag == tar.TypeReg {
			files[header.Name], err = io.ReadAll(archive)
			must(t, err)
		}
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
// run for hours on real clusters, so --help ends them.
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
