package docs

import (
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"unicode"
)

func TestLinksPicturesAndTableOfPages(t *testing.T) {
	problems, err := check(os.DirFS(".."))
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		t.Error(p)
	}
}

const pictures = "docs/pictures"

// check reads the pages of a tree and says what is wrong with them.
func check(tree fs.FS) (problems []string, err error) {
	pages, err := pagesOf(tree)
	if err != nil {
		return nil, err
	}
	used := map[string]bool{} // files that a page links to or shows
	for _, page := range pages {
		text, err := fs.ReadFile(tree, page)
		if err != nil {
			return nil, err
		}
		for _, link := range linksOf(string(text)) {
			file, problem := resolve(tree, page, link)
			used[file] = true
			if problem != "" {
				problems = append(problems, fmt.Sprintf("%s: %s: %s", page, link, problem))
			}
		}
	}
	shown, err := fs.Glob(tree, pictures+"/*")
	if err != nil {
		return nil, err
	}
	for _, picture := range shown {
		if !used[picture] {
			problems = append(problems, picture+": no page shows it")
		}
	}
	listed, err := tableOfPages(tree)
	if err != nil {
		return nil, err
	}
	for _, page := range pages {
		if strings.HasPrefix(page, "docs/") && !slices.Contains(listed, page) {
			problems = append(problems, page+": README.md has no table row for it")
		}
	}
	return problems, nil
}

func pagesOf(tree fs.FS) ([]string, error) {
	pages := []string{"README.md", "CONTRIBUTING.md", "SECURITY.md", "CHANGELOG.md"}
	err := fs.WalkDir(tree, "docs", func(file string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && path.Ext(file) == ".md" {
			pages = append(pages, file)
		}
		return err
	})
	return pages, err
}

// tableOfPages is the files that rows of tables in the README link to.
func tableOfPages(tree fs.FS) (files []string, err error) {
	text, err := fs.ReadFile(tree, "README.md")
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "|") {
			for _, link := range linksOf(line) {
				file, _, _ := strings.Cut(link, "#")
				files = append(files, path.Clean(file))
			}
		}
	}
	return files, nil
}

// resolve finds the file that a page links to, and says what is wrong with the link.
func resolve(tree fs.FS, page, link string) (file, problem string) {
	u, err := url.Parse(link)
	switch {
	case err != nil:
		return "", err.Error()
	case u.IsAbs():
		return "", "" // the network is not asked
	}
	file = page
	if u.Path != "" {
		file = path.Join(path.Dir(page), u.Path)
	}
	if _, err := fs.Stat(tree, file); err != nil {
		return file, "there is no such file"
	}
	if u.Fragment == "" || path.Ext(file) != ".md" {
		return file, ""
	}
	text, err := fs.ReadFile(tree, file)
	if err != nil {
		return file, err.Error()
	}
	if !slices.Contains(anchorsOf(string(text)), u.Fragment) {
		return file, "no heading has this anchor"
	}
	return file, ""
}

var (
	fence    = regexp.MustCompile("^ *(```+|~~~+)")
	codeSpan = regexp.MustCompile("`[^`\n]+`")
	target   = regexp.MustCompile(`\]\(<?([^()\s>]+)|^ {0,3}\[[^\]]+\]: *(\S+)|(?:src|srcset|href)="([^"\s]+)`)
	heading  = regexp.MustCompile(`^ {0,3}#{1,6} +(.+?)(?: +#+)? *$`)
	linkText = regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`)
)

// prose is the lines of a page without fenced code.
func prose(text string) (lines []string) {
	open := ""
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		mark := ""
		if m := fence.FindStringSubmatch(line); m != nil {
			mark = m[1]
		}
		switch {
		case open != "":
			if strings.HasPrefix(mark, open) {
				open = ""
			}
		case mark != "":
			open = mark
		default:
			lines = append(lines, line)
		}
	}
	return lines
}

// linksOf is what a page links to or shows, by Markdown or HTML.
func linksOf(text string) (links []string) {
	for _, line := range prose(text) {
		for _, m := range target.FindAllStringSubmatch(codeSpan.ReplaceAllString(line, ""), -1) {
			links = append(links, m[1]+m[2]+m[3]) // one of them matched
		}
	}
	return links
}

// anchorsOf is the anchors that GitHub gives to the headings of a page.
func anchorsOf(text string) (anchors []string) {
	times := map[string]int{}
	for _, line := range prose(text) {
		m := heading.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		words := linkText.ReplaceAllString(m[1], "$1")
		anchor := strings.Map(func(r rune) rune {
			switch {
			case r == ' ':
				return '-'
			case r == '-' || unicode.In(r, unicode.L, unicode.M, unicode.Nd, unicode.Pc):
				return unicode.ToLower(r)
			}
			return -1
		}, words)
		n := times[anchor]
		times[anchor]++
		if n > 0 {
			anchor = fmt.Sprintf("%s-%d", anchor, n)
		}
		anchors = append(anchors, anchor)
	}
	return anchors
}

func TestWhatIsWrongIsFound(t *testing.T) {
	tree := fstest.MapFS{}
	for file, text := range map[string]string{
		"README.md":               "| [a](docs/a.md) |\n\n[b](docs/b.md) is in no table. `[code](nowhere)` [web](https://example.org/x#y)\n\n```\n[code](nowhere)\n# no heading\n```\n",
		"CONTRIBUTING.md":         "[one](docs/a.md#run.json) [two](docs/a.md#runjson) [three](docs/a.md#soak-check-1) [four](README.md#no-heading)",
		"SECURITY.md":             "[up](../outside.md) <img src=\"docs/pictures/html.png\">",
		"CHANGELOG.md":            "[reference][r]\n\n[r]: docs/gone.md",
		"docs/a.md":               "# run.json\n## `soak check`\n## [soak](b.md) check ##\n![shown](pictures/shown.png) [here](#soak-check)",
		"docs/b.md":               "",
		"docs/pictures/shown.png": "", "docs/pictures/html.png": "", "docs/pictures/unused.png": "",
	} {
		tree[file] = &fstest.MapFile{Data: []byte(text)}
	}
	got, err := check(tree)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		"CONTRIBUTING.md: docs/a.md#run.json: no heading has this anchor",
		"CONTRIBUTING.md: README.md#no-heading: no heading has this anchor",
		"SECURITY.md: ../outside.md: there is no such file",
		"CHANGELOG.md: docs/gone.md: there is no such file",
		"docs/pictures/unused.png: no page shows it",
		"docs/b.md: README.md has no table row for it",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
