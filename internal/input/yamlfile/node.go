package yamlfile

import (
	"strings"

	"go.yaml.in/yaml/v4"
)

// Node is a place in a file of somebody else's making, whose other fields are of no interest. The
// zero Node is one that the file lacks.
type Node struct{ n *yaml.Node }

// Documents gives the documents of a file, without those that are empty. An error is an *Error.
func Documents(name string, src []byte) ([]Node, error) {
	return (&file{name: name, foreign: true}).documents(src)
}

// DocumentsWithRepeats is Documents for a file that may have a key twice. The last value counts.
func DocumentsWithRepeats(name string, src []byte) ([]Node, error) {
	return (&file{name: name, foreign: true, repeats: true}).documents(src)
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
	if is(n.n, yaml.SequenceNode) {
		for _, item := range n.n.Content {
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
		if field.Null() {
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
func (n Node) Null() bool { return n.n == nil || n.n.ShortTag() == "!!null" }

// Has reports whether there is a value at a path.
func (n Node) Has(path string) bool { return !n.At(path).Null() }

// Fields are those of a mapping.
func (n Node) Fields() map[string]Node {
	out := map[string]Node{}
	for key, value := range pairs(n.n) {
		if value.Tag != "!reset" { // Compose removes such a field
			out[key.Value] = Node{value}
		}
	}
	return out
}
