package arch

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

// styleSince is the last commit whose comments are exempt, wherever they have moved since.
const styleSince = "acf2643"

const commentColumns = 100

// retired are words that have no other meaning here, each with the term to use.
var retired = []struct {
	word *regexp.Regexp
	use  string
}{
	{regexp.MustCompile(`(?i)\b(runs?|ran) already\b|\b(borrowed|lent|guest) (cluster|run|broker)`), "attached"},
	{regexp.MustCompile(`(?i)\bplanted\b|\bmade up\b`), "injected"},
	{regexp.MustCompile(`(?i)\bsound (broker|run)`), "unmodified"},
	{regexp.MustCompile(`\bmend(s|ed|ing)?\b`), "heal, or fix"},
	{regexp.MustCompile(`(?i)\b(cluster|ISR) is whole\b`), "healthy, or fully in sync"},
	{regexp.MustCompile(`(?i)\bfaults? (is |are |was |were )?(proven|bit|bites)\b`), "confirmed"},
	{regexp.MustCompile(`(?i)\bnode's life\b`), "boot"},
	{regexp.MustCompile(`(?i)\bin place of\b`), "instead of"},
	{regexp.MustCompile(`(?i)\bbe it that\b`), "even if"},
}

// styleProblem says what is wrong with a line's comment; "" if nothing. A comment behind code may
// be wider, as gofmt aligns it with its neighbours.
func styleProblem(line, comment string) string {
	if strings.TrimSpace(line) == comment && utf8.RuneCountInString(line) > commentColumns && !strings.HasPrefix(comment, "//go:") {
		return "the comment is wider than 100 columns"
	}
	for _, r := range retired {
		if word := r.word.FindString(comment); word != "" {
			return `"` + word + `" is retired; write: ` + r.use
		}
	}
	return ""
}

func TestNewCommentsKeepTheStyle(t *testing.T) {
	root := filepath.Join("..", "..")
	old, err := exec.CommandContext(t.Context(), "git", "-C", root, "grep", "-h", "-o", "//.*", styleSince, "--", "*.go").Output()
	if err != nil {
		t.Skipf("this needs git, and a clone that has commit %s: %v", styleSince, err)
	}
	exempt := map[string]bool{}
	for line := range strings.Lines(string(old)) {
		exempt[strings.TrimSpace(line)] = true
	}
	err = filepath.WalkDir(root, func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && file != root && (d.Name() == "testdata" || strings.HasPrefix(d.Name(), ".")) {
			return filepath.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(file, ".go") {
			return nil
		}
		src, err := os.ReadFile(file)
		lines := strings.Split(string(src), "\n")
		for number, comment := range comments(src) {
			if exempt[comment] {
				continue
			}
			if problem := styleProblem(lines[number-1], comment); problem != "" {
				t.Errorf("%s:%d: %s", file, number, problem)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// comments are those of a Go file, by the number of their line.
func comments(src []byte) map[int]string {
	var s scanner.Scanner
	file := token.NewFileSet().AddFile("", -1, len(src))
	s.Init(file, src, nil, scanner.ScanComments)
	found := map[int]string{}
	for pos, kind, text := s.Scan(); kind != token.EOF; pos, kind, text = s.Scan() {
		if kind == token.COMMENT {
			found[file.Line(pos)] = text
		}
	}
	return found
}

func TestStyleProblems(t *testing.T) {
	wide := "//" + strings.Repeat(" word", 20)
	for src, bad := range map[string]bool{
		wide: true, wide[:commentColumns]: false, "x := 1 " + wide: false,
		"x := 1 // a planted bug": true, `x := "// a planted bug"`: false, "// an injected bug": false,
	} {
		if problem := styleProblem(src, comments([]byte(src))[1]); (problem != "") != bad {
			t.Errorf("%s: %q", src, problem)
		}
	}
}
