package harmless

import (
	"regexp"
	"strings"

	"soak/internal/input/secret"
)

// This file has the forms of Kafka's values. A line that was joined to a value fits none of them.

const (
	// reference is a place that a config provider, a shell or a template fills in.
	reference = `\$\{[\w:./-]*\}|\$\((?:[^()="]|\([^()="]*\))*\)|\{\{[^{}="]*\}\}|<%=[^%="]*%>|` + "`[^`=\"]*`"
	// text is a word, a host or a path. A path may have a blank within one of its folders.
	text = `(?:[\pL\pN_./\\*+~$%<>{}()"'-]|` + reference + `|@\w+@| [\w()-]+[/\\])`
	// address is as in "1@host:9093", "SSL://[::1]:9093" or "zk:2181/kafka".
	address = `(?:` + text + `+://|(?:\d+|\$\w+|` + reference + `)@)?(?:\[[[:xdigit:]:.]*\]|` + text + `*)` +
		`(?::(?:-?\d{1,5}(?:/` + text + `*)?|[$/\\{<%@_]` + text + `*|` + reference + `)["']?)?`
	// protocolOfListener is an entry of listener.security.protocol.map.
	protocolOfListener = `["']?[\w-]+ ?: ?[A-Za-z_]+["']?`

	// numberOrSwitch also has the usual mistakes, such as "8MB" and "yes", and a script's placeholder.
	numberOrSwitch = `["']?(?:[-+]?[\d._]*(?:[eE][-+]?\d+)?[A-Za-z]{0,5}|[A-Z_]+|\d*(?:[$@%<{_]|` + reference + `)(?:` + text + `|@)*)["']?`

	principalText = `(?:[^=;#\\\n]|\\.)*`
	attribute     = `(?:[A-Za-z]+|(?:OID\.)?[\d.]+) ?=#?` + principalText
	principal     = `["']?\w+:(?:` + principalText + `|` + attribute + `(?:[,+] *` + attribute + `)*)|` + reference + `|`
	mappingRule   = `["']?(?:DEFAULT|RULE:(?:\\.|[^\\/])*/(?:\\.|[^\\/])*/[LU]?)["']?|` + reference + `|`
	metricPattern = `(?:[^\s=]|[:,(|]\w+=)*`
)

// listOf matches the first item of a list, with its separator.
func listOf(item, separator string) *regexp.Regexp {
	first := regexp.MustCompile(`^\s*(?:` + item + `)(?:\s*` + separator + `\s*|\s+|$)`)
	first.Longest() // a reference may have a blank
	return first
}

var (
	plainList = listOf(protocolOfListener+`|`+address, ",")
	scalar    = listOf(numberOrSwitch, "$")
	ofMetrics = listOf(metricPattern, "$")

	grammars = map[string]*regexp.Regexp{
		"super.users":                 regexp.MustCompile(`^\s*(?:` + principal + `)\s*(?:;|$)`),
		"ssl.principal.mapping.rules": listOf(mappingRule, ","),
		"metrics.jmx.include":         ofMetrics, "metrics.jmx.exclude": ofMetrics,
		"metrics.jmx.whitelist": ofMetrics, "metrics.jmx.blacklist": ofMetrics,
	}
)

// cut keeps the items at the start of a value that fit a grammar. The mask after them is as invalid
// for Kafka as the text that it replaces, and it still shows where a comment began.
func cut(value string, grammar *regexp.Regexp) string {
	rest := value
	for rest != "" {
		item := grammar.FindString(rest)
		if item == "" || secret.RunsOn(item) {
			break
		}
		rest = rest[len(item):]
		if !strings.HasSuffix(strings.TrimSpace(item), ",") && !strings.HasSuffix(item, ";") {
			break // a blank ends the list
		}
	}
	kept := value[:len(value)-len(rest)]
	switch {
	case rest == "":
		return value
	case strings.HasPrefix(rest, "#"):
		return kept + "#" + secret.Mask
	}
	return kept + secret.Mask
}
