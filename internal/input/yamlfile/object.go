package yamlfile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"soak/internal/text/nearest"
)

// Object is a mapping (name: value). A function names its fields one after the other, each with its
// bounds and with the value that it has where a file lacks it. Read calls the function to take the
// fields from a file, Write to put them into one: so each name stands in one place, and what is
// written can be read again.
type Object struct {
	What  string // in errors: "fault 2"
	Flow  bool   // it is written in one line, within braces
	Whole bool   // fields are written even where they are zero, and would be zero without the file

	file   *file // that it is read from; nil: it is being written
	node   ast.Node
	alone  bool // the node is no mapping, but the value of the first field
	fields []*ast.MappingValueNode
	within string   // goes before the names of objects in this one
	known  []string // the fields so far
	lines  []string // that are written so far

	describing bool // see Describe; apart from that it is being written
	described  []Field
}

// Read reads the text of a file. The root is called what in errors, each of which is an *Error.
func Read(name, what string, src []byte, fields func(*Object)) error {
	f := &file{name: name}
	if body := f.parse(src); f.err == nil {
		f.object(body, &Object{What: what}, fields)
	}
	return f.err
}

// Words reads an object whose fields are given one by one, as flags are.
func Words(what string, words map[string]string, fields func(*Object)) error {
	m := &ast.MappingNode{}
	for _, name := range slices.Sorted(maps.Keys(words)) {
		key, value := ast.String(&token.Token{Value: name}), ast.String(&token.Token{Value: words[name]})
		m.Values = append(m.Values, &ast.MappingValueNode{Key: key, Value: value})
	}
	f := &file{}
	f.object(m, &Object{What: what}, fields)
	return f.err
}

// Write gives the text of a file.
func Write(fields func(*Object)) []byte {
	o := &Object{}
	fields(o)
	return []byte(strings.Join(o.lines, "\n") + "\n")
}

// Reading reports whether the object comes from a file: only then has it anything to check.
func (o *Object) Reading() bool { return o.file != nil }

// object reads n. What is wrong with its form or with a name comes before other errors in it, which
// may follow from that.
func (f *file) object(n ast.Node, o *Object, fields func(*Object)) {
	before := f.err
	o.file, o.node = f, n
	m, ok := n.(*ast.MappingNode)
	if ok {
		o.fields = m.Values
	}
	fields(o)
	inner := f.err
	f.err = before
	if !ok && !o.alone {
		f.failAt(n, "fields: "+strings.Join(o.known, ", "), o.What+": want fields (name: value)")
	}
	for _, field := range o.fields {
		name, plain := nameOf(field)
		if !plain {
			f.failAt(field.Key, "", o.What+": a field's name must be a plain word")
		} else if !slices.Contains(o.known, name) {
			f.failAt(field.Key, oneOf("fields", name, o.known), fmt.Sprintf("%s: unknown field %q", o.What, name))
		}
	}
	f.err = cmp.Or(f.err, inner)
}

// nameOf is a field's name: a word, or a whole number as it is written.
func nameOf(field *ast.MappingValueNode) (name string, plain bool) {
	switch key := field.Key.(type) {
	case *ast.StringNode:
		return key.Value, true
	case *ast.IntegerNode:
		return key.GetToken().Value, true
	}
	return "", false
}

// oneOf is a hint for an unknown word.
func oneOf(what, word string, known []string) string {
	if near := nearest.Word(word, known); near != "" {
		return fmt.Sprintf("did you mean %q?", near)
	}
	return what + ": " + strings.Join(known, ", ")
}

func (f *file) failAt(n ast.Node, hint, msg string) {
	line, col := place(n)
	f.fail(line, col, hint, msg)
}

func place(n ast.Node) (line, col int) {
	// A mapping's own token is its first colon; its first key is where a person looks.
	if m, ok := n.(*ast.MappingNode); ok && !m.IsFlowStyle && len(m.Values) > 0 {
		n = m.Values[0].Key
	}
	if t := n.GetToken(); t != nil && t.Position != nil {
		return t.Position.Line, t.Position.Column
	}
	return 0, 0 // nobody wrote it into a file
}

// Fail says what is wrong with a field; with the object, where it lacks the field.
func (o *Object) Fail(name, hint, format string, args ...any) {
	if o.Reading() {
		o.file.failAt(o.at(name), hint, o.What+": "+fmt.Sprintf(format, args...))
	}
}

// Line is where the field begins; where the object does, if it lacks the field.
func (o *Object) Line(name string) int {
	line, _ := place(o.at(name))
	return line
}

// Mark is an error without words at the name of a field, for what turns out after the reading.
func (o *Object) Mark(name string) Error {
	e := Error{File: o.file.name}
	e.Line, e.Col = place(o.node)
	for _, field := range o.fields {
		if key, plain := nameOf(field); plain && key == name {
			e.Line, e.Col = place(field.Key)
		}
	}
	return e
}

func (o *Object) at(name string) ast.Node {
	if n := o.get(name); n != nil {
		return n
	}
	return o.node
}

// Names lists the names in the file, for an object that has the names of something else: known are
// all there are.
func (o *Object) Names(known []string) []string {
	o.known = append(o.known, known...)
	var names []string
	for _, field := range o.fields {
		names = append(names, field.Key.GetToken().Value)
	}
	return names
}

// Has reports whether the file has the field.
func (o *Object) Has(name string) bool { return o.get(name) != nil }

// Single reports whether the file has the field as one word, and not as a list or an object.
func (o *Object) Single(name string) bool {
	_, is := word(o.get(name))
	return is
}

// get is the value of a field, nil if it is not there or empty: people comment out what stood
// behind a name.
func (o *Object) get(name string) ast.Node {
	if o.alone && slices.Index(o.known, name) == 0 {
		return o.node
	}
	for _, field := range o.fields {
		if key, plain := nameOf(field); plain && key == name {
			if _, empty := field.Value.(*ast.NullNode); empty {
				return nil
			}
			return field.Value
		}
	}
	return nil
}

func (o *Object) put(name, value string) {
	if !strings.HasPrefix(value, "\n") {
		value = " " + value
	}
	o.lines = append(o.lines, name+":"+value)
}

// text is what has been written of the object. Its lines after the first are indented.
func (o *Object) text(indent string) string {
	if o.Flow {
		return "{" + strings.Join(o.lines, ", ") + "}"
	}
	return strings.ReplaceAll(strings.Join(o.lines, "\n"), "\n", "\n"+indent)
}
