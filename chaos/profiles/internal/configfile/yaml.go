package configfile

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"soak/internal/yamlfile"
	"soak/workloads/connect/properties"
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

// kubernetes reads the operator's resource, or else ConfigMaps.
func (r Reader) kubernetes(path string, byKind map[string][]yamlfile.Node) ([]Node, error) {
	if found := byKind[r.Kind]; found != nil {
		return r.resource(path, found, byKind["KafkaTopic"])
	}
	// A pod's variables and start scripts may override any ConfigMap.
	if byKind["StatefulSet"] == nil && byKind["Deployment"] == nil && byKind["Pod"] == nil {
		if nodes, err := configMaps(path, byKind["ConfigMap"]); nodes != nil || err != nil {
			return nodes, err
		}
	}
	return nil, problem(path, "give the brokers' ConfigMap alone, or their file of properties; or in a broker's pod: "+describeHint,
		"it holds no resource of the kind %s, only %s", cmp.Or(r.Kind, "that has settings"), strings.Join(slices.Sorted(maps.Keys(byKind)), ", "))
}

func resourceName(resource yamlfile.Node) string {
	return cmp.Or(resource.At("metadata.name").Text(), "one without a name")
}

func (r Reader) resource(path string, found, topics []yamlfile.Node) ([]Node, error) {
	var names []string
	for _, resource := range found {
		names = append(names, resourceName(resource))
	}
	hint := fmt.Sprintf("a resource of the kind %s has its settings at %s", r.Kind, r.At)
	all, odd := found[0].At(r.At).Texts()
	switch {
	case len(found) > 1:
		return nil, problem(path, "leave one of them", "it holds %d resources of the kind %s: %s", len(found), r.Kind, strings.Join(names, ", "))
	case odd != "":
		return nil, problem(path, hint, "%s: %s is not a single value", r.At, odd)
	case len(all) == 0:
		return nil, problem(path, hint, "%s has no settings at %s", names[0], r.At)
	}
	return []Node{{Name: names[0], Settings: all, Topics: withOwnSafety(topics)}}, nil
}

// withOwnSafety names the topic resources of Strimzi that override the brokers' safety settings.
func withOwnSafety(topics []yamlfile.Node) (names []string) {
	for _, topic := range topics {
		keys := slices.Collect(maps.Keys(topic.At("spec.config").Fields()))
		if slices.ContainsFunc(keys, func(key string) bool { return safetySettingIn(key+"=") != "" }) {
			names = append(names, resourceName(topic))
		}
	}
	return names
}

// configMaps reads the files of properties that ConfigMaps hold, or the entries of the only one.
func configMaps(path string, all []yamlfile.Node) ([]Node, error) {
	if len(all) > mostNodes {
		return nil, problem(path, "leave those of the brokers", "it has more than %d ConfigMaps", mostNodes)
	}
	var files, entries []Node
	for _, m := range all {
		data, before := m.At("data").Fields(), len(files)
		for _, file := range slices.Sorted(maps.Keys(data)) {
			name := resourceName(m) + "/" + file
			if !settingsFile.MatchString(file) {
				if key := safetySettingIn(data[file].Text()); key != "" {
					return nil, problem(path, "give the brokers' file of properties; or "+describeHint, "%s sets %s, and only a pod says whether brokers read it", name, key)
				}
				continue
			}
			settings, err := properties.Parse([]byte(data[file].Text()))
			if err != nil {
				return nil, problem(path, "", "%s: %v", name, err)
			}
			files = append(files, Node{Name: name, Settings: settings})
		}
		if n, is := flat(resourceName(m), m.At("data")); is && len(files) == before {
			entries = append(entries, n)
		}
	}
	nodes := append(entries, files...)
	if len(entries) > 0 && len(nodes) > 1 {
		return nil, problem(path, "leave one of them; or "+describeHint, "the ConfigMaps %s and %s both hold settings, and only a pod says how they combine", nodes[0].Name, nodes[1].Name)
	}
	return nodes, nil
}
