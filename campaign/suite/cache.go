package suite

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"soak/history"
	"soak/history/failure"
	"soak/internal/input/runfiles"
)

// The cache has a file for each build, with the tries of each test by its digest. Only a survey of
// that build writes it. So what one pull request has seen never enters the verdict of another.

// CacheFolder is the name of the cache, below --out.
const CacheFolder = "suite-cache"

// cachedBuilds is how many the cache keeps. Each takes some megabytes.
const cachedBuilds = 8

type cache struct{ dir string }

// cachedTries are those of one build, by the digest of their test.
type cachedTries map[string][]failure.Try

func (c cache) file(b *Build) string { return filepath.Join(c.dir, b.identity+".json") }

// read returns no tries for a file that is missing or damaged. The tests then run again.
func (c cache) read(b *Build) cachedTries {
	tries := cachedTries{}
	text, err := runfiles.Read(c.file(b))
	if err != nil || json.Unmarshal(text, &tries) != nil || tries == nil {
		return cachedTries{}
	}
	for digest := range tries {
		tries[digest] = withoutFolders(tries[digest])
	}
	return tries
}

// store adds tries to those of a build. It leaves out a test that the machine has spoilt, which
// would otherwise stay blind for as long as the build is the baseline. But a server that fills an
// idle machine under a fault would do so again in each gate.
func (c cache) store(b *Build, surveyed cachedTries, wasBusy bool) error {
	all := c.read(b)
	for digest, tries := range surveyed {
		isLost := func(try failure.Try) bool {
			isOwnLoad := !wasBusy && strings.HasPrefix(try.Test, faultPrefix)
			return try.IsSpoilt && try.Outcome == failure.Undecided && !isOwnLoad
		}
		if len(tries) > 0 && !slices.ContainsFunc(tries, isLost) {
			all[digest] = withoutFolders(tries)
		}
	}
	text, err := json.Marshal(all)
	if err == nil {
		err = os.MkdirAll(c.dir, 0o755)
	}
	if err == nil {
		err = history.WriteFileAtomic(c.file(b), text)
	}
	c.prune()
	return err
}

func withoutFolders(tries []failure.Try) []failure.Try {
	tries = slices.Clone(tries)
	for i := range tries {
		tries[i].Folder = ""
	}
	return tries
}

// prune removes the oldest files. One that stays only takes space.
func (c cache) prune() {
	files, _ := filepath.Glob(filepath.Join(c.dir, "*.json")) // a folder with odd characters is not pruned
	written := map[string]int64{}
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			written[file] = info.ModTime().Unix()
		}
	}
	slices.SortFunc(files, func(a, b string) int { return int(written[b] - written[a]) })
	for _, file := range files[min(len(files), cachedBuilds):] {
		_ = os.Remove(file)
	}
}
