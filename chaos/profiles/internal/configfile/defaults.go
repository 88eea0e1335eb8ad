package configfile

import (
	"cmp"
	"path"
	"regexp"
	"strings"
)

// This file has what a node gets where its files say nothing. The other defaults that rules go by
// are the same in all releases, and package inspect has them.

// KafkaDefault is the origin of a value that nobody has set.
const KafkaDefault = "Kafka's defaults"

// sampleSettings are those by which Kafka's sample file is less safe than Kafka's defaults.
// Bitnami's image starts from that file.
var sampleSettings = []string{
	"offsets.topic.replication.factor", "transaction.state.log.replication.factor", "transaction.state.log.min.isr",
}

var (
	sourceCommand = regexp.MustCompile(`(?m)(?:^|[;&|]|-\w*c|then|do)[\s"']*(?:source|\.)[ \t]+["']?([\w/.${}-]+)`)
	imageScript   = regexp.MustCompile(`^/(etc/(confluent|kafka)/docker|opt/bitnami/scripts)/`)
)

// sourcedFile names a file that a command reads variables from; "" if it is the image's own, or
// among those that are shown.
func sourcedFile(command string, shown map[string]mountedFile) string {
	for _, m := range sourceCommand.FindAllStringSubmatch(command, -1) {
		if _, is := shown[path.Base(m[1])]; !is && !imageScript.MatchString(m[1]) {
			return m[1]
		}
	}
	return ""
}

// HiddenSource names something that may override the node's defaults, and that the files do not
// show; "" if there is none.
func (n Node) HiddenSource() string {
	switch {
	case len(n.Secrets) > 0:
		return "the Secret " + n.Secrets[0]
	case n.sourced != "":
		return "the file " + n.sourced
	case n.DynamicOnly:
		return "the broker's own file"
	}
	return ""
}

// useKafkaDefaults is for a node to whose settings no image adds.
func (n *Node) useKafkaDefaults() {
	n.defaultFolder = value{text: "/tmp/kafka-logs", file: KafkaDefault}
}

// useImageDefaults adds what the start script of an image sets. With a file of the user's, or a
// command that starts Kafka itself, the script's own file is not used.
func (n *Node) useImageDefaults(image, command string, hasFile bool) {
	origin := "the image " + image
	switch direct := strings.Contains(command, "kafka-server-start"); {
	case n.HiddenSource() != "": // it may override any of them
	case direct && hasFile, !direct && strings.Contains(image, "apache/kafka"):
		n.useKafkaDefaults()
	case direct:
		n.assume("the file that Kafka starts with in %s has only Kafka's defaults", origin)
	case strings.Contains(image, "confluentinc/"):
		n.defaultFolder = value{text: "/var/lib/kafka/data", file: origin}
	case !strings.Contains(image, "bitnami"):
		n.assume("the image %s adds no settings of its own", cmp.Or(image, "of "+n.Name))
	case !hasFile:
		n.defaultFolder = value{text: "/bitnami/kafka/data", file: origin}
		for _, key := range sampleSettings {
			if !n.has(key) {
				n.set(key, value{text: "1", file: origin})
			}
		}
	}
}
