// Package harmless says which parts of a user's Kafka settings Soak may print or store. It is an
// allow-list. People misspell the name of a password, and lose or add a backslash, so a secret can
// stand in any name and in any value. Package secret only finds those that stand where they belong.
//
//	harmless.Name("MIIEvQIBADANBg", "")                    // false
//	harmless.Value("ssl.key.pasword", "hunter2")           // "***"
//	harmless.Value("log.dirs", "/data ssl.key.password=x") // "/data ***"
//
// Its results are only for output. Rules and nodes get the real values, and a Screen then takes
// those out of the texts that quote them.
package harmless

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"soak/internal/input/secret"
	"soak/internal/kafka/kafkafacts"
	"soak/internal/text/nearest"
)

const password = "password"

var numericTypes = []string{"short", "int", "long", "double"}

// types has the type of each setting that a broker or a topic of any release has. It begins with
// those that the jars do not list.
var types = sync.OnceValue(func() map[string]string {
	all := map[string]string{
		"super.users": "string", "allow.everyone.if.no.acl.found": "boolean", "metadata.version": "string",
		"metrics.jmx.include": "string", "metrics.jmx.exclude": "string", "metrics.jmx.whitelist": "string", "metrics.jmx.blacklist": "string",
		"host.name": "string", "advertised.host.name": "string", "port": "int", "advertised.port": "int",
		"config.providers.class": "class",
	}
	for _, release := range kafkafacts.All() {
		for _, settings := range []map[string]kafkafacts.Setting{release.Topic, release.Broker} {
			for name, setting := range settings {
				all[name] = setting.Type
			}
		}
	}
	return all
})

var knownNames = sync.OnceValue(func() []string { return slices.Sorted(maps.Keys(types())) })

var (
	listenerPrefix = regexp.MustCompile(`^listener\.name\.[\w-]+\.((?i:plain|scram-sha-\d+|gssapi|oauthbearer)\.)?`)
	providerClass  = regexp.MustCompile(`^config\.providers\.[\w-]+\.class$`)
)

// plainName is a setting's name without its listener or its config provider.
func plainName(name string) string {
	if providerClass.MatchString(name) {
		return "config.providers.class"
	}
	return listenerPrefix.ReplaceAllString(name, "")
}

// IsKnown reports whether some release of Kafka has a setting.
func IsKnown(name string) bool { return types()[plainName(name)] != "" }

// IsPassword reports whether Kafka calls a setting a password.
func IsPassword(name string) bool { return types()[plainName(name)] == password }

var withDots = strings.NewReplacer("_", ".", "-", ".")

// meantType is the type of the setting that an unknown name nearly spells; "" if there is none.
func meantType(name string) string {
	const mostEdits, lettersPerEdit = 3, 6
	name = withDots.Replace(strings.ToLower(plainName(name)))
	return types()[nearest.Within(name, knownNames(), min(mostEdits, len(name)/lettersPerEdit))]
}

// word is one of a name, such as "s3", "log4j" or "clientCnxnSocket". Random text is none.
const word = `([a-z]{1,24}(\d{1,3}[a-z]{0,8})?([A-Z][a-z]{2,16}){0,4}|\d{1,4})`

var settingShape = regexp.MustCompile(`^` + word + `([_-]` + word + `)*\.` + word + `([._-]` + word + `)*$`)

// Name reports whether a setting's name may be shown. A line of a key, or the rest of a wrapped
// password, parses as a name too. Most such lines have no value.
func Name(name, value string) bool {
	switch {
	case IsKnown(name):
		return true
	case secret.RunsOn(name), continuesPassword(plainName(name)), strings.Trim(value, "= ") == "":
		return false
	}
	return settingShape.MatchString(plainName(name)) || meantType(name) != ""
}

// continuesPassword reports whether a name is that of a password, with more than a slip behind it.
func continuesPassword(name string) bool {
	const longestName = 100
	for end := range min(len(name)-1, longestName) {
		if types()[name[:end]] == password {
			return true
		}
	}
	return false
}

var (
	// noData matches nothing, a switch, and a reference to a value that is kept elsewhere.
	noData   = regexp.MustCompile(`^((?i:true|false)|` + reference + `)?$`)
	number   = regexp.MustCompile(`^-?\d+(\.\d+)?$`)
	quantity = regexp.MustCompile(`[._](ms|seconds|minutes|hours|bytes|size|count|threads|partitions|replicas|factor|isr|port|ratio)$`)
	// freeText matches the known settings that may have a token in an address or a command.
	freeText = regexp.MustCompile(`\.url$|\.cmd$|\.to\.local\.rules$|^sasl\.oauthbearer\.(client|assertion|expected|scope$)`)
)

// IsOpaque reports whether no part of a value may be shown. That holds for a password, and for a
// setting that Kafka does not know, unless its value is a switch or the number that its name
// promises.
func IsOpaque(name, value string) bool {
	kind := types()[plainName(name)]
	switch {
	case kind == password:
		return true
	case noData.MatchString(value):
		return false
	case kind != "":
		return freeText.MatchString(plainName(name))
	case !number.MatchString(value):
		return true
	}
	isNumeric := quantity.MatchString(name) || slices.Contains(numericTypes, meantType(name))
	return !isNumeric
}

// Value is what may be shown of a setting's value. secret.Mask stands for the rest.
func Value(name, value string) string {
	if IsOpaque(name, value) {
		return secret.Mask
	}
	if grammar, hasOwn := grammars[plainName(name)]; hasOwn {
		return cut(value, grammar)
	}
	if choices, isEnumeration := enumerations[plainName(name)]; isEnumeration {
		return cut(value, choices)
	}
	if ofPaths.MatchString(name) {
		return cut(value, pathList)
	}
	if kind := types()[plainName(name)]; kind == "boolean" || slices.Contains(numericTypes, kind) {
		return cut(value, scalar)
	}
	return cut(value, plainList)
}

// Joined is Value for a value whose parts stand on several lines. A stray backslash joins any line
// to a value, so a further line is shown only if it begins a new item of a list.
func Joined(name string, parts []string) string {
	value := strings.Join(parts, "")
	shown := Value(name, value)
	end := 0
	for i, part := range parts {
		isCut := shown != value && end >= len(shown)-len(secret.Mask)
		if isCut {
			break
		}
		if i > 0 && !beginsItem(name, value[:end], part) {
			return value[:end] + secret.Mask
		}
		end += len(part)
	}
	return shown
}

// beginsItem reports whether a line goes on with a list as people write it.
func beginsItem(name, before, line string) bool {
	before, line = strings.TrimSpace(before), strings.TrimSpace(line)
	if line == "" {
		return true
	}
	isSeparated := before == "" || strings.ContainsAny(before[len(before)-1:]+line[:1], ",;")
	_, isEnumeration := enumerations[plainName(name)]
	return isSeparated && (isEnumeration || newItem.MatchString(line))
}

// List is Value for a list of words, addresses or paths, such as a client's bootstrap.servers.
func List(value string) string { return cut(value, pathList) }

// Line reports whether a setting may be shown as it is written.
func Line(name, value string) bool { return Name(name, value) && Value(name, value) == value }
