package vfs

import (
	"slices"
	"syscall"
)

// SimFault is something wrong with a disk, from its injection until it is healed.
type SimFault struct {
	Kind   SimFaultKind
	Factor int64 // SlowDisk: a call takes so many times as long, at least 1
	Free   int64 // DiskFull: so many bytes can still be written
	Short  bool  // DiskFull and WriteError: the write that is refused leaves a part: what fits, or half
	Keeps  bool  // SyncError: the pages stay dirty, and a later sync writes them
}

// SimFaultKind is what is wrong.
type SimFaultKind uint8

// The faults. Bit rot is Sim.Flip.
const (
	// DiskFull refuses writes, new files and new directories with ENOSPC once Free bytes are used up.
	DiskFull SimFaultKind = iota + 1
	// SlowDisk makes every call take Factor times as long.
	SlowDisk
	// WriteError refuses writes with EIO.
	WriteError
	// SyncError fails syncs with EIO. As on Linux the pages are then marked clean, though they were not written: the process
	// still reads them, later syncs succeed and write nothing, and when the process or the power goes they are lost
	// (Crash: all that was not synced before; PowerLoss: as choose says). Keeps changes that.
	SyncError
	// ReadError refuses reads with EIO.
	ReadError
)

// Injected is a fault in a Sim, and what it did: the evidence.
type Injected struct {
	SimFault
	Refused int   // calls that failed
	Delayed int   // calls that took longer
	Delay   int64 // nanoseconds in all
	s       *Sim
}

// Heal ends the fault. What it did to pages stays.
func (f *Injected) Heal() {
	f.s.faults = slices.DeleteFunc(f.s.faults, func(x *Injected) bool { return x == f })
}

// Inject adds a fault.
func (s *Sim) Inject(f SimFault) *Injected {
	in := &Injected{SimFault: f, s: s}
	s.faults = append(s.faults, in)
	return in
}

// delay is how much longer a call of latency d takes.
func (s *Sim) delay(d int64) int64 {
	more := int64(0)
	for _, f := range s.faults {
		if f.Kind == SlowDisk {
			extra := (max(f.Factor, 1) - 1) * d
			f.Delayed++
			f.Delay += extra
			more += extra
		}
	}
	return more
}

// refuse asks the faults about a call, and answers how many of a write's bytes are written.
func (s *Sim) refuse(op Op, bytes int) (fits int, err error) {
	for _, f := range s.faults {
		if fits, err := f.refuses(op, bytes); err != nil {
			f.Refused++
			return fits, err
		}
	}
	return bytes, nil
}

// refuses answers the error with which a call fails that meets the fault, nil if it does not, and
// how many of a write's bytes are written all the same.
func (f *SimFault) refuses(op Op, bytes int) (fits int, err error) {
	switch {
	case f.Kind == DiskFull && (op == OpWrite || op == OpCreate || op == OpMkdir):
		if need := int64(max(bytes, 1)); f.Free >= need {
			f.Free -= int64(bytes)
			return bytes, nil
		}
		if f.Short {
			fits = int(f.Free)
			f.Free = 0
		}
		return min(fits, bytes), syscall.ENOSPC
	case f.Kind == WriteError && op == OpWrite:
		if f.Short {
			fits = bytes / 2
		}
		return fits, syscall.EIO
	case f.Kind == ReadError && op == OpRead, f.Kind == SyncError && (op == OpSync || op == OpSyncDir):
		return 0, syscall.EIO
	}
	return bytes, nil
}

// dropsPages reports whether the sync that has just failed marked the pages clean.
func (s *Sim) dropsPages() bool {
	i := slices.IndexFunc(s.faults, func(f *Injected) bool { return f.Kind == SyncError })
	return i >= 0 && !s.faults[i].Keeps
}

// Flip turns over one bit (0 to 7) of the byte at off in a file, as bits rot at rest: readers see it, no sync mends
// it. It says whether there is such a byte; Files tells what there is.
func (s *Sim) Flip(path string, off int64, bit uint) bool {
	n, err := s.find(path)
	if err != nil || n.dir || off < 0 || off >= int64(len(n.data)) {
		return false
	}
	n.data[off] ^= 1 << (bit & 7)
	return true
}
