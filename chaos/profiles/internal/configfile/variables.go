package configfile

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Prefixes of the variables that images turn into settings.
const (
	plainPrefix   = "KAFKA_" // apache/kafka, Confluent's images and most others
	bitnamiPrefix = "KAFKA_CFG_"
)

// Stray is a variable with the prefix of another image.
type Stray struct {
	Variable, Right string // its name, and the one that the image would read
	Key, Value      string // the setting that was meant
}

// value is the value of a variable, or why it has none on this machine.
type value struct {
	text string
	err  error
	from []string // the variables that were put into it
	file string   // in which it stands

	outline string // with err: the text, with unknownPart for each variable that is missing
}

// variables are a container's environment.
type variables map[string]value

// noSetting matches variables for start scripts and the JVM, and those that Kubernetes adds for
// services.
var noSetting = regexp.MustCompile(`^KAFKA_((\w+_)?OPTS|(TOOLS_)?LOG4J\w*|JMX_\w+|VERSION|HOME|DEBUG|(KRAFT_)?CLUSTER_ID|ENABLE_KRAFT|CREATE_TOPICS\w*|(\w+_)?SERVICE_(HOST|PORT\w*)|(\w+_)?PORT_\d\w*)$`)

// bitnamiAlias matches the few settings that Bitnami's image also reads with the plain prefix,
// which then wins. Neither the minimum ISR nor unclean elections are among them.
var bitnamiAlias = regexp.MustCompile(`^(PROCESS_ROLES|(BROKER|NODE)_ID|(ADVERTISED_)?LISTENERS|` +
	`(DEFAULT|OFFSETS_TOPIC)_REPLICATION_FACTOR|TRANSACTION_STATE_LOG_(MIN_ISR|REPLICATION_FACTOR)|` +
	`(DELETE_TOPIC|AUTO_CREATE_TOPICS)_ENABLE|LOG_FLUSH_INTERVAL_(MESSAGES|MS)|(LOG_SEGMENT|MESSAGE_MAX|SOCKET_\w+)_BYTES|` +
	`NUM_(PARTITIONS|(IO|NETWORK)_THREADS|RECOVERY_THREADS_PER_DATA_DIR))$`)

var separators = strings.NewReplacer("___", "-", "__", "_", "_", ".")

// prefix returns the prefix that an image reads. For an unknown image, the variables show it.
func (v variables) prefix(image string) string {
	switch {
	case strings.Contains(image, "bitnami"):
		return bitnamiPrefix
	case strings.Contains(image, "apache/kafka"), strings.Contains(image, "confluentinc/"):
		return plainPrefix
	}
	for name := range v {
		if strings.HasPrefix(name, bitnamiPrefix) {
			return bitnamiPrefix
		}
	}
	return plainPrefix
}

// node translates the variables as an image does. image is "" if it is not known.
func (v variables) node(name, image string) Node {
	n := newNode(name)
	prefix := v.prefix(image)
	for _, variable := range slices.Sorted(maps.Keys(v)) {
		rest, ours := strings.CutPrefix(variable, plainPrefix)
		rest = strings.TrimPrefix(rest, "CFG_")
		key, text := separators.Replace(strings.ToLower(rest)), strings.TrimSpace(v[variable].text)
		_, plain := v[plainPrefix+rest]
		aliased := plain && prefix == bitnamiPrefix && bitnamiAlias.MatchString(rest)
		switch err := v[variable].err; {
		case !ours, key == "", aliased && variable == prefix+rest:
		case text == "" && err == nil:
			n.emptied = append(n.emptied, key)
		case noSetting.MatchString(variable):
			n.Others = append(n.Others, variable)
		case variable != prefix+rest && !aliased:
			n.Strays = append(n.Strays, Stray{Variable: variable, Right: prefix + rest, Key: key, Value: text})
		default:
			trimmed := v[variable]
			trimmed.text = text
			n.set(key, trimmed)
		}
	}
	return n
}

// inFile notes the file of those variables that have none yet.
func (v variables) inFile(path string) variables {
	for name, found := range v {
		found.file = cmp.Or(found.file, path)
		v[name] = found
	}
	return v
}

// lookup finds a variable that has a value.
func (v variables) lookup(name string) (string, bool) {
	found, is := v[name]
	return found.text, is && found.err == nil
}

// lookupFunc finds a variable, as os.LookupEnv does.
type lookupFunc func(name string) (string, bool)

func either(first, second lookupFunc) lookupFunc {
	return func(name string) (string, bool) {
		if text, is := first(name); is {
			return text, true
		}
		return second(name)
	}
}
