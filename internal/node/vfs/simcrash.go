package vfs

import (
	"bytes"
	"maps"
	"path"
	"slices"
)

// Crash is the end of a process (SIGKILL) at a virtual time that is not before the last Begin: calls stamped later did not
// happen, the others did, synced or not, since the kernel lives on. A write that was under way keeps whole pages of 4 KiB
// in proportion to the time it had. Open files and locks of that boot are dead. The next operation begins at t or later.
func (s *Sim) Crash(t int64) {
	s.stop(t)
	s.root.eachKnown(map[*simNode]bool{}, func(n *simNode) {
		n.undo(t)
		if n.failedSync > 0 { // see SyncError
			n.lose("", nil)
			n.failedSync = 0
		}
	})
}

// Choose answers a number in [0, N) for a choice; others are taken modulo N. It must be a pure function of the choice, or
// of state that is asked in the same order each time: a Sim asks in a fixed order.
type Choose func(SimChoice) int

// pick is the answer to a choice that there is, brought into its range. A nil Choose takes the
// oldest.
func (choose Choose) pick(c SimChoice) int {
	if choose == nil || c.N < 2 {
		return 0
	}
	return (choose(c)%c.N + c.N) % c.N
}

// SimChoice is one thing that a loss of power leaves open: N versions of it existed since the last sync, the oldest
// being 0, which is always the one that was synced.
type SimChoice struct {
	What   SimLoss
	Path   string // with slashes from the root
	Offset int64  // of a sector
	N      int    // 2 or more
}

// SimLoss says what of a file system a choice is about.
type SimLoss uint8

// What there is to choose. The rules of fsync leave nothing else open.
const (
	LossSector SimLoss = iota // which version of a sector is found; Offset is its place
	LossSize                  // which length of a file
	LossName                  // which file (or none) stands at a name
)

// SectorBytes is what a disk writes whole or not at all.
const SectorBytes = 512

// PowerLoss is Crash, and then the loss of what the kernel held: of everything not synced by t, choose says what
// is found; nil finds nothing of it. The model is as unkind as POSIX allows, within what a journaling file system keeps whole:
//
//   - Each sector of 512 bytes is found in one of the versions that it had since the file's last sync, independent of other
//     sectors, so later writes may survive earlier ones. A version never has a later write of the sector without an earlier one.
//   - The length is one of those that the file had since then, also one in the middle of a write at a sector's boundary.
//     Bytes within it that no found sector has are zeros.
//   - A cut (Truncate, Create of an existing file) belongs to the length: with a length from before the cut the old bytes may be
//     found again, but those of the sector that the cut went through may be zeros; with a later one they are gone.
//   - Synced bytes are never lost, unless they were cut.
//   - Each name of a directory is found as it was at one time since the directory's last sync, independent of other names. But
//     a rename within one directory is found whole or not at all. Across directories both must be synced, or the file may be
//     found at both names, or lost.
//
// Afterwards all that was found is durable.
func (s *Sim) PowerLoss(t int64, choose Choose) {
	s.stop(t)
	s.root.powerLoss("", t, choose)
}

// Hurry has calls that were to take until later than t be done at t: what they changed is as old as that.
func (s *Sim) Hurry(t int64) {
	s.root.eachKnown(map[*simNode]bool{}, func(n *simNode) {
		n.last, n.failedSync = min(n.last, t), min(n.failedSync, t+1)
		for i := range n.names {
			n.names[i].stamp = min(n.names[i].stamp, t)
		}
		for i := range n.changes {
			n.changes[i].start, n.changes[i].stamp = min(n.changes[i].start, t), min(n.changes[i].stamp, t)
		}
	})
}

// stop ends a boot.
func (s *Sim) stop(t int64) {
	if t < s.settled {
		panic("vfs: a crash before the last operation began")
	}
	s.boot++
	clear(s.locks)
	s.now, s.settled = t, t
}

