package run

import (
	"errors"
	"os"
	"path/filepath"

	"soak/internal/input/night"
)

const (
	newestKept = 3
	// sameKept bounds the folders of rounds that the same checkers refuse: a bug may show in each.
	sameKept = 10
)

// keptRounds prunes the folders of a night. It keeps the newest ones, and violated ones with the
// round before each.
type keptRounds struct {
	newest   []keptRound
	violated map[string]int // rounds that are kept, by checker
}

type keptRound struct {
	folder  string // "": it has none
	forGood bool
}

func (k *keptRounds) add(dir string, r night.Round) (err error) {
	this := keptRound{folder: r.Folder}
	if k.violated == nil {
		k.violated = map[string]int{}
	}
	for _, v := range r.Broken {
		k.violated[v.Checker]++
		this.forGood = this.forGood || k.violated[v.Checker] <= sameKept
	}
	if before := len(k.newest) - 1; this.forGood && before >= 0 {
		k.newest[before].forGood = true
	}
	for k.newest = append(k.newest, this); len(k.newest) > newestKept; k.newest = k.newest[1:] {
		if oldest := k.newest[0]; !oldest.forGood && oldest.folder != "" {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, oldest.folder)))
		}
	}
	return err
}
