package yamlfile

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"sort"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"soak/internal/input/userfile"
)

// These limits bound the memory and the time that a small file can take. The manual lists them.
const (
	mostSigns   = 500_000 // each may become a node of some hundred bytes
	mostDepth   = 100
	mostFields  = 10_000   // of a mapping; also the documents of a file
	mostAliased = 16 << 20 // bytes that aliases stand for: lists of them multiply
)

// separator matches two lines that the library refuses: a version, and the end of a document that
// no "---" follows. As empty documents do not count, "---" can replace both.
var separator = regexp.MustCompile(`(?m)^(%YAML[ \t]+1\.\d|\.\.\.)([ \t]+(#.*)?)?$`)

// documents returns the resolved documents of a file, without those that are empty.
func (f *file) documents(src []byte) ([]Node, error) {
	text, err := userfile.Text(src)
	text = separator.ReplaceAllString(userfile.UnixLines(text), "---")
	if signs(text) > mostSigns {
		f.fail(1, 1, "", fmt.Sprintf("it has more than %d lines, commas, colons and brackets", mostSigns))
		return nil, f.err
	}
	for line := range strings.Lines(text) {
		f.lines = append(f.lines, []rune(line))
	}
	if err != nil {
		line := max(1, 1+slices.IndexFunc(f.lines, func(l []rune) bool { return slices.Contains(l, utf8.RuneError) }))
		f.fail(line, max(1, 1+slices.Index(f.line(line), utf8.RuneError)), "save the file as UTF-8", err.Error())
		return nil, f.err
	}
	roots, err := parse(text)
	if err != nil {
		f.syntax(text)
		return nil, f.err
	}
	if len(roots) > mostFields {
		f.fail(1, 1, "", fmt.Sprintf("it has more than %d documents", mostFields))
	}
	var all []Node
	for _, root := range roots {
		r := resolver{file: f, sizes: map[*yaml.Node]int{}}
		all = append(all, Node{r.resolve(root, 0)})
	}
	if f.err != nil { // the nodes may still hold circles of aliases
		return nil, f.err
	}
	return slices.DeleteFunc(all, Node.Null), nil
}

// signs estimates the nodes of a text, before they take memory.
func signs(text string) (n int) {
	for _, sign := range []string{"\n", ",", ":", "[", "]", "{", "}", "- ", "? "} {
		n += strings.Count(text, sign)
	}
	return n
}

// parse returns the root of each document.
func parse(text string) (roots []*yaml.Node, err error) {
	decoder := yaml.NewDecoder(strings.NewReader(text))
	for {
		var document yaml.Node
		err := decoder.Decode(&document)
		if errors.Is(err, io.EOF) {
			return roots, nil
		}
		if err != nil {
			return nil, err
		}
		roots = append(roots, document.Content...)
	}
}

var (
	errorPrefix   = regexp.MustCompile(`^yaml: (line \d+: )?`)
	unknownAnchor = regexp.MustCompile(`^unknown anchor '(.*)'`)
)

// syntax reports why the library refuses a text. The library names the line where the enclosing
// mapping begins, or no line. So this searches the first line with which the same error appears.
func (f *file) syntax(text string) {
	lines := strings.SplitAfter(text, "\n")
	errorUpTo := func(last int) string {
		// Without the empty line, the words would differ for a mapping that begins in the first.
		_, err := parse("\n" + strings.Join(lines[:last], ""))
		return fmt.Sprint(err)
	}
	whole := errorUpTo(len(lines))
	line := sort.Search(len(lines), func(last int) bool { return errorUpTo(last) == whole })
	col, hint, msg := 1, "", errorPrefix.ReplaceAllString(whole, "")
	content := string(f.line(line))
	if m := unknownAnchor.FindStringSubmatch(msg); m != nil { // the name may be a password
		before, _, _ := strings.Cut(content, "*"+m[1])
		col, hint, msg = utf8.RuneCountInString(before)+1, quoteTheStar, noAnchor
	}
	if strings.HasPrefix(strings.TrimLeft(content, " "), "\t") {
		hint = "the line is indented with a tab, and YAML takes spaces alone"
	}
	if misplaced.MatchString(string(f.line(line - 1))) { // a key without its space shows at the next
		line--
	}
	f.fail(line, col, hint, msg)
}
