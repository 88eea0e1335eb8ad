package meta

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
)

// A snapshot is a version byte, the state in its canonical encoding (the bytes that Hash hashes), and a CRC32C over both,
// little-endian. Equal states have equal snapshots, byte for byte.
const snapshotVersion = 1

// markedVersion is that of a snapshot which also marks eligible replicas. Releases that know only
// snapshotVersion would misread it. All other snapshots stay readable for them.
const markedVersion = 2

// MaxSnapshot bounds a snapshot, in bytes: it travels in one message between brokers (see wire.MaxPeerFrame), with room left for the
// message around it. It holds about a million partitions.
const MaxSnapshot = 24 << 20

// ErrSnapshot wraps every error of Restore.
var ErrSnapshot = errors.New("metadata snapshot cannot be restored")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Snapshot encodes the whole state.
func (s *State) Snapshot() []byte {
	w := codec{buf: append(make([]byte, 0, 4096), snapshotVersion), marks: true}
	s.code(&w)
	b := w.buf
	if w.marked {
		b[0] = markedVersion
	}
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// Restore decodes what Snapshot made. It never panics, allocates no more than a small multiple of the input's length, and refuses
// what no sequence of commands could have led to as well as any bytes but the canonical ones. Bugs and Self of the state are the
// caller's to set.
func Restore(b []byte) (*State, error) {
	switch {
	case len(b) > MaxSnapshot:
		return nil, fmt.Errorf("%w: %d bytes, at most %d", ErrSnapshot, len(b), MaxSnapshot)
	case len(b) < 1+crc32.Size:
		return nil, fmt.Errorf("%w: it ends early", ErrSnapshot)
	case b[0] != snapshotVersion && b[0] != markedVersion:
		return nil, fmt.Errorf("%w: encoding version %d, this version reads up to %d", ErrSnapshot, b[0], markedVersion)
	}
	covered := b[:len(b)-crc32.Size]
	if got, want := crc32.Checksum(covered, castagnoli), binary.LittleEndian.Uint32(b[len(covered):]); got != want {
		return nil, fmt.Errorf("%w: CRC computed %08x, stored %08x", ErrSnapshot, got, want)
	}
	s, r := NewState(), codec{buf: covered[1:], reading: true, marks: true}
	s.code(&r)
	if err := r.end(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrSnapshot, err)
	}
	if why := s.index(); why != "" {
		return nil, fmt.Errorf("%w: %s", ErrSnapshot, why)
	}
	if !bytes.Equal(s.Snapshot(), b) {
		return nil, fmt.Errorf("%w: its encoding is not the canonical one", ErrSnapshot)
	}
	return s, nil
}

// index makes a state that was read complete, or says why no commands lead to it.
func (s *State) index() string {
	for i, b := range s.Brokers {
		if i > 0 && s.Brokers[i-1].ID >= b.ID {
			return "brokers are not in order"
		}
	}
	for i, t := range s.Topics {
		switch {
		case len(t.Partitions) == 0:
			return "a topic without partitions"
		case i > 0 && s.Topics[i-1].Name >= t.Name:
			return "topics are not in order"
		case s.byID[t.ID] != nil:
			return "two topics have one id"
		}
		s.byID[t.ID] = t
		for _, p := range t.Partitions {
			switch {
			case len(p.Replicas) == 0 || len(p.ISR) == 0:
				return "a partition without replicas or without an ISR"
			case p.Leader != NoLeader && !slices.Contains(p.ISR, p.Leader):
				return "a partition's leader is not in its ISR"
			case p.LeaderEpoch < 0 || p.PartitionEpoch < 0:
				return "a negative epoch"
			}
		}
	}
	return ""
}
