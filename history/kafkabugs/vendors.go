package kafkabugs

import (
	"fmt"
	"regexp"
	"strconv"
)

var confluentVersion = regexp.MustCompile(`^(\d\d?)\.(\d\d?)\.\d+(?:-\d+)?-(?:ccs|ce)$`)

// ApacheRelease is the release of Apache Kafka behind the version that a node logs: "3.9.0" for
// Confluent's "7.9.2-ccs". From 7.0 on, their major numbers differ by four, and their patch numbers
// are unrelated. Any other version is returned as it is.
func ApacheRelease(version string) string {
	const firstMapped, ahead = 7, 4
	m := confluentVersion.FindStringSubmatch(version)
	if m == nil {
		return version
	}
	major, _ := strconv.Atoi(m[1]) // the pattern has checked it
	if major < firstMapped {
		return version
	}
	return fmt.Sprintf("%d.%s.0", major-ahead, m[2])
}
