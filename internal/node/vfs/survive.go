package vfs

import (
	"errors"
	"io"
	"maps"
	"slices"
)

// This file is the model of what survives a power loss. Sim, Shim and the watch of a real server
// (package nodedisk) each record unsynced changes, and ask it which of them are found afterwards.

// FileChange is a write or a truncation since its file's last sync. It holds only what can be
// known before the call, so it stays right if the call fails, is short, or never happens.
type FileChange struct {
	Off  int64  `json:"off"`
	End  int64  `json:"end"`           // the change touches the bytes from Off to End
	Old  []byte `json:"old,omitempty"` // what those bytes were; the rest were zeros, or missing
	Size int64  `json:"size"`          // of the file before the change
	Cut  bool   `json:"cut,omitempty"`
	// Durable says that its sectors and the file's length are on the disk, as after O_SYNC.
	Durable bool `json:"durable,omitempty"`
}

// Content is a file as its server last saw it.
type Content interface {
	io.ReaderAt
	io.WriterAt
	Truncate(size int64) error
}

// LoseData gives a file of a size the length and the sectors that are chosen, by the rules of
// Sim.PowerLoss. It returns how many bytes are gone or different.
func (choose Choose) LoseData(path string, f Content, size int64, changes []FileChange) (lost int64, err error) {
	lengths := lengthsOf(changes, size)
	length := lengths[choose.pick(SimChoice{What: LossSize, Path: path, N: len(lengths)})]
	touching := sectorsOf(changes, size)
	for _, start := range slices.Sorted(maps.Keys(touching)) {
		if start >= length.size {
			break
		}
		versions := versionsOf(start, touching[start], changes, length.since)
		version := versions[choose.pick(SimChoice{What: LossSector, Path: path, Offset: start, N: len(versions)})]
		now := make([]byte, min(SectorBytes, length.size-start))
		read, err := f.ReadAt(now, start)
		if err != nil && !errors.Is(err, io.EOF) {
			return lost, err
		}
		found := slices.Clone(now)
		for _, i := range slices.Backward(touching[start][version:]) {
			changes[i].undo(found, start)
		}
		if slices.Equal(now, found) {
			continue
		}
		lost += int64(differing(now[:read], found))
		if _, err := f.WriteAt(found, start); err != nil {
			return lost, err
		}
	}
	return lost + max(0, size-length.size), f.Truncate(length.size)
}

// undo takes the change out of the sector that begins at start.
func (c FileChange) undo(sector []byte, start int64) {
	from := max(c.Off, start)
	to := min(c.End, start+int64(len(sector)))
	if from >= to {
		return
	}
	part := sector[from-start : to-start]
	clear(part)
	if from-c.Off < int64(len(c.Old)) {
		copy(part, c.Old[from-c.Off:])
	}
}

// fileLength is a length that a file had after, or in the middle of, its first since changes.
type fileLength struct {
	size  int64
	since int
}

func sizeAfter(changes []FileChange, i int, last int64) int64 {
	if i+1 < len(changes) {
		return changes[i+1].Size
	}
	return last
}

// lengthsOf lists the lengths that may be found, the oldest first.
func lengthsOf(changes []FileChange, size int64) []fileLength {
	all := []fileLength{{size: sizeAfter(changes, -1, size)}}
	for i, c := range changes {
		after := sizeAfter(changes, i, size)
		if c.Durable {
			all = []fileLength{{size: after, since: i + 1}}
			continue
		}
		firstEdge := (max(c.Off, c.Size)/SectorBytes + 1) * SectorBytes
		for edge := firstEdge; edge < min(c.End, after); edge += SectorBytes {
			all = append(all, fileLength{size: edge, since: i + 1})
		}
		if after != c.Size {
			all = append(all, fileLength{size: after, since: i + 1})
		}
	}
	return all
}

// sectorsOf lists the changes that touch each sector, by the sector's offset.
func sectorsOf(changes []FileChange, size int64) map[int64][]int {
	touching := map[int64][]int{}
	for i, c := range changes {
		end := c.End
		if !c.Cut { // the write may have been short
			end = min(end, sizeAfter(changes, i, size))
		}
		if end <= c.Off {
			continue
		}
		for start := c.Off - c.Off%SectorBytes; start < end; start += SectorBytes {
			touching[start] = append(touching[start], i)
		}
	}
	return touching
}

// versionsOf lists how many of the changes that touch a sector may be found in it. The file's
// length is from after its first since changes, so their cuts are found too.
func versionsOf(start int64, touching []int, changes []FileChange, since int) []int {
	versions := []int{0}
	for k, i := range touching {
		switch c := changes[i]; {
		case c.Durable, c.Cut && i < since:
			versions = []int{k + 1}
		case !c.Cut, c.Off > start: // a cut in front of a sector leaves its bytes to the length
			versions = append(versions, k+1)
		}
	}
	return versions
}

// NameChange is a creation, removal or rename since the last sync of its directory.
type NameChange struct {
	Names   []string // a rename has two, and is found whole or not at all
	Durable bool
	// Needs reports whether the change with an earlier index must be found with this one, although
	// they share no name. It may be nil.
	Needs func(earlier int) bool
}

// FoundNames reports for each change whether it is found. Each name is found as it was at one
// time, so a change brings all earlier ones of its names with it.
func (choose Choose) FoundNames(changes []NameChange) []bool {
	found := make([]bool, len(changes))
	versions := map[string][]int{} // the changes of each name
	for i, c := range changes {
		found[i] = c.Durable
		for _, name := range c.Names {
			versions[name] = append(versions[name], i)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(versions)) {
		count := choose.pick(SimChoice{What: LossName, Path: name, N: len(versions[name]) + 1})
		if count > 0 {
			found[versions[name][count-1]] = true
		}
	}
	foundLater := map[string]bool{}
	for i, c := range slices.Backward(changes) {
		found[i] = found[i] || slices.ContainsFunc(c.Names, func(name string) bool { return foundLater[name] })
		if !found[i] {
			continue
		}
		for _, name := range c.Names {
			foundLater[name] = true
		}
		for earlier := 0; c.Needs != nil && earlier < i; earlier++ {
			found[earlier] = found[earlier] || c.Needs(earlier)
		}
	}
	return found
}
