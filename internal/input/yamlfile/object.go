package yamlfile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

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
	node   *yaml.Node
	alone  bool     // the node is no mapping, but the value of the first field
	within string   // goes before the names of objects in this one
	known  []string // the fields so far
	lines  []string // that are written so far

	describing bool // see Describe; apart from that it is being written
	described  []Field
}

// Read reads the text of a file. The root is called what in errors, each of which is an *Error.
func Read(name, what string, src []byte, fields func(*Object)) error {
	f := &file{name: name}
	all, err := f.documents(src)
	if err != nil {
		return err
	}
	if len(all) != 1 {
		return &Error{File: name, Line: 1, Col: 1, Msg: "want exactly one YAML document"}
	}
	root := all[0].n
	var content []*yaml.Node
	for key, value := range pairs(root) {
		if !strings.HasPrefix(key.Value, "x-") { // as in Compose, x-NAME is a place for anchors
			content = append(content, key, value)
		}
	}
	root.Content = content
	f.object(root, &Object{What: what}, fields)
	return f.err
}

// Words reads an object whose fields are given one by one, as flags are.
func Words(what string, words map[string]string, fields func(*Object)) error {
	m := &yaml.Node{Kind: yaml.MappingNode}
	for _, name := range slices.Sorted(maps.Keys(words)) {
		for _, text := range []string{name, words[name]} {
			m.Content = append(m.Content, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text})
		}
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
func (f *file) object(n *yaml.Node, o *Object, fields func(*Object)) {
	before := f.err
	o.file, o.node = f, n
	fields(o)
	inner := f.err
	f.err = before
	if n.Kind != yaml.MappingNode && !o.alone {
		f.failAt(n, "fields: "+strings.Join(o.known, ", "), o.What+": want fields (name: value)")
	}
	for key := range pairs(n) {
		name := key.Value
		plain := key.Tag == "!!str" || key.Tag == "!!int"
		if !plain {
			f.failAt(key, "", o.What+": a field's name must be a plain word")
		} else if !slices.Contains(o.known, name) {
			f.failAt(key, oneOf("fields", name, o.known), fmt.Sprintf("%s: unknown field %q", o.What, name))
		}
	}
	f.err = cmp.Or(f.err, inner)
}

// oneOf is a hint for an unknown word.
func oneOf(what, word string, known []string) string {
	if near := nearest.Word(word, known); near != "" {
		return fmt.Sprintf("did you mean %q?", near)
	}
	return what + ": " + strings.Join(known, ", ")
}

func (f *file) failAt(n *yaml.Node, hint, msg string) { f.fail(n.Line, n.Column, hint, msg) }

// Fail says what is wrong with a field; with the object, where it lacks the field.
func (o *Object) Fail(name, hint, format string, args ...any) {
	if o.Reading() {
		o.file.failAt(o.at(name), hint, o.What+": "+fmt.Sprintf(format, args...))
	}
}

// Line is where the field begins; where the object does, if it lacks the field.
func (o *Object) Line(name string) int { return o.at(name).Line }

// Mark is an error without words at the name of a field, for what turns out after the reading.
func (o *Object) Mark(name string) Error {
	at := o.node
	for key := range pairs(o.node) {
		if key.Value == name {
			at = key
		}
	}
	return Error{File: o.file.name, Line: at.Line, Col: at.Column}
}

func (o *Object) at(name string) *yaml.Node {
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
	for key := range pairs(o.node) {
		names = append(names, key.Value)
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

// IsList reports whether the file has the field as a list.
func (o *Object) IsList(name string) bool { return is(o.get(name), yaml.SequenceNode) }

// get is the value of a field, nil if it is not there or empty: people comment out what stood
// behind a name.
func (o *Object) get(name string) *yaml.Node {
	if o.alone && slices.Index(o.known, name) == 0 {
		return o.node
	}
	for key, value := range pairs(o.node) {
		if key.Value == name && !(Node{value}).Null() {
			return value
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
