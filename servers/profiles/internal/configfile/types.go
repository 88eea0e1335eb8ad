package configfile

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"soak/internal/kafka/kafkafacts"
)

// This file checks values as Kafka parses them. Their ranges differ between releases, so package
// upgrade checks those.

// settingTypes has the type of each setting of the newest broker, and of two more that rules go by.
var settingTypes = sync.OnceValue(func() map[string]string {
	all := map[string]string{"rlmm.config.remote.log.metadata.topic.replication.factor": "short", "zookeeper.connect": "string"}
	for key, setting := range kafkafacts.Newest().Broker {
		all[key] = setting.Type
	}
	return all
})

// IsSetting reports whether Kafka's brokers have a setting of this name.
func IsSetting(key string) bool { return settingTypes()[key] != "" }

// scriptPlaceholder is a word that a start script may replace, such as BROKER_ID.
var scriptPlaceholder = regexp.MustCompile(`^\W*[A-Z_]*\W*$|[$@]`)

// TypeMistake says why Kafka refuses a value of the node; "" if it refuses none.
func (n Node) TypeMistake() string {
	for _, key := range slices.Sorted(maps.Keys(n.Settings)) {
		if why := n.typeMistakeIn(key); why != "" {
			return why
		}
	}
	return ""
}

// dropMistyped makes such values unknown if an unknown image has them, as its script may fix them.
// A safety setting stays, without its quotes or its comment: an unsafe value must not vanish.
func (n *Node) dropMistyped() {
	for key, text := range n.Settings {
		why := n.typeMistakeIn(key)
		if why == "" || n.Unseen == "" {
			continue
		}
		meant, _, _ := strings.Cut(text, "#")
		meant = strings.Trim(meant, `"' `)
		if safetyName.MatchString(key) && wantedInstead(settingTypes()[key], meant) == "" {
			n.Settings[key] = meant
			n.assume("%s corrects a value that Kafka would refuse (%s)", n.Unseen, why)
			continue
		}
		delete(n.Settings, key)
		n.assume("%s corrects a value that Kafka would refuse, so Soak leaves it out (%s)", n.Unseen, why)
	}
}

func (n Node) typeMistakeIn(key string) string {
	text := strings.TrimSpace(n.Settings[key])
	wanted := cmp.Or(wantedInstead(settingTypes()[key], text), wantedChoice(key, text))
	written, _, _ := strings.Cut(text, " #")
	replaced := n.Scripted && (key == "node.id" || key == "broker.id" || scriptPlaceholder.MatchString(text))
	if wanted == "" || n.Live || n.Unresolved[key] != nil || replaced || placeholder.MatchString(written) {
		return ""
	}
	why := fmt.Sprintf("%s must be %s", key, wanted)
	if strings.Contains(text, "#") {
		why += "; a comment behind a value is a part of it"
	} else if strings.ContainsAny(text, `"'`) {
		why += "; quotes are a part of the value"
	}
	return why
}

// choices are those that all releases have in common, and that none extends.
var choices = map[string][]string{
	"log.cleanup.policy":         {"compact", "delete"},
	"log.message.timestamp.type": {"CreateTime", "LogAppendTime"},
}

func wantedChoice(key, text string) string {
	for word := range strings.SplitSeq(text, ",") {
		if word = strings.TrimSpace(word); choices[key] != nil && word != "" && !slices.Contains(choices[key], word) {
			return strings.Join(choices[key], " or ")
		}
	}
	return ""
}

// wantedInstead describes the values of a type; "" if the text is one of them.
func wantedInstead(kind, text string) string {
	if bits, is := map[string]int{"short": 16, "int": 32, "long": 64}[kind]; is {
		if _, err := strconv.ParseInt(text, 10, bits); err != nil {
			return fmt.Sprintf("a whole number of %d bits", bits)
		}
	}
	if _, err := strconv.ParseFloat(strings.TrimRight(text, "dDfF"), 64); err != nil && kind == "double" {
		return "a number"
	}
	if kind == "boolean" && !strings.EqualFold(text, "true") && !strings.EqualFold(text, "false") {
		return "true or false"
	}
	return ""
}
