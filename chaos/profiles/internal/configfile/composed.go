package configfile

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"soak/internal/yamlfile"
	"soak/workloads/connect/properties"
)

// mostExtended bounds a chain of services that extend each other, and so ends a circle.
const mostExtended = 20

// open reads a file that this one names. Its paths start at its own folder.
func (c compose) open(named yamlfile.Node) (compose, error) {
	name := interpolate(named.Text(), c.lookup)
	if name.err != nil {
		return c, problem(c.path, flattenHint, "%s: %v", named.Text(), name.err)
	}
	other := c
	other.path = filepath.Clean(c.beside(name.text))
	other.folder = filepath.Dir(other.path)
	return other, c.load(other.path)
}

// load parses a Compose file, unless that was done before.
func (c compose) load(path string) error {
	if _, known := c.files[path]; known {
		return nil
	}
	if len(c.files) > mostNodes {
		return problem(c.path, flattenHint, "it is made of more than %d files", mostNodes)
	}
	raw, err := properties.ReadFile(path)
	if err != nil {
		return problem(c.path, flattenHint, "%v", err)
	}
	docs, err := yamlfile.Documents(path, raw)
	if err != nil {
		return err
	}
	if len(docs) != 1 {
		return problem(path, flattenHint, "it holds %d documents", len(docs))
	}
	c.files[path] = docs[0]
	return nil
}

// included returns the nodes of the files under include. Each entry is a project with its own .env.
func (c compose) included(seen map[string]bool) (nodes []Node, err error) {
	var entries []yamlfile.Node
	for _, path := range c.paths {
		entries = append(entries, c.files[path].At("include").Items()...)
	}
	c.ownVariables = false
	for _, entry := range entries {
		if entry.Has("path") && len(entry.Fields()) == 1 {
			entry = entry.At("path")
		}
		var paths []string
		for _, named := range append(entry.Items(), entry) {
			if named.Text() == "" {
				continue
			}
			other, err := c.open(named)
			if err != nil {
				return nil, err
			}
			paths = append(paths, other.path)
		}
		if paths == nil {
			return nil, problem(c.path, flattenHint, "an entry of include has a folder or variables of its own")
		}
		more, err := c.project(paths, seen)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, more...)
	}
	return nodes, nil
}

// definition is a service with all that it has from those that it extends or overrides.
type definition struct {
	image, replicas     string
	runnable, optional  bool // it has an image or a build; it has profiles
	entrypoint, command []string
	commandFile         string
	mounts              []mount
	ofFiles, own        variables // of env_file, and of environment, which wins
	unread              error     // of an env file
}

func (d definition) commandLine() string {
	return strings.Join(slices.Concat(d.entrypoint, d.command), " ")
}

func (d definition) vars() variables {
	all := maps.Clone(d.ofFiles)
	maps.Copy(all, d.own)
	return all
}

// merged is a service as all files of the project make it.
func (c compose) merged(name string) (d definition, err error) {
	for i, path := range c.paths {
		services := c.files[path].At("services")
		if i == 0 || slices.Contains(services.Replaced(), name) {
			d = definition{ofFiles: variables{}, own: variables{}}
		}
		if _, is := services.Fields()[name]; !is {
			continue
		}
		c.path = path
		if err := c.define(&d, name, 0); err != nil {
			return d, err
		}
	}
	return d, nil
}

// define lays a service of the current file over a definition, after the one that it extends.
func (c compose) define(d *definition, name string, depth int) error {
	s, is := c.files[c.path].At("services").Fields()[name]
	if !is {
		return problem(c.path, "", "it has no service %s to extend", name)
	}
	if err := c.extend(d, name, s.At("extends"), depth); err != nil {
		return err
	}
	d.forget(s)
	d.image = cmp.Or(interpolate(s.At("image").Text(), c.lookup).text, s.At("image").Text(), d.image)
	d.replicas = cmp.Or(s.At("deploy.replicas").Text(), s.At("scale").Text(), d.replicas)
	d.runnable = d.runnable || s.Has("image") || s.Has("build")
	d.optional = d.optional || s.Has("profiles")
	if s.Has("entrypoint") {
		d.entrypoint, d.commandFile = texts(s.At("entrypoint"), ""), c.path
	}
	if s.Has("command") {
		d.command, d.commandFile = texts(s.At("command"), ""), c.path
	}
	for _, m := range c.mountsOf(s) {
		d.mounts = append(slices.DeleteFunc(d.mounts, func(old mount) bool { return old.target == m.target }), m)
	}
	ofFiles, unread := c.envFiles(s.At("env_file"))
	maps.Copy(d.ofFiles, ofFiles)
	maps.Copy(d.own, c.environment(s.At("environment")))
	d.unread = cmp.Or(d.unread, unread)
	return nil
}

// forget drops what a service takes back with !reset or !override.
func (d *definition) forget(service yamlfile.Node) {
	for _, name := range service.At("environment").Replaced() {
		delete(d.own, name)
	}
	for _, field := range slices.Concat(service.Replaced(), service.At("deploy").Replaced()) {
		switch field {
		case "environment":
			d.own = variables{}
		case "env_file":
			d.ofFiles, d.unread = variables{}, nil
		case "volumes":
			d.mounts = slices.DeleteFunc(d.mounts, func(m mount) bool { return !m.inMemory })
		case "tmpfs":
			d.mounts = slices.DeleteFunc(d.mounts, func(m mount) bool { return m.inMemory })
		case "entrypoint":
			d.entrypoint = nil
		case "command":
			d.command = nil
		case "deploy", "replicas", "scale":
			d.replicas = ""
		}
	}
}

// extend lays the service that another one extends over a definition, if there is one.
func (c compose) extend(d *definition, name string, extends yamlfile.Node, depth int) (err error) {
	switch {
	case extends.Null():
		return nil
	case depth >= mostExtended:
		return problem(c.path, "", "the service %s extends itself, or more than %d others", name, mostExtended)
	case extends.Has("file"):
		if c, err = c.open(extends.At("file")); err != nil {
			return err
		}
	}
	base := cmp.Or(extends.Text(), extends.At("service").Text())
	return c.define(d, strings.TrimSpace(cmp.Or(interpolate(base, c.lookup).text, base)), depth+1)
}
