package configfile

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"soak/internal/input/yamlfile"
)

// isYAML reports whether a file is YAML or JSON.
func (f inputFile) isYAML() bool {
	text := decode(f.raw)
	return (hasYAMLName(f.path) || looksLikeYAML.MatchString(text)) && !ofRun(f.path) && !isDescribed(text)
}

func hasYAMLName(path string) bool {
	if isTemplateName(path) {
		path = strings.TrimSuffix(path, filepath.Ext(path))
	}
	return slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(path)))
}

// parseYAML fills in the documents of a file, if it is YAML.
func (f *inputFile) parseYAML() (err error) {
	if !f.isYAML() {
		return nil
	}
	f.docs, err = yamlfile.Documents(f.path, f.raw)
	if templateMark.Match(f.raw) && (err != nil || isTemplateName(f.path)) {
		return refuseTemplate(f.path)
	}
	if err != nil && hasServices.MatchString(decode(f.raw)) && !hereDocument.Match(f.raw) { // Compose's parser decides
		f.docs, f.notYAML = nil, err
		return nil
	}
	if err == nil {
		return nil
	}
	if hereDocument.Match(f.raw) {
		return problem(f.path, "save that text as a file, with its variables filled in", "this is a shell script with Kubernetes resources or other YAML inside")
	}
	// helm template prints a key twice without complaint, and the later value counts.
	docs, otherErr := yamlfile.DocumentsWithRepeats(f.path, f.raw)
	if f.docs = docs; otherErr == nil && f.resources() != nil {
		f.remark = "the last value of a repeated key counts (" + err.Error() + ")"
		return nil
	}
	if !hasYAMLName(f.path) {
		return cmp.Or(refuseOtherForm(f.path, decode(f.raw), false), otherErr, err)
	}
	return cmp.Or(otherErr, err)
}

func (f inputFile) isCompose() bool {
	return f.notYAML != nil || slices.ContainsFunc(f.docs, func(doc yamlfile.Node) bool { return doc.Has("services") || doc.Has("include") })
}

// flatYAML reads a file that is one mapping of settings.
func flatYAML(f inputFile) ([]Node, error) {
	switch {
	case len(f.docs) == 0:
		return nil, nil
	case len(f.docs) > 1:
		return nil, problem(f.path, "leave one of them", "it holds %d documents, and none is a Kubernetes resource", len(f.docs))
	}
	if n, is := flat(f.path, f.path, f.docs[0]); is {
		return []Node{n}, nil
	}
	return nil, refuseForm(f.path, formOf(f.docs[0]))
}

var (
	hasServices  = regexp.MustCompile(`(?m)^services:`)
	hereDocument = regexp.MustCompile(`(?m)^[^#\s].*<<-?[ \t]*["']?\w+`)
	settingsFile = regexp.MustCompile(`^(server|broker|controller|kafka)[\w-]*\.(properties|config)$`)
	plainFile    = regexp.MustCompile(`^[\w.-]+\.(properties|config|conf|cfg)$`)
	propertyLine = regexp.MustCompile(`^[a-z][\w.-]*[ \t]*=`)
	nodeSetting  = regexp.MustCompile(`(?m)^[ \t]*(process\.roles|controller\.quorum\.voters|log\.dirs|broker\.id)[ \t]*[=:]`)
)

// isNodeFile reports whether a file's content is the settings of a node.
func isNodeFile(name, text string) bool {
	return nodeSetting.MatchString(text) && (plainFile.MatchString(name) || hasOnlySettings(text))
}

// hasOnlySettings tells a file of properties from a script, whatever its name is.
func hasOnlySettings(text string) bool {
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", "")) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") && !propertyLine.MatchString(line) {
			return false
		}
	}
	return true
}

// isSettingsFile also goes by the name alone.
func isSettingsFile(name, text string) bool {
	isTemplate := settingsFile.MatchString(strings.TrimSuffix(name, filepath.Ext(name))) && hasOnlySettings(text)
	return settingsFile.MatchString(name) || isTemplate || isNodeFile(name, text)
}

// formOf names a form that is not read, because what it makes of its fields depends on a chart or a
// tool.
func formOf(doc yamlfile.Node) string {
	switch items := doc.Items(); {
	case len(items) > 0 && items[0].Has("Config"):
		return dockerInspect
	case len(items) > 0:
		return "a list"
	case len(doc.Fields()) == 0:
		return "plain text in a file that is named as YAML"
	}
	return nestedSettings
}

// flat reads a mapping of settings, or of KAFKA_* variables.
func flat(name, file string, mapping yamlfile.Node) (Node, bool) {
	all, odd := mapping.Texts()
	vars, named := variables{}, false
	for key, text := range all {
		if strings.Contains(text, "\n") && buried.MatchString(text) {
			return Node{}, false // a file within the file
		}
		vars[key], named = value{text: text, file: file}, named || settingName.MatchString(key) && !strings.Contains(text, "\n")
	}
	n := vars.node(name, image{})
	n.Unseen = anyImage
	if named {
		n = nodeWith(name, file, all)
	}
	return n, odd == "" && len(n.Settings) > 0
}
