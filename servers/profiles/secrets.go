package profiles

import (
	"slices"
	"strings"

	"soak/internal/input/secret"
	"soak/servers"
)

// Inputs are all that the nodes of a profile are given, and so where their secrets are: commands,
// variables as NAME=VALUE, and files. Variables begin with the inherited ones, and include what the
// references in the user's settings stand for.
func Inputs(p *servers.Profile, inherited []string) (words, variables []string, files map[string]string) {
	variables, files = slices.Clone(inherited), map[string]string{}
	for ; p != nil; p = p.Next {
		variables = appendPairs(variables, p.Set)
		for reference, value := range p.Resolved {
			name := "value" // only its form can give it away
			if slices.ContainsFunc(strings.Split(strings.Trim(reference, "${}"), ":"), secret.Concerns) {
				name = "secret"
			}
			variables = append(variables, name+"="+value)
		}
		const some = 3 // the first node's texts may lack what the others need to join it
		nodes, failed := fillAll(*p, some)
		for _, f := range failed { // it may only need more nodes
			files["unfilled"] += f.text + "\n"
		}
		for _, n := range nodes {
			words = slices.Concat(words, n.Command, slices.Concat(n.Prepare...), slices.Concat(n.Setup...))
			variables = appendPairs(variables, n.Env)
			for path, text := range n.Files {
				files[path] += text + "\n" // an upgrade has the same paths
			}
		}
	}
	return words, variables, files
}

func appendPairs(pairs []string, values map[string]string) []string {
	for name, value := range values {
		pairs = append(pairs, name+"="+value)
	}
	return pairs
}

// hide takes the secrets out of a node that is shown.
func (n *Node) hide(secrets *secret.Set) {
	for _, words := range slices.Concat([][]string{n.Command}, n.Prepare, n.Setup) {
		copy(words, secrets.HideAll(words))
	}
	for name, value := range n.Env {
		n.Env[name] = strings.TrimPrefix(secrets.Hide(secret.Field(name, value)), name+"=")
	}
	for path, text := range n.Files {
		n.Files[path] = secrets.Hide(text)
	}
}
