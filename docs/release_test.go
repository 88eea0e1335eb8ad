package docs

import (
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"soak/internal/testkit/longtest"
)

// Whoever has only a release archive must be able to follow a hint or a link of the README.
func TestArchivesHoldThePagesThatAreCited(t *testing.T) {
	longtest.Medium(t)
	held := archivedFiles(t)
	cited := citedPages(t)
	if len(cited) < 5 {
		t.Fatalf("only %v are cited: the test looks for something else", cited)
	}
	readme, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, link := range linksOf(string(readme)) {
		if file, _, _ := strings.Cut(link, "#"); file != "" && !strings.Contains(file, "://") {
			cited[file] = "README.md"
		}
	}
	cited["examples/app/python/faulty.py"] = "docs/your-app.md"
	for page, by := range cited {
		if !slices.Contains(held, page) {
			t.Errorf("%s names %s, which a release archive does not hold", by, page)
		}
	}
}

// citedPages finds the pages that code and embedded files name, each with one file that does.
func citedPages(t *testing.T) map[string]string {
	page := regexp.MustCompile(`\b(docs/[a-z-]+|CHANGELOG)\.md`)
	cited, tree := map[string]string{}, os.DirFS("..")
	err := fs.WalkDir(tree, ".", func(file string, d fs.DirEntry, err error) error {
		switch ext := path.Ext(file); {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == ".git" || d.Name() == "testdata"):
			return fs.SkipDir
		case d.IsDir(), ext != ".go" && ext != ".yaml", strings.HasSuffix(file, "_test.go"):
			return nil
		}
		text, err := fs.ReadFile(tree, file)
		for _, name := range page.FindAll(text, -1) {
			cited[string(name)] = file
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return cited
}

// emptyGo stands in for the compiler, which would take minutes: it builds empty programs.
const emptyGo = `#!/bin/sh
case $1 in
env) pwd ;;
build) while [ "$1" != -o ]; do shift; done; : >"$2" ;;
esac
`

// archivedFiles runs the release script on links to the checkout, and lists one of its archives.
func archivedFiles(t *testing.T) (files []string) {
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	script, err := os.ReadFile("../tools/release.sh")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("sh", "-ec", `
		mkdir tools && cat >tools/release.sh
		printf %s "$2" >tools/go && chmod +x tools/go
		ln -s "$1"/*.md "$1"/LICENSE "$1"/docs "$1"/examples "$1"/internal .
		PATH=$PWD/tools:$PATH sh tools/release.sh >/dev/null
		tar -tzf dist/*-linux-amd64.tar.gz`, "sh", root, emptyGo)
	cmd.Dir, cmd.Stdin = t.TempDir(), strings.NewReader(string(script))
	listed, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, listed)
	}
	for line := range strings.FieldsSeq(string(listed)) {
		_, file, _ := strings.Cut(line, "/")
		files = append(files, file)
	}
	return files
}
