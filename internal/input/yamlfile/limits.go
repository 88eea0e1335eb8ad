package yamlfile

import (
	"bytes"
	"fmt"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
)

// A file's size does not bound the YAML library. It takes some hundred bytes for each sign, and
// keeps the whole path of each value. Its time is quadratic in the fields of a mapping.
const (
	mostSigns  = 500_000
	mostDepth  = 100
	mostPaths  = 256 << 20 // bytes, counted for each token
	mostFields = 10_000    // and documents
	// mostAliased bounds the bytes that aliases stand for: lists of them multiply.
	mostAliased = 16 << 20
)

// documents parses a file within the limits, and returns the documents that are not empty.
func (f *file) documents(src []byte) []ast.Node {
	if f.text = f.decode(src); f.err != nil {
		return nil
	}
	if signs(f.text) > mostSigns {
		f.fail(1, 1, "", fmt.Sprintf("it has more than %d lines, commas, colons and brackets", mostSigns))
		return nil
	}
	tokens := lexer.Tokenize(string(withoutEmptyDocuments(f.text)))
	var open nesting
	for _, t := range tokens {
		if why := open.take(t); why != "" {
			f.fail(t.Position.Line, t.Position.Column, "", why)
			return nil
		}
	}
	tree, err := parser.Parse(tokens, 0, f.options...)
	if err != nil {
		f.syntax(f.text, err)
		return nil
	}
	return bodies(tree)
}

// signs estimates the tokens of a text, before they take memory.
func signs(text []byte) int {
	count := func(sign string) int { return bytes.Count(text, []byte(sign)) }
	n := max(count("\n"), count("\r")) + (count(`"`)+count("'"))/2
	for _, sign := range []string{",", ":", "[", "]", "{", "}", "- ", "? ", "!", "&", "*"} {
		n += count(sign)
	}
	return n
}

// nesting follows the mappings and lists that are open at a token.
type nesting struct {
	levels           []level
	brackets         int // how many of the last levels are in brackets
	paths, documents int
}

type level struct{ indent, key, fields int }

// take says which limit a token passes, "" for none.
func (n *nesting) take(t *token.Token) string {
	switch t.Type {
	case token.DocumentHeaderType, token.DocumentEndType:
		n.levels, n.brackets = nil, 0
		if n.documents++; n.documents > mostFields {
			return fmt.Sprintf("it has more than %d documents", mostFields)
		}
	case token.SequenceStartType, token.MappingStartType:
		n.levels, n.brackets = append(n.levels, level{}), n.brackets+1
	case token.SequenceEndType, token.MappingEndType:
		if n.brackets > 0 {
			n.levels, n.brackets = n.levels[:len(n.levels)-1], n.brackets-1
		}
	case token.SequenceEntryType, token.MappingKeyType:
		if n.brackets > 0 { // YAML forbids it, but the library would nest
			n.levels, n.brackets = append(n.levels, level{}), n.brackets+1
		}
		n.enter(2*t.Position.Column + 1) // a dash may stand right below its key
	case token.MappingValueType:
		if key := t.Prev; key != nil {
			l := n.enter(2 * key.Position.Column)
			if l.key, l.fields = len(key.Value), l.fields+1; l.fields > mostFields {
				return fmt.Sprintf("a mapping has more than %d fields", mostFields)
			}
		}
	}
	for _, l := range n.levels {
		n.paths += l.key
	}
	switch {
	case len(n.levels) > mostDepth:
		return fmt.Sprintf("it is nested more than %d levels deep", mostDepth)
	case n.paths > mostPaths:
		return "its keys are too long for so many values"
	}
	return ""
}

// enter returns the level of an indentation, which does not count within brackets.
func (n *nesting) enter(indent int) *level {
	if n.brackets == 0 {
		for len(n.levels) > 0 && n.levels[len(n.levels)-1].indent > indent {
			n.levels = n.levels[:len(n.levels)-1]
		}
		if len(n.levels) == 0 || n.levels[len(n.levels)-1].indent < indent {
			n.levels = append(n.levels, level{indent: indent})
		}
	}
	return &n.levels[len(n.levels)-1]
}

// charge counts the value of an alias, and reports whether the file is still within its limit.
func (f *file) charge(n ast.Node) bool {
	const perValue = 16 // an empty one costs its reader too
	text, _ := word(n)
	if f.aliased += perValue + len(text); f.aliased > mostAliased {
		return false
	}
	switch n := n.(type) {
	case *ast.TagNode:
		f.charge(n.Value)
	case *ast.SequenceNode:
		for _, item := range n.Values {
			f.charge(item)
		}
	case *ast.MappingNode:
		for _, field := range n.Values {
			f.charge(field.Key)
			f.charge(field.Value)
		}
	}
	return f.aliased <= mostAliased
}
