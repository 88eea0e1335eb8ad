package configfile

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/cli"

	"soak/internal/input/yamlfile"
)

// This file sorts Compose files into projects. Within one, they merge as with docker compose -f.

// compose has the Compose files that the user has given.
type compose struct {
	files   map[string]inputFile // by path
	lookup  lookupFunc
	envFile variables       // given as with --env-file
	opened  map[string]bool // the absolute paths of all files that the projects have read

	mayBeBroken bool
}

// projects returns the nodes of Compose files. A file overrides those before it, unless it has
// other nodes: then it is for another host.
func (c compose) projects(files []inputFile) ([]Node, error) {
	var projects [][]string
	for _, f := range files {
		c.files[f.path] = f
		if len(c.serviceNames(f.path)) > mostNodes {
			return nil, problem(f.path, "", "it has more than %d services", mostNodes)
		}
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
		nodes, err := c.project(given)
		if err != nil {
			return nil, err
		}
		all = append(all, nodes...)
	}
	if all == nil {
		return nil, problem(pathsOf(files), "give the brokers' file of properties; or "+describeHint, "no service of this Compose file is a broker with KAFKA_* variables")
	}
	if len(projects) > 1 {
		all[0].assume("the Compose files are for %d hosts of one cluster, as their nodes have different ids or roles", len(projects))
	}
	return all, plausible(pathsOf(files), all, c.mayBeBroken)
}

// project returns the nodes of one.
func (c compose) project(given []string) ([]Node, error) {
	p, err := newProject(given[0], c.lookup, c.envFile)
	if err != nil {
		return nil, err
	}
	paths := given
	if len(given) == 1 {
		paths = p.withUnasked(given[0])
	}
	if err := p.load(paths, c.contents(), true); err != nil {
		for _, path := range given { // our own parser names the line
			err = cmp.Or(c.files[path].notYAML, err)
		}
		return nil, err
	}
	nodes, err := p.nodes()
	if len(paths) > len(given) && nodes != nil {
		nodes[0].assume("Compose lays %s over %s", strings.Join(paths[1:], ", "), paths[0])
	}
	for path := range p.texts {
		c.opened[path] = true
	}
	return nodes, err
}

// tryProject returns the nodes of a project that may not be meant as one; nil if it cannot be read.
// The final reading reports errors.
func (c compose) tryProject(paths ...string) []Node {
	p, err := newProject(paths[0], c.lookup, c.envFile)
	if err != nil || p.load(paths, c.contents(), false) != nil {
		return nil
	}
	nodes, _ := p.nodes()
	return nodes
}

func (c compose) contents() map[string][]byte {
	all := map[string][]byte{}
	for path, f := range c.files {
		all[path] = f.raw
	}
	return all
}

func (c compose) serviceNames(paths ...string) []string {
	all := map[string]yamlfile.Node{}
	for _, path := range paths {
		for _, doc := range c.files[path].docs {
			maps.Copy(all, doc.At("services").Fields())
		}
	}
	return slices.Sorted(maps.Keys(all))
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

// unasked lists the files that Compose takes in the project's folder without -f: those of
// COMPOSE_FILE, or one of the usual name and its override.
func (p *project) unasked() (paths []string) {
	if list, is := p.lookup("COMPOSE_FILE"); is {
		separator, _ := p.lookup("COMPOSE_PATH_SEPARATOR")
		paths = strings.Split(list, cmp.Or(separator, string(filepath.ListSeparator)))
	} else if slices.ContainsFunc(cli.DefaultFileNames, func(name string) bool { return isFile(filepath.Join(p.folder, name)) }) {
		// Without that condition, the library would look in the folders above.
		options := cli.ProjectOptions{WorkingDir: p.folder}
		if cli.WithDefaultConfigPath(&options) == nil {
			paths = options.ConfigPaths
		}
	}
	for i, path := range paths {
		if !filepath.IsAbs(path) {
			path = filepath.Join(p.folder, path)
		}
		paths[i] = p.shown(path)
	}
	return paths
}

// withUnasked adds the files that Compose merges into a single one that it would find by itself.
func (p *project) withUnasked(path string) []string {
	found := p.unasked()
	if len(found) > 0 && absolute(found[0]) == absolute(path) {
		return append([]string{path}, found[1:]...)
	}
	// Another usual name comes first in this folder. An override of the same name is still this one's.
	if slices.Contains(cli.DefaultFileNames, filepath.Base(path)) {
		for _, ending := range []string{".override.yml", ".override.yaml"} {
			if own := strings.TrimSuffix(path, filepath.Ext(path)) + ending; isFile(own) {
				return []string{path, own}
			}
		}
	}
	return []string{path}
}