// eachKnown visits the nodes below n, those too that a name was taken from and may be given back to.
func (n *simNode) eachKnown(seen map[*simNode]bool, visit func(*simNode)) {
	if n == nil || seen[n] {
		return
	}
	seen[n] = true
	for _, e := range n.names {
		e.before.eachKnown(seen, visit)
		e.after.eachKnown(seen, visit)
	}
	visit(n)
	for _, k := range n.kids { // in any order: they do not depend on each other, and nothing is asked
		k.eachKnown(seen, visit)
	}
}

// undo takes back what is stamped later than t.
func (n *simNode) undo(t int64) {
	n.last = min(n.last, t)
	if n.failedSync > t+1 {
		n.failedSync = 0
	}
	for i := len(n.names) - 1; i >= 0 && n.names[i].stamp > t; i-- {
		if e := n.names[i]; !e.sync {
			n.put(e.name, e.before)
		}
		n.names = slices.Delete(n.names, i, i+1)
	}
	for i := len(n.changes) - 1; i >= 0 && n.changes[i].stamp > t; i-- {
		c := n.changes[i]
		n.changes = slices.Delete(n.changes, i, i+1)
		switch c.kind {
		case simCut:
			n.data = append(n.data, c.cut...)
		case simWrite:
			n.data = n.data[:c.off]
			const page = 4096
			if c.start < t && c.stamp > c.start { // by pages that the time sufficed for
				pages := int64(c.n/page) * (t - c.start) / (c.stamp - c.start)
				if k := int(pages) * page; k > 0 {
					n.data = n.data[:c.off+k]
					n.changes = append(n.changes, simChange{start: c.start, stamp: t, kind: simWrite, off: c.off, n: k})
				}
			}
		}
	}
	n.settle(t)
	n.settleNames(t)
}

func (n *simNode) powerLoss(at string, t int64, choose Choose) {
	n.undo(t)
	if !n.dir {
		n.lose(at, choose)
		n.failedSync = 0
		return
	}
	n.loseNames(at, choose)
	for _, name := range slices.Sorted(maps.Keys(n.kids)) {
		n.kids[name].powerLoss(path.Join(at, name), t, choose)
	}
}

// loseNames decides what stands at each name that changed since the last sync.
func (n *simNode) loseNames(at string, choose Choose) {
	var changes []NameChange
	changeOf := make([]int, len(n.names))
	for i, e := range n.names {
		if e.to == "" { // else it is the second half of a rename
			changes = append(changes, NameChange{})
		}
		last := len(changes) - 1
		changes[last].Names = append(changes[last].Names, path.Join(at, e.name))
		changeOf[i] = last
	}
	found := choose.FoundNames(changes)
	for i, e := range slices.Backward(n.names) {
		if !found[changeOf[i]] {
			n.put(e.name, e.before)
		}
	}
	n.names = nil
}

// lose decides what a file holds of what was not synced, and makes that durable.
func (n *simNode) lose(at string, choose Choose) {
	if len(n.changes) == 0 {
		return
	}
	var changes []FileChange
	for _, c := range n.changes {
		off := int64(c.off)
		change := FileChange{Off: off, End: off + int64(c.n), Size: off}
		if c.kind == simCut {
			change.Cut, change.Old = true, c.cut
			change.End = off + int64(len(c.cut))
			change.Size = change.End
		}
		changes = append(changes, change)
	}
	n.changes = nil
	inWholeFile := Choose(func(c SimChoice) int {
		if c.What == LossSector {
			c.Offset += int64(n.shim.from) // a Shim holds only the end of a file
		}
		return choose.pick(c)
	})
	_, _ = inWholeFile.LoseData(at, (*simBytes)(&n.data), int64(len(n.data)), changes) // memory does not fail
}

// simBytes is the Content of a simulated file.
type simBytes []byte

func (b *simBytes) ReadAt(p []byte, off int64) (int, error) {
	return bytes.NewReader(*b).ReadAt(p, off)
}

func (b *simBytes) WriteAt(p []byte, off int64) (int, error) {
	b.growTo(off + int64(len(p)))
	return copy((*b)[off:], p), nil
}

func (b *simBytes) Truncate(size int64) error {
	b.growTo(size)
	*b = (*b)[:size]
	return nil
}

func (b *simBytes) growTo(size int64) {
	*b = append(*b, make([]byte, max(0, size-int64(len(*b))))...)
}
