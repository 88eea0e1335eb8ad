// Package clientprotocol limits clients to the requests of an older release of Kafka. Scenarios
// check a release's name with it, and runs make their clients' options from it.
package clientprotocol

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
)

// oldest is the lowest limit. kafka-go takes none, and sends no request that is newer than this.
const oldest = "2.4"

// Check refuses a release that clients cannot be limited to. "" is no limit.
func Check(release string) error {
	if release == "" || kversion.FromString(release) != nil && !older(release, oldest) {
		return nil
	}
	newest := oldest
	for _, known := range kversion.VersionStrings() {
		if older(newest, known) {
			newest = strings.TrimPrefix(known, "v")
		}
	}
	return fmt.Errorf("%q is no release of Kafka from %s to %s", release, oldest, newest)
}

// Newest is the newest version of a request that a release knows. It reports false if there is no
// limit, or if the release lacks the request.
func Newest(release string) func(key int16) (int16, bool) {
	if release == "" {
		return func(int16) (int16, bool) { return 0, false }
	}
	return kversion.FromString(release).LookupMaxKeyVersion
}

// Options limit a franz-go client to the oldest of the releases. "" among them is no limit, and
// the others must be known.
func Options(releases ...string) []kgo.Opt {
	limit := ""
	for _, r := range releases {
		if r != "" && (limit == "" || older(r, limit)) {
			limit = r
		}
	}
	if limit == "" {
		return nil
	}
	return []kgo.Opt{kgo.MaxVersions(kversion.FromString(limit))}
}

func older(a, b string) bool {
	aMajor, aMinor := numbers(a)
	bMajor, bMinor := numbers(b)
	return aMajor < bMajor || aMajor == bMajor && aMinor < bMinor
}

// numbers leaves out the patch release, which changes no request.
func numbers(release string) (major, minor int) {
	_, _ = fmt.Sscanf(strings.TrimPrefix(release, "v"), "%d.%d", &major, &minor) // 0.0 if unknown
	return major, minor
}

// currentTransactions is the first release with EndTxn 5, whose epoch rises with each transaction.
const currentTransactions = "4.0"

// OlderTransactions reports whether clients with this limit speak the protocol before that.
func OlderTransactions(release string) bool {
	return release != "" && older(release, currentTransactions)
}
