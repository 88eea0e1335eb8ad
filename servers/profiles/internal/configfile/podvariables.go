package configfile

import (
	"cmp"
	"maps"
	"regexp"
	"strconv"
	"strings"

	"soak/internal/input/yamlfile"
)

// This file has the variables that Kubernetes itself gives a pod.

// serviceLinks are the variables NAME_PORT that the pod gets for the Services of its namespace.
// A Service without a cluster address has none.
func (p pod) serviceLinks() variables {
	links := variables{}
	if p.spec.At("enableServiceLinks").Text() == "false" {
		return links
	}
	for _, s := range p.services {
		hasAddress := s.At("spec.clusterIP").Text() != "None" && s.At("spec.type").Text() != "ExternalName"
		if hasAddress && mayShareNamespace(s, p.owner) {
			name := strings.ToUpper(strings.ReplaceAll(resourceName(s), "-", "_"))
			links[name+"_PORT"] = value{text: "tcp://", service: resourceName(s)}
		}
	}
	return links
}

var (
	// templateVariable is what envsubst, a template or a config provider may still fill in.
	templateVariable = regexp.MustCompile(`\$\{[\w.:/-]+\}|\$\w+|\{\{|<%`)
	idVariable       = regexp.MustCompile(`^KAFKA_(CFG_)?(NODE|BROKER)_ID$`)
)

// valuesIn returns the variables under env as the pod with this ordinal gets them. A value has
// unknownPart for what the files do not show.
func (p pod) valuesIn(container yamlfile.Node, ordinal int) map[string]string {
	values := map[string]string{}
	for _, entry := range container.At("env").Items() {
		text := podReference.ReplaceAllStringFunc(entry.At("value").Text(), func(reference string) string {
			return cmp.Or(values[strings.Trim(reference, "$()")], unknownPart)
		})
		switch field := entry.At("valueFrom.fieldRef.fieldPath").Text(); {
		case strings.Contains(field, "apps.kubernetes.io/pod-index"):
			text = strconv.Itoa(ordinal)
		case field == "metadata.name", strings.Contains(field, "statefulset.kubernetes.io/pod-name"):
			text = "the pod's name"
		case field != "" && !strings.Contains(field, "["): // only a label or an annotation can be a number
			text = "the pod's " + field
		case entry.Has("valueFrom"), len(text) > longestValue:
			text = unknownPart
		}
		values[entry.At("name").Text()] = text
	}
	return values
}

// checkIDs refuses an id that Kubernetes fills in, if it is no number or does not fit the voters.
func (p pod) checkIDs(container yamlfile.Node, img image, n Node) error {
	const hint = "take the id from the label apps.kubernetes.io/pod-index, which counts from 0; or compute it in the container's command"
	first, _ := strconv.Atoi(p.owner.At("spec.ordinals.start").Text()) // 0 by default
	count, _ := strconv.Atoi(p.replicas())
	for ordinal := first; ordinal < first+min(count, mostNodes); ordinal++ {
		values := p.valuesIn(container, ordinal)
		for _, name := range texts(container.At("env"), "name") {
			m := idVariable.FindStringSubmatch(name)
			if m == nil || !img.keeps(m[2]+"_ID") {
				continue
			}
			if why := n.mistakeWithID(strings.ToLower(m[2])+".id", values[name], img); why != "" {
				return problem(p.path, hint, "Kafka does not start in %s: %s", p.name, why)
			}
		}
	}
	return nil
}

// mistakeWithID says why Kafka refuses the node with this text as its id; "" if it may accept it.
func (n Node) mistakeWithID(key, text string, img image) string {
	isFilledIn := n.Unresolved[key] != nil || strings.Contains(n.Settings[key], "$")
	if !isFilledIn || strings.Contains(text, unknownPart) || templateVariable.MatchString(text) {
		return ""
	}
	if _, err := strconv.Atoi(text); err != nil {
		if strings.Contains(text, "$") {
			return key + " must be a whole number, and no shell expands a value under env"
		}
		return key + " must be a whole number, and a pod's name or address is none"
	}
	n.Settings = maps.Clone(n.Settings)
	n.Settings[key] = text
	n.Scripted = !img.keeps("VOTERS") || !img.keeps("ROLES")
	return n.QuorumMistake()
}
