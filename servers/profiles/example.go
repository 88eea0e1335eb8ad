package profiles

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"soak/internal/input/secret"
	"soak/internal/input/userfile"
	"soak/servers"
)

// Node is what a profile starts for one node, with examples for its ports and folders.
type Node struct {
	Name    string            `json:"name"`
	Prepare [][]string        `json:"prepare,omitempty"`
	Command []string          `json:"command"`
	Setup   [][]string        `json:"setup,omitempty"` // of a companion, after its start
	Env     map[string]string `json:"env,omitempty"`
	Files   map[string]string `json:"files,omitempty"` // by their paths
}

// Example checks a profile, and fills its templates for a cluster of child processes. It starts
// nothing. A value that must be set, and is not, shows as <NAME>, and is listed in unset.
// Secrets are masked.
func (f *File) Example(set map[string]string, nodes int) (list []Node, unset []string, err error) {
	p, err := f.Accept(set)
	if err != nil {
		return nil, nil, err
	}
	for name, value := range set {
		p.Set[name] = absolute(value)
	}
	for _, name := range slices.Sorted(maps.Keys(p.Set)) {
		if p.Set[name] == "" {
			unset = append(unset, name)
		}
	}
	if unset == nil {
		if _, err := f.ForProcesses(set, "--set"); err != nil && p.Image == "" { // what it needs may be in its image
			return nil, nil, err
		}
	}
	list, failed := fillAll(p, min(nodes, cmp.Or(p.Nodes, nodes)))
	if len(failed) == 0 {
		secrets := secret.Find(Inputs(&p, nil))
		for i := range list {
			list[i].hide(secrets)
		}
		return list, unset, nil
	}
	wrong := failed[0].explain(f.Path, cmp.Or(f.Source, string(f.Text)), p)
	if unset != nil {
		wrong.Hint = cmp.Or(wrong.Hint, "it may need --set "+unset[0]+"=VALUE")
	}
	return nil, nil, wrong
}

// mostFilled bounds the texts of all nodes together.
const mostFilled = 64 << 20

// fillAll goes on after a failure, so that one which needs more nodes hides no wrong name.
func fillAll(p servers.Profile, nodes int) (list []Node, failed []failure) {
	p.Set = maps.Clone(p.Set)
	for name, value := range p.Set {
		p.Set[name] = cmp.Or(value, "<"+name+">")
	}
	cluster := servers.Config{RunID: "0123456789abcdef", Nodes: nodes, Server: &p, SessionTimeout: time.Second}
	size, began, stopped := 0, time.Now(), false
	for id := int32(1); int(id) <= cluster.Size(); id++ {
		view, of := exampleView(cluster, id), cluster.Companion(id)
		p := p.For(of)
		fill := func(key string, texts ...string) (filled []string) {
			for _, text := range texts {
				if stopped {
					return texts
				}
				word, err := p.Fill(text, view)
				if size += len(word); size > mostFilled || time.Since(began) > userfile.FillWithin {
					err = fmt.Errorf("%w: with the others, it takes more than %d MiB or %s", userfile.ErrTemplate, mostFilled>>20, userfile.FillWithin)
				}
				if stopped = errors.Is(err, userfile.ErrTemplate); err != nil {
					failed = append(failed, failure{section(of, key), text, err, of})
				}
				filled = append(filled, word)
			}
			return filled
		}
		n := Node{Name: cluster.Name(id), Command: fill("command", p.Command...), Env: map[string]string{}, Files: map[string]string{}}
		for _, words := range p.Prepare {
			n.Prepare = append(n.Prepare, fill("prepare", words...))
		}
		if of != nil {
			for _, words := range of.Setup {
				n.Setup = append(n.Setup, fill("setup", words...))
			}
		}
		for _, name := range slices.Sorted(maps.Keys(p.Env)) {
			n.Env[name] = fill("env", p.Env[name])[0]
		}
		for _, name := range slices.Sorted(maps.Keys(p.Files)) {
			n.Files[view.Files+"/"+name] = fill("files", p.Files[name])[0]
		}
		fill("needs", p.Needs...)
		fill("data", p.Data)
		list = append(list, n)
	}
	return list, failed
}

// section is the top-level key below which a text of a node or a companion stands.
func section(of *servers.Companion, key string) string {
	switch {
	case of == nil:
		return key
	case of.IsGateway():
		return servers.GatewayName
	}
	return "companions"
}

// exampleView gives each node a hundred ports. As among processes, the addresses by which others
// reach a node are not those that it binds.
func exampleView(c servers.Config, id int32) servers.NodeView {
	const bound, proxied = 20000, 30000
	addresses := func(base int, of int32) map[string]string {
		all := map[string]string{}
		for i, name := range slices.Sorted(maps.Keys(c.Server.For(c.Companion(of)).Ports)) {
			all[name] = "127.0.0.1:" + strconv.Itoa(base+100*int(of)+i)
		}
		return all
	}
	v := c.View(id)
	v.Data, v.Shared = "/tmp/soak-example/"+c.Name(id), "/tmp/soak-example/all-nodes/shared"
	v.Files, v.Program, v.Listen, v.Clients = v.Data+"/files", "soak", addresses(bound, id), addresses(proxied, id)[servers.PortClient]
	for other := int32(1); int(other) <= c.Size(); other++ {
		peer := addresses(proxied, other)
		c.Show(&v, other, peer[servers.PortClient], peer)
	}
	return v
}

// checkNames refuses a template that no cluster can fill. Other failures may depend on the number
// of nodes or on a value, so they are left to the start.
func checkNames(name string, text []byte, p servers.Profile) error {
	_, failed := fillAll(p, 3)
	for _, f := range failed {
		if f.certain() {
			source, _ := userfile.Text(text) // it was read before
			return f.explain(name, source, p)
		}
	}
	return nil
}
