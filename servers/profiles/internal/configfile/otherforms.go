package configfile

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Any text parses as properties. This file names the forms that would be misread that way.

// These forms have a hint of their own.
const (
	nestedYAML     = "nested YAML, such as Helm values"
	nestedSettings = "Helm values or other nested settings"
	dockerInspect  = "the output of docker inspect"
)

const helmHint = "helm template NAME CHART -f values.yaml > all.yaml, which Soak reads"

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
	{nestedYAML, "", regexp.MustCompile(`(?m)^[\w-]+:[ \t|>-]*\n[ \t]+\S`), true},
	{"source code", ".py .rb .pp .go .java .js .ts .nix .jsonnet .cue .bicep", regexp.MustCompile(`(?m)^[ \t]*[})\]]+[,;]?[ \t]*$`), true},
}

// otherPrograms have files of properties too.
var otherPrograms = []struct {
	name    string
	pattern *regexp.Regexp
}{
	{"the settings of a client, or of Connect", regexp.MustCompile(`(?m)^[ \t]*((kafkastore|spring)\.[\w.-]+|bootstrap\.servers)[ \t]*=`)},
	{"the settings of ZooKeeper", regexp.MustCompile(`(?m)^[ \t]*(dataDir|clientPort)[ \t]*=`)},
	{"the settings of log4j", regexp.MustCompile(`(?m)^[ \t]*(log4j\.)?rootLogger\b`)},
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
	ofBroker := ofVariables || nodeSetting.MatchString(text) || safetySettingIn(text) != ""
	for _, program := range otherPrograms {
		if !ofBroker && program.pattern.MatchString(text) {
			return refuseForm(path, program.name)
		}
	}
	return nil
}

func refuseForm(path, name string) error {
	hint := "copy the brokers' settings into a file of properties, as min.insync.replicas=2"
	switch name {
	case nestedYAML, nestedSettings:
		hint = strings.Replace(helmHint, "values.yaml", path, 1) + "; or give the files that your tool writes"
	case dockerInspect:
		hint = "docker exec CONTAINER env > kafka.env, which Soak reads"
	}
	return problem(path, hint+"; or "+describeHint, "this looks like %s, which --config does not read", name)
}

var (
	redpandaSign = regexp.MustCompile(`(?m)(redpandadata|vectorized)/redpanda([:@"'\s]|$)|^redpanda:|redpanda\.(com|vectorized\.io)/v\d|redpanda,?\s+start`)
	kafkaSign    = regexp.MustCompile(`(?i)process[._]roles|zookeeper[._]connect`)
)

// areOfRedpanda reports whether the files describe nodes of Redpanda, and none of Kafka.
func areOfRedpanda(files []inputFile) bool {
	anyHas := func(sign *regexp.Regexp) bool {
		return slices.ContainsFunc(files, func(f inputFile) bool { return sign.MatchString(decode(f.raw)) })
	}
	return anyHas(redpandaSign) && !anyHas(kafkaSign)
}
