package accept

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/results"
	"soak/results/gate"
	"soak/results/huntreport"
)

// stored is a result in a folder.
type stored struct {
	dir     string
	made    time.Time // by its own record, in whole seconds as the names of runs have them
	written time.Time // by its file, which a copy changes
}

// Newest is the folder of the last result below parent; "" if there is none.
func Newest(parent string) string {
	var all []stored
	add := func(dir, file string, made time.Time) {
		info, err := os.Stat(filepath.Join(dir, file))
		if err == nil {
			all = append(all, stored{dir, made.Truncate(time.Second), info.ModTime()})
		}
	}
	for _, hunt := range huntreport.List(parent) {
		add(hunt.Dir, huntreport.File, hunt.Ended())
	}
	for _, g := range gate.List(parent) {
		add(g.Dir, gate.ResultFile, g.Ended)
	}
	for _, dir := range foldersIn(parent) {
		add(dir, results.VerdictFile, timeOfRun(dir))
		info, err := os.Stat(filepath.Join(dir, campaignFile))
		if err == nil && !exists(filepath.Join(dir, huntreport.File)) {
			lastKept := timeOfRun(results.LatestIn(dir))
			add(dir, campaignFile, cmp.Or(lastKept, info.ModTime()))
		}
	}
	if all == nil {
		return ""
	}
	return slices.MaxFunc(all, func(a, b stored) int { return cmp.Or(a.made.Compare(b.made), a.written.Compare(b.written)) }).dir
}

// timeOfRun is the time in the name of a run's folder; zero if it has none.
func timeOfRun(dir string) time.Time {
	stamp, _, _ := strings.Cut(filepath.Base(dir), "-")
	made, _ := time.Parse("20060102T150405Z", stamp)
	return made
}

// foldersIn leaves out latest, which is a link to another of them, or a copy.
func foldersIn(parent string) (all []string) {
	entries, _ := os.ReadDir(filepath.Clean(parent)) // a missing folder has no result
	for _, entry := range entries {
		if entry.Name() != results.Latest {
			all = append(all, filepath.Join(parent, entry.Name()))
		}
	}
	return all
}
