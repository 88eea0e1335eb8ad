package jobs

import (
	"fmt"

	"soak/internal/version"
)

// Build tells programs apart that would not give the same results.
type Build struct {
	Version string `json:"version"`
	Commit  string `json:"commit"` // or version.Unknown
	Probe   string `json:"probe"`  // a digest of what the program makes of fixed input
}

// differs says how an image's build is unlike this one, "" if it is not.
func (b Build) differs(image Build) string {
	switch {
	case !(version.Info{Version: b.Version, Commit: b.Commit}).Built(image.Version, image.Commit):
		return fmt.Sprintf("has soak %s (commit %s), and this is %s (commit %s)", image.Version, image.Commit, b.Version, b.Commit)
	case b.Probe != image.Probe:
		return fmt.Sprintf("has another build of soak %s: it simulates or judges the same seed differently", image.Version)
	}
	return ""
}
