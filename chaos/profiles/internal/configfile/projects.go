package configfile

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"soak/workloads/connect/properties"
)

// This file sorts Compose files into projects. Within one, they merge as with docker compose -f.

var defaultName = regexp.MustCompile(`^((?:docker-)?compose)\.ya?ml$`)

// projects returns the nodes of Compose files. A file overrides those before it, unless it has
// other nodes: then it is for another host.
func (c compose) projects(files []inputFile) ([]Node, error) {
	var projects [][]string
	for _, f := range files {
		c.files[f.path] = f.docs[0]
		if projects == nil || c.standsAlone(f.path, projects[len(projects)-1]) {
			projects = append(projects, []string{f.path})
			continue
		}
		last := projects[len(projects)-1]
		if base := last[:len(last)-1]; len(base) > 0 && c.arePeers(base, last[len(last)-1], f.path) {
			projects = append(projects, append(slices.Clone(base), f.path))
			continue
		}
		for i := range projects {
			if i == len(projects)-1 || c.shareService(projects[i], f.path) {
				projects[i] = append(projects[i], f.path)
			}
		}
	}
	var all []Node
	for _, given := range projects {
		paths, err := c.withOverride(given)
		if err != nil {
			return nil, err
		}
		nodes, err := c.project(paths, map[string]bool{})
		if err != nil {
			return nil, err
		}
		if len(paths) > len(given) && nodes != nil {
			nodes[0].assume("Compose lays %s over %s", paths[1], paths[0])
		}
		all = append(all, nodes...)
	}
	if all == nil {
		return nil, problem(pathsOf(files), "give the brokers' file of properties; or "+describeHint, "no service of this Compose file is a broker with KAFKA_* variables")
	}
	if len(projects) > 1 {
		all[0].assume("the Compose files are for %d hosts of one cluster, as their nodes have different ids or roles", len(projects))
	}
	return all, plausible(pathsOf(files), all)
}

// tryProject returns the nodes of a project that may not be meant as one; nil if it cannot be read.
func (c compose) tryProject(paths ...string) []Node {
	c.opened = map[string]bool{}
	nodes, _ := c.project(paths, map[string]bool{}) // the final reading reports errors
	return nodes
}

// standsAlone reports whether a file has complete services, for other nodes than a project's.
func (c compose) standsAlone(path string, project []string) bool {
	own, earlier := c.tryProject(path), c.tryProject(project...)
	if slices.ContainsFunc(own, func(n Node) bool { return !n.runnable }) {
		return false
	}
	for _, old := range earlier {
		replaces := func(n Node) bool { return n.whole() && n.takesPlaceOf(old) }
		if slices.Contains(c.serviceNames(path), old.Name) && !slices.ContainsFunc(own, replaces) {
			return false
		}
	}
	// Compose looks for the variables and paths of a further service beside the first file.
	sameFolder := filepath.Dir(path) == filepath.Dir(project[0])
	return own != nil && earlier != nil && (!sameFolder || c.shareService(project, path))
}

// arePeers reports whether two files each make another node of the same service of a base.
func (c compose) arePeers(base []string, first, second string) bool {
	with := func(paths ...string) []Node { return c.tryProject(slices.Concat(base, paths)...) }
	// In either order, the later file takes the service away from the earlier one.
	return replacesNode(with(first), with(first, second)) && replacesNode(with(second), with(second, first))
}

func replacesNode(before, after []Node) bool {
	return slices.ContainsFunc(before, func(n Node) bool {
		return slices.ContainsFunc(after, func(other Node) bool { return other.takesPlaceOf(n) })
	})
}

// takesPlaceOf reports whether a service has the name of another, but is not the same node.
func (n Node) takesPlaceOf(old Node) bool {
	sameID := n.ID() != "" && n.ID() == old.ID()
	return n.Name == old.Name && n.isOtherThan(old) && !sameID
}

func (c compose) shareService(project []string, path string) bool {
	own := c.serviceNames(path)
	return slices.ContainsFunc(c.serviceNames(project...), func(name string) bool { return slices.Contains(own, name) })
}

// withOverride adds the file that Compose merges unasked into a single file of the usual name.
func (c compose) withOverride(paths []string) ([]string, error) {
	m := defaultName.FindStringSubmatch(filepath.Base(paths[0]))
	if m == nil || len(paths) > 1 {
		return paths, nil
	}
	for _, ending := range []string{".override.yml", ".override.yaml"} {
		path := filepath.Join(filepath.Dir(paths[0]), m[1]+ending)
		if raw, err := properties.ReadFile(path); err == nil && strings.Contains(decode(raw), "services") {
			return append(paths, path), c.load(path)
		}
	}
	return paths, nil
}
