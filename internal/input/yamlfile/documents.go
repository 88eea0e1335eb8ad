package yamlfile

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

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
		f.syntax(err)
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

// syntax reports why the library refuses a text.
func (f *file) syntax(err error) {
	refusal, hasPlace := errors.AsType[*yaml.LoadError](err)
	if !hasPlace {
		f.fail(1, 1, "", err.Error())
		return
	}
	at, hint, msg := refusal.Mark, "", refusal.Message
	isUnclosed := refusal.Stage == yaml.ScannerStage || strings.Contains(msg, "expected ','")
	switch {
	case strings.HasPrefix(msg, "unknown anchor"):
		hint, msg = quoteTheStar, noAnchor // The library's message quotes what may be a password.
	case strings.HasPrefix(strings.TrimLeft(string(f.line(at.Line)), " "), "\t"):
		hint = "the line is indented with a tab, and YAML takes spaces alone"
	case isUnclosed && refusal.ContextMark.Line > 0:
		at = refusal.ContextMark // A key, quote or bracket begins here, and never ends.
	case misplaced.MatchString(string(f.line(at.Line - 1))):
		at.Line-- // A key without its space shows only in the next line.
	}
	f.fail(max(1, at.Line), max(1, at.Column), hint, msg)
}
