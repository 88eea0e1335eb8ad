package yamlfile

import (
	"fmt"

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
	untag   bool // drop tags, such as !!str and !override, which files of other tools have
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
		if value == nil {
			r.failAt(n, "", fmt.Sprintf("*%s: no anchor &%s stands before it", name, name))
			return n
		}
		return value
	case *ast.TagNode:
		if r.untag {
			return r.node(n.Value)
		}
	case *ast.SequenceNode:
		for i := range n.Values {
			n.Values[i] = r.node(n.Values[i])
		}
	case *ast.MappingNode:
		r.mapping(n)
	}
	return n
}

// mapping resolves the values, and puts the fields of merge keys (<<) behind the mapping's own.
func (r *resolver) mapping(m *ast.MappingNode) {
	var own []*ast.MappingValueNode
	var bases []ast.Node
	for _, field := range m.Values {
		if key := field.Key.GetToken().Value; oddKey.MatchString(key) {
			// Else a line that is indented with them would silently leave its mapping.
			r.failAt(field.Key, "", "a key has an invisible character")
		}
		field.Value = r.node(field.Value)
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
