package configfile

import (
	"cmp"
	"maps"
	"path/filepath"
	"regexp"
	"slices"

	"soak/internal/input/yamlfile"
	"soak/internal/text/english"
)

// This file makes one cluster of all files. Compose files and Kubernetes resources combine by the
// rules of their tools, in projects.go and manifests.go. Plain files combine in layers.go.

// inputFile is one of the user's files.
type inputFile struct {
	path string
	raw  []byte
	docs []yamlfile.Node // nil unless it is YAML
	// notYAML is why a Compose file has no docs. Compose may still accept it.
	notYAML error
	remark  string // about a flaw that does not keep the file from being read
}

// combine returns the nodes that the files describe together.
func (r Reader) combine(files []inputFile) ([]Node, error) {
	var composeFiles, manifests, others []inputFile
	for _, f := range files {
		if err := f.parseYAML(); err != nil {
			return nil, err
		}
		switch {
		case f.resources() != nil:
			manifests = append(manifests, f)
		case f.isCompose():
			composeFiles = append(composeFiles, f)
		default:
			others = append(others, f)
		}
	}
	services, others, err := r.composeNodes(composeFiles, others)
	if err != nil {
		return nil, err
	}
	pods, err := r.manifestNodes(manifests)
	if err != nil {
		return nil, err
	}
	nodes := slices.Concat(services, pods)
	var plain []Node
	for _, f := range others {
		read, err := r.parse(f)
		if err == nil {
			err = plausible(f.path, read, r.mayBeBroken)
		}
		switch {
		case err != nil:
			return nil, err
		case read[0].DynamicOnly && len(files) > 1:
			return nil, problem(f.path, describeHint, "it lists only dynamic settings, which cannot be combined with other files")
		case read[0].Live:
			nodes = append(nodes, standAlone(read)...)
		default:
			plain = append(plain, read...)
		}
	}
	layered, err := layer(plain, nodes)
	return append(standAlone(layered), nodes...), err
}

// standAlone completes nodes that are in no container or pod. Each with an id is one machine.
func standAlone(nodes []Node) []Node {
	for i := range nodes {
		n := &nodes[i]
		if n.ID() != "" {
			n.Pools, n.Sample = n.pool("1", 0), true
		}
		unchanged := n.Literal || n.Live && !n.DynamicOnly
		if unchanged && n.HiddenSource() == "" && (n.ID() != "" || n.whole()) {
			n.useKafkaDefaults()
		}
		n.Complete = n.HiddenSource() == "" && n.Unseen == "" && (n.Live || n.whole())
		namesNode := n.has(roles, "node.id", "broker.id", "listeners", "advertised.listeners")
		n.Partial = !namesNode && !n.Live && !ofRun(n.Name)
	}
	return nodes
}

// variableUse finds the variables that a Compose file puts into values, or passes on by name.
var variableUse = regexp.MustCompile(`(?m)\$\{?(\w+)|^[ \t-]*([A-Z_0-9]+):?[ \t]*$`)

// composeNodes reads the Compose files. It also returns those of the other files that are no part
// of them. A file of variables that they use counts as with docker compose --env-file.
func (r Reader) composeNodes(files, others []inputFile) ([]Node, []inputFile, error) {
	if files == nil {
		return nil, others, nil
	}
	used := map[string]bool{}
	for _, f := range files {
		for _, m := range variableUse.FindAllStringSubmatch(decode(f.raw), -1) {
			used[cmp.Or(m[1], m[2])] = true
		}
	}
	given := variables{}
	others = slices.DeleteFunc(others, func(f inputFile) bool {
		vars, err := parseEnv(f.path, decode(f.raw), either(given.lookup, r.Lookup))
		isUsed := slices.ContainsFunc(slices.Collect(maps.Keys(vars)), func(name string) bool { return used[name] })
		if err != nil || !isUsed && filepath.Base(f.path) != ".env" {
			return false
		}
		maps.Copy(given, vars)
		return true
	})
	c := compose{files: map[string]inputFile{}, lookup: r.Lookup, envFile: given, opened: map[string]bool{}, mayBeBroken: r.mayBeBroken}
	nodes, err := c.projects(files)
	return nodes, slices.DeleteFunc(others, func(f inputFile) bool { return c.opened[absolute(f.path)] }), err
}

func absolute(path string) string {
	whole, _ := filepath.Abs(path) // without a working folder, no relative path was read
	return whole
}

func pathsOf(files []inputFile) string {
	return english.Join(files, ",", func(f inputFile) string { return f.path })
}
