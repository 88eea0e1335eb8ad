package configfile

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Any text parses as properties. This file names the forms that would be misread that way.

var otherForms = []struct {
	name    string
	endings string
	pattern *regexp.Regexp
	// A file of properties may have such a line by mistake, and Kafka would still start with it.
	weak bool
}{
	{"Terraform or other HCL", ".tf .tfvars .hcl .nomad", regexp.MustCompile(`(?m)^[ \t]*((resource|module|variable|data|job|provider)( +"[^"\n]*")+|locals|terraform) *\{|^[ \t]*\w+ *= *<<-?\w+$`), false},
	{"a script that writes a file", "", regexp.MustCompile(`(?m)^[^#\n]*\b(cat|tee)\b.*<<`), true},
	{"XML", ".xml", regexp.MustCompile(`\A\s*<[?!\w]`), false},
	{"Markdown", ".md", regexp.MustCompile("(?m)^```"), true},
	{"a patch", ".diff .patch", regexp.MustCompile(`(?m)^@@ -\d`), false},
	{"INI or TOML", ".toml", regexp.MustCompile(`(?m)^\[[^\]\n]+\]\]?[ \t]*$`), true},
	{"nested YAML, such as Helm values", "", regexp.MustCompile(`(?m)^[\w-]+:[ \t|>-]*\n[ \t]+\S`), true},
	{"source code", ".py .rb .pp .go .java .js .ts .nix .jsonnet .cue .bicep", regexp.MustCompile(`(?m)^[ \t]*[})\]]+[,;]?[ \t]*$`), true},
}

// refuseOtherForm returns an error for a form that is not read. A script of variables may have
// sections, blocks and other files in it.
func refuseOtherForm(path, text string, ofVariables bool) error {
	ending := strings.ToLower(filepath.Ext(path))
	for _, form := range otherForms {
		excused := form.weak && (ofVariables || ending == ".properties")
		if slices.Contains(strings.Fields(form.endings), ending) || !excused && form.pattern.MatchString(text) {
			return refuseForm(path, form.name)
		}
	}
	return nil
}

func refuseForm(path, name string) error {
	return problem(path, "copy the brokers' settings into a file of properties, as min.insync.replicas=2; or "+describeHint, "this looks like %s, which --config does not read", name)
}
