package configfile

import (
	"cmp"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"soak/internal/yamlfile"
	"soak/workloads/connect/properties"
)

// mostExtended bounds a chain of services that extend each other, and so ends a circle.
const mostExtended = 20

// mergeTag matches the tags that change how Compose merges. They are gone from a yamlfile.Node.
var mergeTag = regexp.MustCompile(`(?m)^[^#\n]*\s!(reset|override)\b`)

// composeFile is a Compose file that has been parsed.
type composeFile struct {
	doc    yamlfile.Node
	tagged bool // it has a mergeTag
}

// open reads a file that this one names. Its paths start at its own folder.
func (c compose) open(named yamlfile.Node) (compose, error) {
	name := interpolate(named.Text(), c.lookup)
	if name.err != nil {
		return c, problem(c.path, flattenHint, "%s: %v", named.Text(), name.err)
	}
	other := c
	other.path = filepath.Clean(c.beside(name.text))
	if _, known := c.files[other.path]; known {
		return other, nil
	}
	if len(c.files) > mostNodes {
		return c, problem(c.path, flattenHint, "it is made of more than %d files", mostNodes)
	}
	raw, err := properties.ReadFile(other.path)
	if err != nil {
		return c, problem(c.path, flattenHint, "%v", err)
	}
	docs, err := yamlfile.Documents(other.path, raw)
	if err != nil {
		return c, err
	}
	if len(docs) != 1 {
		return c, problem(other.path, flattenHint, "it holds %d documents", len(docs))
	}
	c.files[other.path] = composeFile{docs[0], mergeTag.MatchString(decode(raw))}
	return other, nil
}

// included returns the nodes of the files under include. Each is a project with its own .env.
func (c compose) included(seen map[string]bool) (nodes []Node, err error) {
	for _, entry := range c.files[c.path].doc.At("include").Items() {
		if entry.Has("path") && len(entry.Fields()) == 1 {
			entry = entry.At("path")
		}
		if paths := entry.Items(); len(paths) == 1 {
			entry = paths[0]
		}
		if entry.Text() == "" {
			return nil, problem(c.path, flattenHint, "an entry of include merges several files, or has a folder or variables of its own")
		}
		other, err := c.open(entry)
		if err != nil {
			return nil, err
		}
		more, err := other.project(seen)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, more...)
	}
	return nodes, nil
}

// definition is a service with all that it has from those that it extends.
type definition struct {
	image, replicas     string
	entrypoint, command []string
	mounts              []string
	ofFiles, own        variables // of env_file, and of environment, which wins
	unread              error     // of an env file
}

func (c compose) definition(name string, depth int) (d definition, err error) {
	s, is := c.files[c.path].doc.At("services").Fields()[name]
	if !is {
		return d, problem(c.path, "", "it has no service %s to extend", name)
	}
	if d, err = c.base(name, s.At("extends"), depth); err != nil {
		return d, err
	}
	d.image = cmp.Or(interpolate(s.At("image").Text(), c.lookup).text, s.At("image").Text(), d.image)
	d.replicas = cmp.Or(s.At("deploy.replicas").Text(), s.At("scale").Text(), d.replicas)
	if s.Has("entrypoint") {
		d.entrypoint = texts(s.At("entrypoint"), "")
	}
	if s.Has("command") {
		d.command = texts(s.At("command"), "")
	}
	for _, mount := range slices.Concat(texts(s.At("volumes"), "target"), texts(s.At("configs"), "target")) {
		d.mounts = append(d.mounts, cmp.Or(interpolate(mount, c.lookup).text, mount))
	}
	ofFiles, unread := c.envFiles(s.At("env_file"))
	maps.Copy(d.ofFiles, ofFiles)
	maps.Copy(d.own, c.environment(s.At("environment")))
	d.unread = cmp.Or(d.unread, unread)
	return d, nil
}

// base is the definition that a service extends; an empty one if there is none.
func (c compose) base(name string, extends yamlfile.Node, depth int) (d definition, err error) {
	switch {
	case extends.Null():
		return definition{ofFiles: variables{}, own: variables{}}, nil
	case c.files[c.path].tagged:
		return d, problem(c.path, flattenHint, "the service %s extends another one, in a file with !reset or !override", name)
	case depth >= mostExtended:
		return d, problem(c.path, "", "the service %s extends itself, or more than %d others", name, mostExtended)
	case extends.Has("file"):
		if c, err = c.open(extends.At("file")); err != nil {
			return d, err
		}
	}
	base := cmp.Or(extends.Text(), extends.At("service").Text())
	return c.definition(strings.TrimSpace(cmp.Or(interpolate(base, c.lookup).text, base)), depth+1)
}
