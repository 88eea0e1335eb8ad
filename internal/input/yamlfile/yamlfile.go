// Package yamlfile reads and writes the YAML files that people edit: scenarios and gates. It knows
// files with a byte order mark, in UTF-16, with Windows line ends, with anchors and merge keys.
// What a file may say is the caller's: see Object.
//
// The YAML library parses the text. Its decoder is not used: it knows no bounds, and takes 010 for
// 8 and 1.7 for 1.
package yamlfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
)

// Error is what is wrong with a file, and where. Line and Col count from 1; Line is 0 where no line
// is at fault, and File is "" where it is no file's.
type Error struct {
	File      string
	Line, Col int
	Msg       string
	Hint      string
}

func (e *Error) Error() string {
	switch {
	case e.File == "":
		return e.Msg
	case e.Line == 0:
		return e.File + ": " + e.Msg
	}
	return fmt.Sprintf("%s:%d:%d: %s", e.File, e.Line, e.Col, e.Msg)
}

// Advice returns the hint.
func (e *Error) Advice() string { return e.Hint }

// file is what is being read. It keeps the first error: whoever reads goes on after it, with fields
// as if the file lacked them.
type file struct {
	name string
	text []byte // decoded
	err  error

	aliased int // see charge
	options []parser.Option
}

func (f *file) fail(line, col int, hint, msg string) {
	if f.err != nil {
		return
	}
	f.err = &Error{File: f.name, Line: line, Col: col, Msg: msg, Hint: hint}
	if cause := f.invisibleIn(line, line); cause != nil {
		cause.Msg += ": " + msg
		f.err = cause
	}
}

// parse gives the one document of a file, without anchors, aliases and merge keys: each stands for
// what it names.
func (f *file) parse(src []byte) ast.Node {
	all := f.documents(src)
	if len(all) != 1 {
		f.fail(1, 1, "", "want exactly one YAML document")
		return nil
	}
	r := resolver{file: f, anchors: map[string]ast.Node{}}
	root := r.node(all[0])
	if m, ok := root.(*ast.MappingNode); ok { // as in Compose, x-NAME is a place for anchors
		m.Values = slices.DeleteFunc(m.Values, func(field *ast.MappingValueNode) bool { return strings.HasPrefix(field.Key.GetToken().Value, "x-") })
	}
	return root
}

// syntax takes the place out of the YAML library's error. The library's own text has several lines.
func (f *file) syntax(src []byte, err error) {
	line, col, msg, hint := 1, 1, strings.SplitN(err.Error(), "\n", 2)[0], ""
	if y, ok := errors.AsType[yaml.Error](err); ok {
		msg, _, _ = strings.Cut(y.GetMessage(), `: "`) // the quoted text may be part of a password
		if t := y.GetToken(); t != nil && t.Position != nil {
			line, col = t.Position.Line, t.Position.Column
		}
	}
	if lines := strings.Split(string(src), "\n"); line <= len(lines) {
		text := lines[line-1]
		if strings.Contains(text[:len(text)-len(strings.TrimLeft(text, " \t"))], "\t") {
			hint = "the line is indented with a tab, and YAML takes spaces alone"
		}
	}
	// The library may notice a key without its space only at the next one.
	if cause := f.invisibleIn(line-1, line+1); cause != nil {
		line = cause.Line
	}
	f.fail(line, col, hint, msg)
}
