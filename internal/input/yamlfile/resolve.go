package yamlfile

import (
	"fmt"
	"slices"

	"github.com/goccy/go-yaml/ast"
)

// mostMerged bounds the fields that merge keys bring into a file. A few lines could ask for
// millions.
const mostMerged = 10_000

// resolver puts what an alias names in its place.
type resolver struct {
	*file
	anchors map[string]ast.Node // in the order of the file: an alias names an earlier anchor
	merged  int
	untag   bool // also drop the tags of other tools, such as !override
}

func (r *resolver) node(n ast.Node) ast.Node {
	switch n := n.(type) {
	case *ast.AnchorNode:
		value := r.node(n.Value)
		r.anchors[n.Name.GetToken().Value] = value
		return value
	case *ast.AliasNode:
		name := n.Value.GetToken().Value
		value := r.anchors[name]
		if value == nil { // the name is not quoted, as it may be a password that begins with *
			r.failAt(n, "put a value that begins with * in quotes", "no anchor stands before this alias")
			return n
		}
		if !r.charge(value) {
			r.failAt(n, "", fmt.Sprintf("aliases bring more than %d MiB into the file", mostAliased>>20))
			return n
		}
		return value
	case *ast.TagNode:
		return r.tagged(n)
	case *ast.MappingKeyNode: // ? KEY
		return r.node(n.Value)
	case *ast.SequenceNode:
		for i := range n.Values {
			n.Values[i] = r.node(n.Values[i])
		}
	case *ast.MappingNode:
		r.mapping(n)
	}
	return n
}

// tagged drops YAML's own tags. The type of a value is that of its field.
func (r *resolver) tagged(n *ast.TagNode) ast.Node {
	switch tag := n.GetToken().Value; {
	case n.Value == nil:
		return ast.Null(n.GetToken())
	case tag == "!!str":
		return asText(r.node(n.Value))
	case r.untag, slices.Contains([]string{"!!int", "!!float", "!!bool", "!!null", "!!seq", "!!map"}, tag):
		return r.node(n.Value)
	}
	return n
}

// mergeTag returns a value if it has one of the tags by which Compose drops an earlier file's.
func mergeTag(n ast.Node) *ast.TagNode {
	tag, is := n.(*ast.TagNode)
	if is && slices.Contains([]string{"!reset", "!override"}, tag.GetToken().Value) {
		return tag
	}
	return nil
}

// mapping resolves the values, and puts the fields of merge keys (<<) behind the mapping's own.
func (r *resolver) mapping(m *ast.MappingNode) {
	var own []*ast.MappingValueNode
	var bases []ast.Node
	for _, field := range m.Values {
		if key, ok := r.node(field.Key).(ast.MapKeyNode); ok {
			field.Key = key
		}
		if key := field.Key.GetToken().Value; oddKey.MatchString(key) {
			// Else a line that is indented with them would silently leave its mapping.
			r.failAt(field.Key, "", "a key has an invisible character")
		}
		if tag := mergeTag(field.Value); r.untag && tag != nil {
			tag.Value = r.tagged(tag) // the tag stays, for Node.Fields
		} else {
			field.Value = r.node(field.Value)
		}
		if _, merge := field.Key.(*ast.MergeKeyNode); !merge {
			own = append(own, field)
			continue
		}
		if list, ok := field.Value.(*ast.SequenceNode); ok {
			bases = append(bases, list.Values...)
		} else {
			bases = append(bases, field.Value)
		}
	}
	if bases == nil {
		m.Values = own
		return
	}
	known := map[string]bool{}
	for _, field := range own {
		known[field.Key.GetToken().Value] = true
	}
	for _, base := range bases {
		from, ok := base.(*ast.MappingNode)
		if !ok {
			r.failAt(base, "", "<< wants fields (name: value), or a list of such")
			return
		}
		for _, field := range from.Values {
			if name := field.Key.GetToken().Value; !known[name] {
				known[name] = true
				own = append(own, field)
				r.merged++
			}
		}
		if r.merged > mostMerged {
			r.failAt(m, "", fmt.Sprintf("<< brings more than %d fields into the file", mostMerged))
			return
		}
	}
	m.Values = own
}
