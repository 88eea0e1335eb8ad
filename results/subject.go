package results

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"path/filepath"
	"strings"

	"soak/history"
	"soak/results/narrate"
)

// Subject is what runs must have in common to be one history. A new build or version of a server is
// the same subject; other settings or another attached cluster are not.
type Subject struct {
	Name     string `json:"name"`               // "Kafka", "reference broker"
	Settings string `json:"settings,omitempty"` // a digest of what else tells subjects apart
}

// SubjectOf a run.
func SubjectOf(run *history.Run) Subject {
	name, apart := "reference broker", []string(nil)
	switch {
	case run.Attached != nil:
		name = "attached cluster"
		for _, b := range run.Attached.Brokers {
			apart = append(apart, b.Address)
		}
		if len(apart) > 0 {
			name = "cluster at " + apart[0]
		}
	case run.Server != nil:
		name, apart = cmp.Or(run.Server.Software, filepath.Base(run.Server.Profile)), run.Server.Lines()
	}
	if run.App != nil && len(run.App.Command) > 0 {
		name = narrate.AppName(run.App) + " with " + name
		apart = append(append(apart, run.App.Inputs...), run.App.Outputs...)
	}
	if len(apart) == 0 {
		return Subject{Name: name}
	}
	sum := sha256.Sum256([]byte(strings.Join(apart, "\n")))
	return Subject{name, hex.EncodeToString(sum[:4])}
}
