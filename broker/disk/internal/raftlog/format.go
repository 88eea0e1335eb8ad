package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"soak/broker/internal/stored"
)

const (
	segmentNames  = "raft-%016d.wal"
	snapshotNames = "raft-%016d.snap"
	segmentMagic  = "SOAKRAFT"
	snapshotMagic = "SOAKSNAP"

	maxFormat = 255 // no version will write a higher one

	wrapHead   = 8 + 4 + 4
	headerSize = wrapHead + 8 + 4*8 + 4

	frameMagic = 0x5ec0da7a // any number that zeros and text do not make
	frameHead  = 4 + 4 + 4

	kindSave = 1
	kindMark = 3

	markSize = frameHead + 1
)

var (
	le         = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// wrap is how segments begin, and snapshots are: what a file is and whose, the content, and a
// checksum of it all.
func (l *Log) wrap(magic string, content []byte) []byte {
	b := le.AppendUint32([]byte(magic), Format)
	b = le.AppendUint32(b, uint32(l.node))
	b = append(b, content...)
	return le.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// unwrap checks what wrap made and gives the content.
func (l *Log) unwrap(path, magic string, b []byte) ([]byte, error) {
	end := len(b) - 4
	if end < wrapHead || string(b[:8]) != magic {
		return nil, &stored.DamageError{File: path, Reason: fmt.Sprintf("%d bytes, which do not begin with %s", len(b), magic)}
	}
	got, want := crc32.Checksum(b[:end], castagnoli), le.Uint32(b[end:])
	// Another format may have its checksum elsewhere. But a number that no format has, with a bad
	// checksum, is the zeros or garbage that a crash has left in a file that was being made.
	if format := le.Uint32(b[8:]); format != Format && (got == want || format > 0 && format <= maxFormat) {
		return nil, &stored.FormatError{File: path, RaftLog: true, Have: int(format), Want: Format}
	}
	if got != want {
		return nil, &stored.DamageError{File: path, Reason: fmt.Sprintf("CRC computed %08x, stored %08x", got, want)}
	}
	if node := int32(le.Uint32(b[12:])); node != l.node {
		return nil, &stored.NodeError{Path: path, Have: node, Want: l.node}
	}
	return b[wrapHead:end], nil
}

// entryID names an entry of the raft log, {0, 0} none.
type entryID struct{ Index, Term uint64 }

func idOf(snap *pb.Snapshot) entryID {
	return entryID{snap.GetMetadata().GetIndex(), snap.GetMetadata().GetTerm()}
}

// header is the content of a segment's head.
type header struct {
	Seq uint64
	// Of a segment that a compaction began, and of no other: the last entry that the log does not hold any more, and the
	// snapshot in force from here on.
	Base, Snapshot entryID
}

// begins says that nothing before the segment is needed but its snapshot.
func (h header) begins() bool { return h.Snapshot.Index > 0 }

func (l *Log) appendHeader(h header) []byte {
	b, _ := binary.Append(nil, le, h) // an error would be a field without a fixed size
	return l.wrap(segmentMagic, b)
}

// frameSum is a frame's checksum. It covers the frame's place too.
func frameSum(seq uint64, pos int64, body []byte) uint32 {
	var place [20]byte
	le.PutUint64(place[:], seq)
	le.PutUint64(place[8:], uint64(pos))
	le.PutUint32(place[16:], uint32(len(body)))
	return crc32.Update(crc32.Checksum(place[:], castagnoli), castagnoli, body)
}

// sealFrame fills in the head of a frame whose body stands behind it.
func sealFrame(b []byte, seq uint64, pos int64) {
	le.PutUint32(b, frameMagic)
	le.PutUint32(b[4:], uint32(len(b)-frameHead))
	le.PutUint32(b[8:], frameSum(seq, pos, b[frameHead:]))
}

// mark is the whole frame of a mark.
func mark(seq uint64, pos int64) []byte {
	b := make([]byte, markSize)
	b[frameHead] = kindMark
	sealFrame(b, seq, pos)
	return b
}

// frameLength is how long a frame's body is, by its head; left is how many bytes the file holds
// from the head on.
func frameLength(head []byte, left int64) (int64, error) {
	if m := le.Uint32(head); m != frameMagic {
		return 0, fmt.Errorf("frame magic %08x, want %08x", m, uint32(frameMagic))
	}
	length := int64(le.Uint32(head[4:]))
	if length > left-frameHead {
		return 0, fmt.Errorf("frame cut short: %d bytes of %d", left-frameHead, length)
	}
	return length, nil
}

func checkFrame(head []byte, seq uint64, pos int64, body []byte) error {
	if got, want := frameSum(seq, pos, body), le.Uint32(head[8:]); got != want {
		return fmt.Errorf("frame CRC computed %08x, stored %08x", got, want)
	}
	return nil
}

// appendSave encodes the body of a save.
func appendSave(b []byte, hs *pb.HardState, entries []*pb.Entry) (_ []byte, err error) {
	b = append(b, kindSave, 0)
	if hs != nil {
		b[len(b)-1] = 1
		if b, err = appendMessage(b, hs); err != nil {
			return nil, err
		}
	}
	b = le.AppendUint32(b, uint32(len(entries)))
	for _, e := range entries {
		if b, err = appendMessage(b, e); err != nil {
			return nil, err
		}
	}
	return b, nil
}

func appendMessage(b []byte, m proto.Message) ([]byte, error) {
	at := len(b)
	b, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(le.AppendUint32(b, 0), m)
	if err != nil {
		return nil, err
	}
	le.PutUint32(b[at:], uint32(len(b)-at-4))
	return b, nil
}

var errShort = errors.New("a save is cut short")

// parseSave decodes a body. It allocates nothing by a length or count that the body does not hold.
func parseSave(b []byte) (hs *pb.HardState, entries []*pb.Entry, err error) {
	if len(b) < 2 || b[0] != kindSave || b[1] > 1 {
		return nil, nil, fmt.Errorf("a record of an unknown kind: %x", b[:min(len(b), 2)])
	}
	rest := b[2:]
	if b[1] == 1 {
		hs = &pb.HardState{}
		if rest, err = parseMessage(rest, hs); err != nil {
			return nil, nil, err
		}
	}
	if len(rest) < 4 {
		return nil, nil, errShort
	}
	count := le.Uint32(rest)
	rest = rest[4:]
	for range count {
		e := &pb.Entry{}
		if rest, err = parseMessage(rest, e); err != nil {
			return nil, nil, err
		}
		entries = append(entries, e)
	}
	if len(rest) > 0 {
		return nil, nil, fmt.Errorf("a save with %d bytes too many", len(rest))
	}
	return hs, entries, nil
}

func parseMessage(b []byte, m proto.Message) (rest []byte, err error) {
	if len(b) < 4 || uint64(le.Uint32(b)) > uint64(len(b)-4) {
		return nil, errShort
	}
	end := 4 + int(le.Uint32(b))
	return b[end:], proto.Unmarshal(b[4:end], m)
}
