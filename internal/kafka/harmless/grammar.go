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
	// letter is a part of a word or of a host's name.
	letter = `(?:[\pL\pN_.*+~$%<>{}()"'-]|` + reference + `|@\w+@)`
	// path may have a blank before a folder's last word, or before its number.
	path = `(?:[A-Za-z]:[/\\]|file:/)?(?:` + letter + `|[/\\]| (?:[A-Za-z][a-z]*|\(x86\))[/\\]| \d{1,3}\b)*`
	host = `(?:\[[[:xdigit:]:.]*\]|` + letter + `*)`
	port = `(?::(?:-?\d{1,5}|[$\\{<%@_]` + letter + `*|` + reference + `)["']?)?`
	// address is as in "1@host:9093" or "SSL://[::1]:9093". It has no path, as that of a webhook is
	// its secret.
	address = `(?:` + letter + `+://|(?:\d+|\$\w+|` + reference + `)@)?` + host + port
	// rack is as in "dc1:rack1", "/dc1/rack1" or "Rack A".
	rack = `[\w-]+(?::[\w-]+){1,3}|` + path + `(?: \w{1,2})?`
	// protocolOfListener is an entry of listener.security.protocol.map.
	protocolOfListener = `["']?[\w-]+ ?: ?[A-Za-z_]+["']?`

	// placeholder is what a script or a template replaces.
	placeholder = `[A-Z_]+|\d*(?:[$@%<{_]|` + reference + `)(?:` + letter + `|@)*`
	// numberOrSwitch also has the usual mistakes, such as "8MB" and "yes".
	numberOrSwitch = `["']?(?:[-+]?[\d._]*(?:[eE][-+]?\d+)?[A-Za-z]{0,5}|` + placeholder + `)["']?`

	// Only a distinguished name has blanks.
	userName      = `(?:[^\s=;:#\\]|://|` + reference + `)*`
	principalText = `(?:[^=;#\\\n]|\\.)*`
	attribute     = `(?:[A-Za-z]+|(?:OID\.)?[\d.]+) ?=#?` + principalText
	principal     = `["']?\w+:(?:` + userName + `|` + attribute + `(?:[,+] *` + attribute + `)*)|` + reference + `|`
	mappingRule   = `["']?(?:DEFAULT|RULE:(?:\\.|[^\\/])*/(?:\\.|[^\\/])*/[LU]?)["']?|` + reference + `|`
	metricPattern = `(?:[^\s=]|[:,(|]\w+=)*`
)

// listOf matches the first item of a list, with its separator.
func listOf(item, separator string) *regexp.Regexp {
	first := regexp.MustCompile(`^\s*(?:` + item + `)(?:\s*` + separator + `\s*|\s+|$)`)
	first.Longest() // a reference may have a blank
	return first
}

// oneOf matches the first item of a list that Kafka takes from a fixed set.
func oneOf(choices string) *regexp.Regexp {
	return listOf(`["']?(?:(?i:`+choices+`)|`+placeholder+`|)["']?`, ",")
}

var (
	// ofPaths matches the settings whose values have slashes.
	ofPaths = regexp.MustCompile(`\.(dirs?|location|file|path|cipher\.algorithm)$`)

	pathList  = listOf(address+`|`+path, ",")
	plainList = listOf(protocolOfListener+`|`+address, ",")
	scalar    = listOf(numberOrSwitch, "$")
	ofMetrics = listOf(metricPattern, "$")

	cleanupPolicies = oneOf(`compact|delete`)
	timestampTypes  = oneOf(`CreateTime|LogAppendTime`)
	storeTypes      = oneOf(`JKS|JCEKS|PKCS1[12]|P12|PEM|BCFKS`)
	tlsVersions     = oneOf(`(?:TLS|SSL)(?:v\d(?:\.\d|Hello)?)?`)
	mechanisms      = oneOf(`PLAIN|GSSAPI|OAUTHBEARER|SCRAM-SHA-\d{3}`)
	versions        = oneOf(`\d{1,2}(?:\.\d{1,2}){0,3}(?:-IV\d)?`)

	// enumerations have no room for a secret.
	enumerations = map[string]*regexp.Regexp{
		"compression.type":                      oneOf(`producer|uncompressed|none|gzip|snappy|lz4|zstd`),
		"process.roles":                         oneOf(`broker|controller`),
		"ssl.client.auth":                       oneOf(`none|requested|required|true|false`),
		"ssl.endpoint.identification.algorithm": oneOf(`https|ldaps|none`),
		"security.inter.broker.protocol":        oneOf(`(?:SASL_)?(?:PLAINTEXT|SSL)`),
		"metrics.recording.level":               oneOf(`INFO|DEBUG|TRACE`),
		"group.consumer.migration.policy":       oneOf(`bidirectional|upgrade|downgrade|disabled`),
		"group.coordinator.rebalance.protocols": oneOf(`classic|consumer|share|streams`),

		"log.cleanup.policy": cleanupPolicies, "cleanup.policy": cleanupPolicies,
		"log.message.timestamp.type": timestampTypes, "message.timestamp.type": timestampTypes,
		"ssl.keystore.type": storeTypes, "ssl.truststore.type": storeTypes,
		"zookeeper.ssl.keystore.type": storeTypes, "zookeeper.ssl.truststore.type": storeTypes,
		"ssl.protocol": tlsVersions, "ssl.enabled.protocols": tlsVersions,
		"zookeeper.ssl.protocol": tlsVersions, "zookeeper.ssl.enabled.protocols": tlsVersions,
		"sasl.enabled.mechanisms": mechanisms, "sasl.mechanism.inter.broker.protocol": mechanisms,
		"sasl.mechanism.controller.protocol": mechanisms, "metadata.version": versions,
		"inter.broker.protocol.version": versions, "log.message.format.version": versions,
	}

	// newItem matches a line that begins with an item of a list: an address, a path, a principal, a
	// rule, a class, a cipher suite, or a word too short for a secret.
	newItem = regexp.MustCompile(`^[\s,;]*(?:[\w-]+://|\d+@|/|\$\{|[A-Z]\w* ?:|(?:CN|OU|O|L|ST|C|DC)=|TLS_|DEFAULT\b|` +
		`(?:[\w.-]+:\d{1,5}|(?:[a-z]\w*\.){2,}[A-Z]\w*|\w{0,5})\s*(?:[,;/]|$))`)

	grammars = map[string]*regexp.Regexp{
		"super.users":                      regexp.MustCompile(`^\s*(?:` + principal + `)\s*(?:;|$)`),
		"broker.rack":                      listOf(rack, ","),
		"zookeeper.connect":                listOf(address+`(?:/`+path+`)?`, ","),
		"max.connections.per.ip.overrides": listOf(address+`|`+host+`:\d{1,10}`, ","),
		"ssl.principal.mapping.rules":      listOf(mappingRule, ","),
		"metrics.jmx.include":              ofMetrics, "metrics.jmx.exclude": ofMetrics,
		"metrics.jmx.whitelist": ofMetrics, "metrics.jmx.blacklist": ofMetrics,
	}
)

// cut keeps the items at the start of a value that fit a grammar. The mask after them still shows
// where a comment began.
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
