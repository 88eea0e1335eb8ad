package kafkarelease

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

var (
	clientsJar = regexp.MustCompile(`^kafka-clients-(\d+\.\d+\.\d+)([.-][\w.-]+)?\.jar$`)
	// Strimzi's tags begin with the operator's version.
	versionTag     = regexp.MustCompile(`^(?:.*-kafka-|2\.1[123]-|v)?(\d+\.\d+\.\d+)(?:$|[.-])`)
	confluentImage = regexp.MustCompile(`(^|/)(cp-[\w-]+|confluent-local)$`)

	confluentVersion = regexp.MustCompile(`^(\d\d?\.\d\d?\.\d+)(?:-\d+)?-(?:ccs|ce)$`)
)

// OfJar is the release of Apache Kafka that a jar of kafka-clients is from, also a vendor's; "" for
// any other file.
func OfJar(name string) string {
	m := clientsJar.FindStringSubmatch(name)
	switch {
	case m == nil || Check(m[1]) != nil:
		return ""
	case strings.Contains(m[2], "-ccs"), strings.Contains(m[2], "-ce"):
		return ofConfluent(m[1])
	}
	return m[1]
}

// OfVersion is the release of Apache Kafka behind the version that a node logs: "3.9.0" for
// Confluent's "7.9.2-ccs". Any other version is returned as it is.
func OfVersion(version string) string {
	m := confluentVersion.FindStringSubmatch(version)
	if m == nil {
		return version
	}
	return cmp.Or(ofConfluent(m[1]), version)
}

// OfTag is the release of Apache Kafka that an image's tag names; "" if it names none.
func OfTag(image string) string {
	image, _, _ = strings.Cut(image, "@")
	at := strings.LastIndex(image, ":")
	m := versionTag.FindStringSubmatch(image[at+1:])
	switch {
	case at < 0 || m == nil || Check(m[1]) != nil:
		return ""
	case confluentImage.MatchString(image[:at]):
		return ofConfluent(m[1])
	case Before(m[1], 2, 0), !Before(m[1], 5, 0): // the number of somebody's own build
		return ""
	}
	return m[1]
}

// ofConfluent maps a version of Confluent Platform to Kafka's. From 7.0 on, their major numbers
// differ by four. Their patch numbers are unrelated.
func ofConfluent(version string) string {
	first, rest, _ := strings.Cut(version, ".")
	minor, _, _ := strings.Cut(rest, ".")
	major, _ := strconv.Atoi(first) // it is checked
	if major < 7 {
		return "" // older than any release that Soak starts
	}
	return fmt.Sprintf("%d.%s.0", major-4, minor)
}
