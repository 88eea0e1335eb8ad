package configfile

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"soak/workloads/connect/properties"
)

// This file reads templates of properties, as Ansible, Puppet and Helm have them. It runs none:
// what a template fills in or makes conditional is unknown, as a variable that is not set.

var (
	templateMark      = regexp.MustCompile(`(?m)^[^#!\n]*?(\{\{.*\}\}|\{%.*%\}|<%.*%>)|\A\s*\{#`)
	templateComment   = regexp.MustCompile(`(?s)\{#.*?#\}|<%#.*?%>|\{\{-? */\*.*?\*/ *-?\}\}|\{\{ *ansible_managed.*?\}\}`)
	templateStatement = regexp.MustCompile(`\{%.*?%\}|<%[^=].*?%>|\{\{-? *(?:if|else|end|range|with)\b.*?\}\}`)
	templateValue     = regexp.MustCompile(`\{\{.*?\}\}|<%=.*?%>`)
	filledSetting     = regexp.MustCompile(`(?m)^[ \t]*([\w.]+)[ \t]*[=:].*?(\{\{|<%=)`)
	opensBlock        = regexp.MustCompile(`^\W*(if|for|unless|case|range|with)\b|\bdo\b`)
	closesBlock       = regexp.MustCompile(`^\W*end(if|for|with)?\b`)
	includesFile      = regexp.MustCompile(`^\W*(include|extends)\b`)
)

func isTemplateName(path string) bool {
	return slices.Contains([]string{".j2", ".jinja", ".jinja2", ".erb", ".tpl", ".tmpl"}, filepath.Ext(path))
}

// isTemplate takes more than braces in a value if the file is named as one that Kafka reads:
// they must stand where Kafka wants a number, or true or false.
func isTemplate(path, text string) bool {
	hasLogic := templateStatement.MatchString(text) || templateComment.MatchString(text)
	fillsTyped := slices.ContainsFunc(filledSetting.FindAllStringSubmatch(text, -1), func(m []string) bool {
		return wantedInstead(settingTypes()[m[1]], m[2]) != ""
	})
	return templateMark.MatchString(text) && (hasLogic || fillsTyped || filepath.Ext(path) != ".properties")
}

func refuseTemplate(path string) error {
	return problem(path, "give what it renders, such as the output of helm template NAME CHART; or "+describeHint, "this is a template, not yet YAML")
}

func parseTemplate(path, text string) ([]Node, error) {
	var plain strings.Builder
	n, depth := newNode(path), 0
	n.Files = []string{path}
	n.Literal, n.UnsetHint = true, "give the rendered file, or write the value into a copy of the template"
	for line := range strings.Lines(templateComment.ReplaceAllString(text, "")) {
		statements := templateStatement.FindAllString(line, -1)
		conditional := depth > 0 || slices.ContainsFunc(statements, opensBlock.MatchString)
		for _, statement := range statements {
			switch {
			case closesBlock.MatchString(statement):
				depth = max(0, depth-1)
			case opensBlock.MatchString(statement):
				depth++
			case includesFile.MatchString(statement):
				n.sourced = "the template"
			}
		}
		line = templateValue.ReplaceAllLiteralString(templateStatement.ReplaceAllString(line, ""), unknownPart)
		line = strings.TrimSpace(line)
		if conditional && line != "" && !strings.HasSuffix(line, `\`) && !strings.HasSuffix(line, unknownPart) {
			line += unknownPart
		}
		plain.WriteString(line + "\n")
	}
	all, err := properties.ParseText(plain.String())
	if err != nil {
		return nil, problem(path, "", "%v", err)
	}
	for key, text := range all {
		switch {
		case strings.HasPrefix(key, unknownPart): // it may be any setting
			n.sourced = "the template"
		case strings.Contains(key, unknownPart):
		case strings.Contains(text, unknownPart):
			n.set(key, value{err: Unset("the template fills it in"), outline: text, file: path})
		default:
			n.set(key, value{text: text, file: path})
		}
	}
	return []Node{n}, nil
}
