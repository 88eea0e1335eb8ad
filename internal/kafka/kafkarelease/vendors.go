package kafkarelease

import (
	"regexp"
	"strings"

	"soak/history/kafkabugs"
	"soak/internal/text/hinted"
)

var (
	clientsJar = regexp.MustCompile(`^kafka-clients-(\d+\.\d+\.\d+)([.-][\w.-]+)?\.jar$`)
	// Strimzi's tags begin with the operator's version.
	versionTag     = regexp.MustCompile(`^(?:.*-kafka-|2\.1[123]-|v)?(\d+\.\d+\.\d+)(?:$|[.-])`)
	confluentImage = regexp.MustCompile(`(^|/)(cp-[\w-]+|confluent-local)$`)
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

// ofConfluent maps a version of Confluent Platform to Kafka's; "" if that is older than any release
// that Soak starts.
func ofConfluent(version string) string {
	logged := version + "-ccs"
	if release := kafkabugs.ApacheRelease(logged); release != logged {
		return release
	}
	return ""
}

// CheckApache is Check for a version that must be one of Apache Kafka. It refuses a vendor's
// number.
func CheckApache(version string) error {
	if err := Check(version); err != nil {
		return err
	}
	newest := NewestPatches()[len(NewestPatches())-1]
	major := func(v string) string { first, _, _ := strings.Cut(v, "."); return first + ".0.0" }
	if Compare(major(version), major(newest)) <= 0 {
		return nil
	}
	hint := "the newest that it knows is " + newest
	if own := ofConfluent(version); own != "" && Compare(own, newest) <= 0 {
		hint = "Confluent Platform " + Minor(version) + " has Kafka " + Minor(own) + ", so give " + own
	}
	return &hinted.Problem{Msg: "Soak does not know the settings of Kafka " + version + ", nor its bugs", Hint: hint}
}
