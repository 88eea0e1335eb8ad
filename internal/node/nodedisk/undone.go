package nodedisk

import (
	"cmp"
	"fmt"
	"slices"
)

// undoneChange is a change that a power loss has undone, and the call that it lacked.
type undoneChange struct {
	words string
	blame blameRank
}

// blameRank orders undone changes by how likely each is the server's mistake.
type blameRank int

const (
	afterFailedSync blameRank = iota
	unsyncedLog
	unsyncedName
	unsyncedSideFile
	syncUnderWay // a correct server has these too
)

// maxUndoneNamed keeps a line of faults.jsonl short.
const maxUndoneNamed = 12

func undoneWords(undone []undoneChange) []string {
	slices.SortStableFunc(undone, func(a, b undoneChange) int { return cmp.Compare(a.blame, b.blame) })
	var words []string
	for _, u := range undone {
		if len(words) < maxUndoneNamed {
			words = withText(words, u.words)
		}
	}
	return words
}

func (u *unsynced) undoneData(id fileID, name string, lost int64, ofLog bool) undoneChange {
	what := fmt.Sprintf("%d bytes written to %s were lost", lost, name)
	if lost == 0 {
		what = fmt.Sprintf("the truncation of %s was undone", name)
	}
	switch {
	case slices.ContainsFunc(u.changesOf(id), func(c dataChange) bool { return c.Dropped }):
		return undoneChange{words: what + ", as an fsync had failed, and no later one writes them", blame: afterFailedSync}
	case slices.Contains(u.Waiting, id):
		return undoneChange{words: what + ", as its fsync had not returned", blame: syncUnderWay}
	case ofLog:
		return undoneChange{words: what + ", as no fsync of it followed", blame: unsyncedLog}
	}
	return undoneChange{words: what + ", as no fsync of it followed", blame: unsyncedSideFile}
}

func (u *unsynced) undoneName(c nameChange, ofLog bool) undoneChange {
	what := "the creation of " + c.At.Path
	switch {
	case c.From.Path != "":
		what = fmt.Sprintf("the rename of %s to %s", c.From.Path, c.At.Path)
	case c.Call == Rename:
		what = "the rename to " + c.At.Path
	case c.Call == Unlink || c.Call == Rmdir:
		what = "the removal of " + c.At.Path
	}
	if slices.Contains(u.Waiting, c.At.Folder) {
		return undoneChange{words: what + " was undone, as the fsync of its folder had not returned", blame: syncUnderWay}
	}
	undone := undoneChange{words: what + " was undone, as its folder was never synced", blame: unsyncedName}
	if c.OfSynced {
		undone.words += " (the file was: only the letter of fsync(2) allows this, and ext4 and btrfs would keep it)"
	}
	if c.Call == Create && !ofLog { // it may be a lock, or still have a temporary name
		undone.blame = unsyncedSideFile
	}
	return undone
}
