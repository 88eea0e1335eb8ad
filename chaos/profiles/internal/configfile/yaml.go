package configfile

import (
	"regexp"
	"strings"

	"soak/internal/yamlfile"
)

// yaml reads the forms that are YAML or JSON.
func (r Reader) yaml(path string, raw []byte) ([]Node, error) {
	docs, err := yamlfile.Documents(path, raw)
	if err != nil {
		if template.Match(raw) {
			return nil, problem(path, "give the output of helm template; or "+describeHint, "this is a template, not yet YAML")
		}
		return nil, err
	}
	byKind := map[string][]yamlfile.Node{}
	for _, d := range docs {
		for _, resource := range append(d.At("items").Items(), d) { // kubectl prints several as a list
			if kind := resource.At("kind").Text(); kind != "" && kind != "List" {
				byKind[kind] = append(byKind[kind], resource)
			}
		}
	}
	switch {
	case len(docs) == 0:
		return nil, nil
	case len(byKind) > 0:
		return r.kubernetes(path, byKind)
	case len(docs) > 1:
		return nil, problem(path, "leave one of them; of a Compose file, "+flattenHint, "it holds %d documents, and none is a Kubernetes resource", len(docs))
	case docs[0].Has("services"), docs[0].Has("include"):
		return r.compose(path, composeFile{docs[0], mergeTag.MatchString(decode(raw))})
	}
	if n, is := flat(path, docs[0]); is {
		return []Node{n}, nil
	}
	return nil, problem(path, "copy the brokers' settings into a file of properties, as min.insync.replicas=2; or "+describeHint, "this looks like %s, which --config does not read", formOf(docs[0]))
}

var (
	template     = regexp.MustCompile(`\{\{-?\s*(\.Values|if |include )`)
	settingsFile = regexp.MustCompile(`^(server|broker|controller|kafka)[\w-]*\.(properties|config)$`)
)

// formOf names a form that is not read, because what it makes of its fields depends on a chart or a
// tool.
func formOf(doc yamlfile.Node) string {
	switch items := doc.Items(); {
	case len(items) > 0 && items[0].Has("Config"):
		return "the output of docker inspect"
	case len(items) > 0:
		return "a list"
	case len(doc.Fields()) == 0:
		return "plain text in a file that is named as YAML"
	}
	return "Helm values or other nested settings"
}

// flat reads a mapping of settings, or of KAFKA_* variables.
func flat(name string, mapping yamlfile.Node) (Node, bool) {
	all, odd := mapping.Texts()
	vars, named := variables{}, false
	for key, text := range all {
		if strings.Contains(text, "\n") && buried.MatchString(text) {
			return Node{}, false // a file within the file
		}
		vars[key], named = value{text: text}, named || settingName.MatchString(key) && !strings.Contains(text, "\n")
	}
	n := vars.node(name, "")
	if named {
		n = Node{Name: name, Settings: all}
	}
	return n, odd == "" && len(n.Settings) > 0
}
