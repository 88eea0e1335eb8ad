package profiles

import (
	"slices"
	"strings"

	"soak/chaos"
	"soak/internal/secret"
)

// Secrets collects those that the nodes of a profile are given: in variables, commands, files, the
// user's settings, and the environment that they inherit.
func Secrets(p *chaos.Profile, inherited []string) *secret.Set {
	var words []string
	var files []map[string]string
	variables := slices.Clone(inherited)
	for ; p != nil; p = p.Next {
		variables = appendPairs(variables, p.Set)
		for reference, value := range p.Resolved {
			name := "value" // only its form can give it away
			if slices.ContainsFunc(strings.Split(strings.Trim(reference, "${}"), ":"), secret.Concerns) {
				name = "secret"
			}
			variables = append(variables, name+"="+value)
		}
		nodes, _ := fillAll(*p, 1) // the driver says what is wrong with a template
		for _, n := range nodes {
			words = slices.Concat(words, n.Command, slices.Concat(n.Prepare...), slices.Concat(n.Setup...))
			variables, files = appendPairs(variables, n.Env), append(files, n.Files)
		}
	}
	return secret.Find(words, variables, files...)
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
