package configfile

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"soak/internal/kafka/kafkarelease"
)

// This file checks a node against the release of Kafka that its files name.

const controllerNamesKey = "controller.listener.names"

var (
	minorTag   = regexp.MustCompile(`:\d+\.\d+$`)
	namesRoles = regexp.MustCompile(`(?i)process[._]roles`)
)

// release is the Kafka that the image's tag names. An unknown image may count its own builds.
func (img image) release() string {
	name, _, _ := strings.Cut(img.name, "@")
	switch {
	case img.pattern == nil && !strimziImage.MatchString(name):
		return ""
	case minorTag.MatchString(name):
		name += ".0"
	case strings.HasSuffix(name, ":4"): // each 4.x is as strict as 4.0
		name += ".0.0"
	}
	return kafkarelease.OfTag(name)
}

// forgetImage is for a node whose image is built or replaced, so that its name shows neither the
// release nor what the start script gets.
func (n *Node) forgetImage() {
	n.Release, n.Refusals = "", nil
}

func isLatest(image string) bool {
	name := path.Base(image)
	return strings.HasSuffix(name, ":latest") || !strings.ContainsAny(name, ":@")
}

// releaseBefore is false if the files name no release.
func (n Node) releaseBefore(major, minor int) bool {
	return n.Release != "" && kafkarelease.Before(n.Release, major, minor)
}

// needsZooKeeper reports whether the node is in ZooKeeper mode, and nothing unseen gives it roles.
func (n Node) needsZooKeeper() bool {
	mayGetRoles := n.has(roles) || n.HiddenSource() != "" || namesRoles.MatchString(n.program)
	return !mayGetRoles && (n.has(zooKeeperKey) || slices.Contains(n.Parts, ZooKeeper))
}

// ZooKeeperOn4 says that a release of Kafka 4 does not start with some files, and what to do.
func ZooKeeperOn4(files, release string) (why, hint string) {
	why = fmt.Sprintf("%s is for ZooKeeper mode, and Kafka %s does not start with it", files, release)
	return why, "migrate to KRaft first, on Kafka 3.9; then test Kafka 4 with the new files"
}

// CheckRelease refuses a node with which the release that its files name does not start.
func (n Node) CheckRelease(files string) error {
	if n.Release == "" {
		return nil
	}
	if n.needsZooKeeper() && !n.releaseBefore(4, 0) {
		why, hint := ZooKeeperOn4(files, n.Release)
		return problem("", hint, "%s (%s has that release)", why, n.Name)
	}
	if why := n.releaseMistake(); why != "" {
		return problem(files, "name a newer release, or correct that setting", "Kafka %s does not start with the settings of %s: %s", n.Release, n.Name, why)
	}
	return nil
}

// releaseMistake names a setting that only a newer release accepts.
func (n Node) releaseMistake() string {
	const protocolKey, metadataKey = "inter.broker.protocol.version", "metadata.version"
	key, level := metadataKey, n.Operated[metadataKey]
	if n.needsZooKeeper() {
		key, level = protocolKey, n.Settings[protocolKey]
	}
	var major, minor int
	if _, err := fmt.Sscanf(level, "%d.%d", &major, &minor); err == nil && n.releaseBefore(major, minor) {
		return fmt.Sprintf("%s needs Kafka %d.%d", key, major, minor)
	}
	if !n.Verbatim || !n.has(roles) || !n.releaseBefore(3, 9) {
		return ""
	}
	if n.has(bootstrapKey) && !n.has(votersKey) {
		return "a dynamic quorum, without " + votersKey + ", needs Kafka 3.9"
	}
	advertised := "," + strings.ReplaceAll(n.Outline("advertised.listeners"), " ", "")
	if strings.Contains(advertised, ","+cmp.Or(n.Settings[controllerNamesKey], unknownPart)+"://") {
		return "the controllers' listener in advertised.listeners needs Kafka 3.9"
	}
	return ""
}
