package yamlfile

import (
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
)

// Node is a place in a file of somebody else's making, whose other fields are of no interest. The
// zero Node is one that the file lacks.
type Node struct{ n ast.Node }

// Documents gives the documents of a file, without those that are empty. An error is an *Error.
func Documents(name string, src []byte) ([]Node, error) {
	return (&file{name: name}).nodes(src)
}

// DocumentsWithRepeats is Documents for a file that may have a key twice. The last value counts.
func DocumentsWithRepeats(name string, src []byte) ([]Node, error) {
	return (&file{name: name, options: []parser.Option{parser.AllowDuplicateMapKey()}}).nodes(src)
}

func (f *file) nodes(src []byte) ([]Node, error) {
	var out []Node
	for _, body := range f.documents(src) {
		r := resolver{file: f, anchors: map[string]ast.Node{}, untag: true}
		out = append(out, Node{r.node(body)})
	}
	return out, f.err
}

// At is the node at a path of names with dots between them.
func (n Node) At(path string) Node {
	for _, name := range strings.Split(path, ".") {
		n = n.Fields()[name]
	}
	return n
}

// Items are those of a list.
func (n Node) Items() []Node {
	var out []Node
	if s, ok := n.n.(*ast.SequenceNode); ok {
		for _, item := range s.Values {
			out = append(out, Node{item})
		}
	}
	return out
}

// Text is a single value. Whole numbers, true and false have their plain form.
func (n Node) Text() string {
	text, _ := meant(n.n)
	return text
}

// Texts are the fields of a mapping that are single values. There is another one if odd names it.
func (n Node) Texts() (texts map[string]string, odd string) {
	texts = map[string]string{}
	for name, field := range n.Fields() {
		text, ok := setting(field.n)
		if _, empty := field.n.(*ast.NullNode); empty {
			continue
		}
		if !ok {
			odd = name
		}
		texts[name] = text
	}
	return texts, odd
}

// Null reports whether the node is missing or has no value.
func (n Node) Null() bool {
	_, null := n.n.(*ast.NullNode)
	return null || n.n == nil
}

// Has reports whether there is a value at a path.
func (n Node) Has(path string) bool { return !n.At(path).Null() }

// Fields are those of a mapping.
func (n Node) Fields() map[string]Node {
	out := map[string]Node{}
	if m, ok := n.n.(*ast.MappingNode); ok {
		for _, field := range m.Values {
			name := field.Key.GetToken().Value
			switch tag := mergeTag(field.Value); {
			case tag == nil:
				out[name] = Node{field.Value}
			case tag.GetToken().Value != "!reset": // Compose removes such a field
				out[name] = Node{tag.Value}
			}
		}
	}
	return out
}
