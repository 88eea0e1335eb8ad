// Package kafkarelease brings releases of Apache Kafka into the user's cache folder, with Maven or
// from Apache's archive. Package launch calls it for --release and --set home. It also tries
// whether Java and the cached jars work, for that package and for soak doctor. It starts no server.
//
//	home, err := kafkarelease.Fetch(ctx, "4.4.0", logf) // the jars are in home/libs
package kafkarelease

import (
	"fmt"
	"regexp"

	"soak/internal/text/hinted"
)

const (
	// Example is the release that hints name.
	Example = "4.4.0"
	// Profile is the built-in profile that starts a release.
	Profile = "kafka"
	// Libs is the folder of a release that has its jars.
	Libs = "libs"
	// Listed is the hint for a release that does not exist.
	Listed = "https://kafka.apache.org/downloads lists the releases"
)

// A version becomes part of a path, a command and an image's name.
var versionPattern = regexp.MustCompile(`^(0|[1-9]\d?)(\.(0|[1-9]\d?)){2}$`)

// Check refuses a text that is no version.
func Check(version string) error {
	if !versionPattern.MatchString(version) {
		return &hinted.Problem{Msg: fmt.Sprintf("%q is no release of Kafka", version), Hint: "give all three numbers, such as " + Example + " or 3.9.2"}
	}
	return nil
}

// Before reports whether a checked version is older than major.minor.
func Before(version string, major, minor int) bool {
	var a, b int
	_, _ = fmt.Sscanf(version, "%d.%d", &a, &b) // it is checked
	return a < major || a == major && b < minor
}

// Image is the name of a release's official image.
func Image(version string) string { return "apache/kafka:" + version }
