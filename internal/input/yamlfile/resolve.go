package yamlfile

import (
	"cmp"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

const (
	noAnchor     = "no anchor stands before this alias"
	quoteTheStar = "put a value that begins with * in quotes"
)

// resolver checks the nodes of one document, and follows its aliases and merge keys. The library
// does that only while it decodes into values, which have no lines.
type resolver struct {
	*file
	sizes map[*yaml.Node]int // of the anchored nodes that are complete
}

// resolve returns the node that n stands for.
func (r *resolver) resolve(n *yaml.Node, depth int) *yaml.Node {
	if depth > mostDepth {
		r.failAt(n, "", fmt.Sprintf("it is nested more than %d levels deep", mostDepth))
	}
	if r.err != nil {
		return n
	}
	if n.Kind == yaml.AliasNode {
		size, complete := r.sizes[n.Alias]
		r.size += size
		r.aliased += size
		if !complete {
			r.failAt(n, quoteTheStar, noAnchor)
		} else if r.aliased > mostAliased {
			r.failAt(n, "", fmt.Sprintf("aliases bring more than %d MiB into the file", mostAliased>>20))
		}
		return n.Alias
	}
	switch {
	case !hasOwnTag(n):
	case !r.foreign:
		r.failAt(n, "put a value that begins with ! in quotes", "YAML takes this for a tag")
	case n.Tag != "!reset": // that one stays, for Node.Fields
		n.Tag = ""
		n.Style &^= yaml.TaggedStyle
	}
	const perValue = 16 // an empty one costs its reader too
	before := r.size
	r.size += perValue + len(n.Value)
	for i, child := range n.Content {
		n.Content[i] = r.resolve(child, depth+1)
	}
	if n.Kind == yaml.MappingNode && r.err == nil {
		r.mapping(n)
	}
	if n.Anchor != "" {
		r.sizes[n] = r.size - before
	}
	return n
}

// hasOwnTag reports whether a node has a tag that is not YAML's. A lone "!" is one too: dropping it
// would invert a shell command.
func hasOwnTag(n *yaml.Node) bool {
	isTagged := n.Tag == "!" || n.Style&yaml.TaggedStyle != 0
	return isTagged && !slices.Contains([]string{"!!str", "!!int", "!!float", "!!bool", "!!null", "!!seq", "!!map"}, n.Tag)
}

// plainKey matches a key that an error may quote. A lost colon can put a password into any other.
var plainKey = regexp.MustCompile(`^([a-z0-9_.<-]+|[A-Z0-9_]+|[A-Za-z]+)$`)

// mapping checks the keys of a mapping, and puts the fields of merge keys (<<) behind its own.
func (r *resolver) mapping(m *yaml.Node) {
	var content, bases []*yaml.Node
	lines := map[string]int{} // of the keys so far
	for key, value := range pairs(m) {
		first, twice := lines[key.Value]
		switch {
		case key.Kind != yaml.ScalarNode: // else {{ .Name }} of a template would pass for a mapping
			r.failAt(key, "put a value that begins with {{ in quotes", "a key must be a single value")
		case oddKey.MatchString(key.Value): // a line indented with them would leave its mapping
			r.failAt(key, "", "a key has an invisible character")
		case m.Style == yaml.FlowStyle && value.Tag == "!!null" && strings.Contains(key.Value, ":"):
			r.failAt(key, "write {name: value}", "a space must follow the colon")
		case twice && !r.repeats:
			r.failAt(key, "", fmt.Sprintf("mapping key %q already defined at line %d", cmp.Or(plainKey.FindString(key.Value), "***"), first))
		}
		lines[key.Value] = key.Line
		switch {
		case key.Tag != "!!merge":
			content = append(content, key, value)
		case value.Kind == yaml.SequenceNode:
			bases = append(bases, value.Content...)
		default:
			bases = append(bases, value)
		}
	}
	for _, base := range bases {
		if base.Kind != yaml.MappingNode {
			r.failAt(base, "", "<< wants fields (name: value), or a list of such")
		}
		for key, value := range pairs(base) {
			if _, known := lines[key.Value]; !known {
				lines[key.Value] = key.Line
				content = append(content, key, value)
			}
		}
	}
	m.Content = content
	if len(content) > 2*mostFields {
		r.failAt(m, "", fmt.Sprintf("a mapping has more than %d fields", mostFields))
	}
}

// pairs yields the keys and values of a mapping, and nothing for another node or nil.
func pairs(n *yaml.Node) iter.Seq2[*yaml.Node, *yaml.Node] {
	return func(yield func(key, value *yaml.Node) bool) {
		if !is(n, yaml.MappingNode) {
			return
		}
		for pair := range slices.Chunk(n.Content, 2) {
			if !yield(pair[0], pair[1]) {
				return
			}
		}
	}
}

func is(n *yaml.Node, kind yaml.Kind) bool { return n != nil && n.Kind == kind }
