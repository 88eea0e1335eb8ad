package reproduce

import (
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"soak/history"
	"soak/internal/input/consent"
	"soak/internal/input/runfiles"
)

// checkInside refuses a folder with a link that leads out of it, or with a pipe or a device. Soak's
// import makes none, but tar does. Logs are never part of a try, so they may lie elsewhere.
func checkInside(dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if e.Type().IsRegular() || e.IsDir() || e.Name() == "logs" {
			continue
		}
		if info, err := root.Stat(e.Name()); err != nil || !info.Mode().IsRegular() && !info.IsDir() {
			return problem("remove it, or copy the file there", "%s is no file of this run's folder", filepath.Join(dir, e.Name()))
		}
	}
	return err
}

// recordedInPlace recognises the user's own runs of releases that did not note them, which soak
// replay must go on taking. The files are the user's, and the kernel's times of change show that
// the folder grew while its run went on. No archive can set those times.
func recordedInPlace(dir string, r *history.Run) bool {
	notedNone := consent.NotedNoRuns(r.Version)
	if !notedNone || len(r.Phases) == 0 || runfiles.Imported(dir) {
		return false
	}
	changes := map[string]time.Time{}
	entries, _ := os.ReadDir(dir) // without them, nothing is shown
	for _, e := range entries {
		var stat unix.Stat_t
		if unix.Lstat(filepath.Join(dir, e.Name()), &stat) == nil && int(stat.Uid) == os.Getuid() {
			changes[e.Name()] = time.Unix(stat.Ctim.Unix())
		}
	}
	return grewDuring(r, changes)
}

const (
	clockSlack  = 30 * time.Second // for making the folder, and for removing the cluster
	shortestRun = 5 * time.Second
)

// grewDuring reports whether a file last changed at a run's start, and its description at its end.
func grewDuring(r *history.Run, changes map[string]time.Time) bool {
	last := r.Phases[len(r.Phases)-1]
	began, ended := time.Unix(0, r.Phases[0].Start), time.Unix(0, max(last.Start, last.End))
	described := changes[history.RunFile]
	for _, at := range changes {
		if at.Sub(began).Abs() < clockSlack && described.Sub(at) >= shortestRun {
			return described.Sub(ended).Abs() < clockSlack
		}
	}
	return false
}
