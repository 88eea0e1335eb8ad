package configfile

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// This file combines files of properties or variables. Kafka reads one file, so people join theirs,
// and the last line with a name counts.

// layer finds the nodes among plain files, and lays the other files over those that they fit.
// beside are the nodes of the other forms.
func layer(files, beside []Node) ([]Node, error) {
	heads := headsOf(files)
	var fragments, nodes []Node
	for _, f := range files {
		if f.fragment() {
			fragments = append(fragments, f)
		}
	}
	if heads == nil && fragments != nil && slices.ContainsFunc(beside, Node.Broker) {
		return overBroker(beside[slices.IndexFunc(beside, Node.Broker)], fragments), nil
	}
	// Beside controllers alone, a file without roles is that of the brokers.
	isBroker := func(head int) bool { return files[head].Broker() }
	hasBroker := slices.ContainsFunc(heads, isBroker) || slices.ContainsFunc(beside, Node.Broker)
	for _, head := range heads {
		var layers []Node
		for i, f := range files {
			isLayer := !slices.Contains(heads, i) && f.fits(files[head])
			if i == head || isLayer && (hasBroker || !f.fragment()) {
				layers = append(layers, f)
			}
		}
		n, err := joinLayers(files[head].Name, layers)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
	}
	if !hasBroker {
		nodes = append(joinFragments(fragments), nodes...)
	}
	return nodes, nil
}

// overBroker lays files that name no node over a copy of a broker of another form. Nothing says
// that the broker reads them, so it stays as it is too.
func overBroker(broker Node, fragments []Node) (nodes []Node) {
	for _, f := range joinFragments(fragments) {
		n := newNode(f.Name)
		n.overlay(broker)
		n.overlay(f)
		delete(n.Settings, "node.id")
		delete(n.Settings, "broker.id")
		n.Secrets, n.ZooKeeper, n.Unseen = broker.Secrets, broker.ZooKeeper, broker.Unseen
		n.mounts, n.defaultFolder = broker.mounts, broker.defaultFolder
		n.Guessed, n.Scripted, n.Assumed = true, broker.Scripted, f.Assumed
		n.assume("%s names no node, so %s counts both with it and without it", f.Name, broker.Name)
		nodes = append(nodes, n)
	}
	return nodes
}

// headsOf returns the indexes of the files that each stand for a node. Those that say most about
// their node are tried first.
func headsOf(files []Node) (heads []int) {
	for _, is := range []func(Node) bool{
		func(f Node) bool { return f.ID() != "" && f.whole() },
		func(f Node) bool { return f.ID() != "" },
		Node.whole,
		func(f Node) bool { return !f.fragment() },
	} {
		for i, f := range files {
			taken := slices.ContainsFunc(heads, func(head int) bool { return head == i || f.fits(files[head]) })
			if is(f) && !taken {
				heads = append(heads, i)
			}
		}
	}
	slices.Sort(heads)
	return heads
}

// whole reports whether a file looks like all that a node starts with.
func (n Node) whole() bool {
	return n.has(roles, "zookeeper.connect") && n.has("listeners", "advertised.listeners")
}

// fragment reports whether nothing in a file says which node it is for.
func (n Node) fragment() bool { return n.ID() == "" && n.Settings[roles] == "" && !n.whole() }

// fits reports whether a file can be a part of the node that another one stands for.
func (n Node) fits(head Node) bool {
	sameMode := n.has(roles) == head.has(roles) // during a migration, brokers have no roles yet
	peers := n.whole() && head.whole() && (n.ID() == head.ID() || !sameMode)
	return !peers && !n.isOtherThan(head)
}

// isOtherThan reports whether two nodes have different ids or roles.
func (n Node) isOtherThan(other Node) bool {
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	return differ(n.ID(), other.ID()) || differ(n.roleNames(), other.roleNames())
}

func (n Node) roleNames() string {
	names := strings.Fields(strings.ReplaceAll(n.Settings[roles], ",", " "))
	slices.Sort(names)
	return strings.Join(names, ",")
}

// joinLayers makes one node of files, of which a later one overrides an earlier one.
func joinLayers(name string, layers []Node) (Node, error) {
	n := newNode(name)
	n.Literal = true
	for _, f := range layers {
		if f.isOtherThan(n) {
			return n, problem(name, "write process.roles into it", "files for different roles fit this node, such as %s", f.Name)
		}
		if f.Name != name {
			n.assume("%s adds to the other files, and a later file overrides an earlier one", f.Name)
		}
		n.overlay(f)
		n.Literal, n.Shape = n.Literal && f.Literal, cmp.Or(f.Shape, n.Shape)
	}
	return n, nil
}

// joinFragments combines files of which none names a node. If they disagree, they may be several
// nodes as well as layers of one. So each file gets to override the others once.
func joinFragments(files []Node) (nodes []Node) {
	for _, last := range files {
		n, _ := joinLayers(last.Name, append(slices.Clone(files), last)) // they have no roles
		n.Assumed, n.Guessed = nil, len(files) > 1
		if !slices.ContainsFunc(nodes, func(other Node) bool { return maps.Equal(n.Settings, other.Settings) }) {
			nodes = append(nodes, n)
		}
	}
	if len(nodes) > 1 {
		nodes[0].assume("the files disagree and have no node.id, so each one's values may count")
	} else if len(files) > 1 {
		nodes[0].assume("the files have no node.id, so they add up to one node's settings")
	}
	return nodes
}
