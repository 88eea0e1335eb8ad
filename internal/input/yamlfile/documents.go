package yamlfile

import (
	"bytes"
	"regexp"

	"github.com/goccy/go-yaml/ast"
)

var (
	// A marker at the start of a line separates documents wherever it stands, even in a block scalar.
	bareMarker = regexp.MustCompile(`^(---|\.\.\.)([ \t]+(#.*)?)?$`)
	directive  = regexp.MustCompile(`^%YAML[ \t]+1\.\d[ \t]*(#.*)?$`) // by it the library changes what words mean
	lineEnd    = regexp.MustCompile(`\r\n?`)
	noContent  = regexp.MustCompile(`^\s*(#.*)?$`)
)

// withoutEmptyDocuments blanks the markers of empty documents, because the YAML library drops all
// that follows such a document. Line numbers stay the same.
func withoutEmptyDocuments(text []byte) []byte {
	lines := bytes.Split(lineEnd.ReplaceAll(text, []byte("\n")), []byte("\n"))
	empty := true // nothing stands between this line and the next marker
	for i := len(lines) - 1; i >= 0; i-- {
		switch line := lines[i]; {
		case directive.Match(line):
			lines[i] = nil
		case bareMarker.Match(line):
			if empty {
				lines[i] = nil
			}
			empty = true
		case !noContent.Match(line):
			empty = bytes.HasPrefix(line, []byte("--- "))
		}
	}
	return bytes.Join(lines, []byte("\n"))
}

// bodies are those of the documents that are not empty.
func bodies(tree *ast.File) (all []ast.Node) {
	for _, d := range tree.Docs {
		if _, is := d.Body.(*ast.DirectiveNode); !is && !(Node{d.Body}).Null() {
			all = append(all, d.Body)
		}
	}
	return all
}
