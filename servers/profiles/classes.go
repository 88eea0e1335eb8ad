package profiles

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"soak/internal/input/secret"
)

// kafkaClass matches the name of a class in Kafka's own packages.
var kafkaClass = regexp.MustCompile(`^(org\.apache\.)?kafka(\.[a-z]\w*)+\.[A-Z][\w$]*$`)

// NamedClass is a class of Kafka's own that a setting names.
type NamedClass struct {
	Key, Class, Origin string
	KRaft              bool // its node has process.roles
	ZooKeeper          bool // its node runs with ZooKeeper
}

// KafkaClasses lists the classes of Kafka's own in the settings of all nodes, whether a run takes
// those settings or not.
func (l *Laid) KafkaClasses() (all []NamedClass) {
	for _, n := range l.nodes {
		for _, key := range slices.Sorted(maps.Keys(n.Settings)) {
			// Such a plugin has jars of its own.
			if n.Settings[strings.TrimSuffix(key, "name")+"path"] != "" {
				continue
			}
			for _, class := range classesIn(key, n.Settings[key]) {
				all = append(all, NamedClass{
					Key:       key,
					Class:     class,
					Origin:    n.Origin[key],
					KRaft:     n.Settings[kafkaRoles] != "",
					ZooKeeper: l.inZooKeeperMode(n),
				})
			}
		}
	}
	return all
}

// classesIn takes no password for a class. A login begins with the class of its module.
func classesIn(key, value string) []string {
	words := strings.Fields(strings.ReplaceAll(value, ",", " "))
	if strings.HasSuffix(key, "jaas.config") {
		words = words[:min(1, len(words))]
	} else if secret.Is(key, value) && !strings.Contains(key, "class") {
		return nil
	}
	return slices.DeleteFunc(words, func(word string) bool { return !kafkaClass.MatchString(word) })
}
