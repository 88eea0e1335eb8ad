package accept

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/campaign/gate"
	"soak/internal/input/localfile"
	"soak/results"
	"soak/results/huntreport"
)

// stored is a result in a folder.
type stored struct {
	dir     string
	made    time.Time // by its own record, in whole seconds as the names of runs have them
	written time.Time // by its file, which a copy changes
}

// Newest returns the folder of the newest result below parent; "" if there is none. It goes by the
// time that each result records. The time of its file breaks a tie, or stands in for a lost name.
func Newest(parent string) string {
	var all []stored
	addIfExists := func(dir, file string, made time.Time) {
		info, err := os.Stat(filepath.Join(dir, file))
		if err == nil {
			all = append(all, stored{dir, cmp.Or(made, info.ModTime()).Truncate(time.Second), info.ModTime()})
		}
	}
	for _, hunt := range huntreport.List(parent) {
		addIfExists(hunt.Dir, huntreport.File, hunt.Ended())
	}
	for _, g := range gate.List(parent) {
		addIfExists(g.Dir, gate.ResultFile, g.Ended)
	}
	for _, command := range suggesting {
		dir := filepath.Join(parent, command)
		var kept suggestion
		if text, err := lastObject(filepath.Join(dir, fileOf(command))); err == nil {
			_ = json.Unmarshal(text, &kept) // Open says what is wrong with it
		}
		addIfExists(dir, fileOf(command), kept.Made)
	}
	for _, dir := range pathsIn(parent) {
		addIfExists(dir, results.VerdictFile, timeOfRun(dir)) // only a run has this file
		journal, err := os.Stat(filepath.Join(dir, campaignFile))
		isCampaign := err == nil && !localfile.Exists(filepath.Join(dir, huntreport.File)) // hunts have a journal too
		if isCampaign {
			lastRunTime := timeOfRun(results.LatestIn(dir))
			addIfExists(dir, campaignFile, cmp.Or(lastRunTime, journal.ModTime())) // it may have kept no run
		}
	}
	if all == nil {
		return ""
	}
	byTime := func(a, b stored) int { return cmp.Or(a.made.Compare(b.made), a.written.Compare(b.written)) }
	return slices.MaxFunc(all, byTime).dir
}

// timeOfRun is the time in the name of a run's folder; zero if it has none.
func timeOfRun(dir string) time.Time {
	stamp, _, _ := strings.Cut(filepath.Base(dir), "-")
	made, _ := time.Parse("20060102T150405Z", stamp)
	return made
}

// pathsIn lists the paths of all that parent contains, except latest, which is a link to another
// result or a copy of it.
func pathsIn(parent string) (all []string) {
	entries, _ := os.ReadDir(filepath.Clean(parent)) // a missing folder has no result
	for _, entry := range entries {
		if entry.Name() != results.Latest {
			all = append(all, filepath.Join(parent, entry.Name()))
		}
	}
	return all
}
