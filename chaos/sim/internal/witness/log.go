package witness

import (
	"encoding/binary"
	"slices"

	"soak/history"
)

// log is what the batches of one replica come to.
type log struct {
	end    int64 // with what is on its way to the disk
	stored int64
	epochs []history.EpochStart

	newest    int64 // the latest timestamp of a batch, in ms
	newestCut int64 // the same at the last cut. A segment may keep the time of what it has lost
	offers    int   // responses with records since the last change

	batches   []batch // of idempotent producers
	producers []*producer
	byID      map[int64]*producer // for look-ups only
	ended     []transaction       // ascending by marker
}

// batch is the header of a record batch, by Kafka's message format 2.
type batch struct {
	offset, producer  int64
	records, sequence int32
	epoch             int16 // the producer's

	transactional, marker, commit bool
}

const (
	headerSize   = 61
	markerTypeAt = headerSize + 8 // the last byte of its only record's key
	// remembered is how many batches a producer may have in flight (KIP-98).
	remembered = 5
)

type producer struct {
	id     int64
	epoch  int16
	last   []batch // of this epoch
	latest int64   // offset of its last batch or marker
	openAt int64
}

type transaction struct {
	first, marker int64
	commit        bool
}

// add takes whole batches, and reports whether a leader epoch begins among them.
func (l *log) add(data []byte) (newEpoch bool) {
	for be := binary.BigEndian; len(data) >= headerSize; {
		size, attributes := 12+int(be.Uint32(data[8:])), be.Uint16(data[21:])
		if size < headerSize || size > len(data) {
			break
		}
		b := batch{
			offset: int64(be.Uint64(data)), records: int32(be.Uint32(data[23:])) + 1,
			producer: int64(be.Uint64(data[43:])), epoch: int16(be.Uint16(data[51:])), sequence: int32(be.Uint32(data[53:])),
			transactional: attributes&0x10 != 0, marker: attributes&0x20 != 0,
		}
		b.commit = b.marker && size > markerTypeAt && data[markerTypeAt] == 1
		if epoch, k := int32(be.Uint32(data[12:])), len(l.epochs); k == 0 || l.epochs[k-1].Epoch != epoch {
			l.epochs, newEpoch = append(l.epochs, history.EpochStart{Epoch: epoch, Start: b.offset}), true
		}
		if b.producer >= 0 {
			l.batches = append(l.batches, b)
			l.follow(b)
		}
		l.newest, l.offers = max(l.newest, int64(be.Uint64(data[35:]))), 0
		l.end, data = b.offset+int64(b.records), data[size:]
	}
	return newEpoch
}

// read takes the segments of a recovered log.
func (l *log) read(segments [][]byte, start int64) {
	l.end = start
	for _, data := range segments {
		l.add(data)
	}
	l.stored = l.end
}

// follow applies a batch to the state of its producer.
func (l *log) follow(b batch) {
	p := l.byID[b.producer]
	if p == nil {
		if l.byID == nil {
			l.byID = map[int64]*producer{}
		}
		p = &producer{id: b.producer, epoch: b.epoch, openAt: -1}
		l.byID[p.id], l.producers = p, append(l.producers, p)
	}
	if b.epoch > p.epoch || b.epoch < p.epoch && !b.marker {
		p.epoch, p.last = b.epoch, p.last[:0]
	}
	p.latest = b.offset
	if b.marker {
		if p.openAt >= 0 {
			l.ended, p.openAt = append(l.ended, transaction{p.openAt, b.offset, b.commit}), -1
		}
		return
	}
	if b.transactional && p.openAt < 0 {
		p.openAt = b.offset
	}
	if len(p.last) == remembered {
		p.last = slices.Delete(p.last, 0, 1)
	}
	p.last = append(p.last, b)
}

// cut removes everything from an offset on.
func (l *log) cut(to int64) {
	kept := log{end: min(l.end, to), stored: min(l.stored, to), newest: l.newest, newestCut: l.newest}
	kept.epochs = slices.DeleteFunc(l.epochs, func(e history.EpochStart) bool { return e.Start >= to })
	kept.batches = slices.DeleteFunc(l.batches, func(b batch) bool { return b.offset >= to })
	for _, b := range kept.batches {
		kept.follow(b)
	}
	*l = kept
}

// epochAt is the leader epoch of a record, -1 if the log has never had it.
func (l *log) epochAt(offset int64) int32 {
	for i := len(l.epochs) - 1; i >= 0 && offset < l.end; i-- {
		if l.epochs[i].Start <= offset {
			return l.epochs[i].Epoch
		}
	}
	return -1
}

// openAt is where a producer's open transaction begins, -1 if it has none.
func (l *log) openAt(producer int64) int64 {
	if p := l.byID[producer]; p != nil {
		return p.openAt
	}
	return -1
}

// lastBatchAt is the offset at which the last of some batches begins, -1 if there is none.
func lastBatchAt(data []byte) int64 {
	offset := int64(-1)
	for be := binary.BigEndian; len(data) >= headerSize; {
		offset, data = int64(be.Uint64(data)), data[min(12+int(be.Uint32(data[8:])), len(data)):]
	}
	return offset
}

// holds reports whether the log has stored what a node called committed.
func (l *log) holds(c history.Commitment) bool {
	epoch := l.epochAt(c.End - 1)
	return l.stored >= c.End && (epoch == c.Epoch || epoch < 0 || c.Epoch < 0)
}

// lastStable is the last stable offset at a high watermark (KIP-98).
func (l *log) lastStable(high int64) int64 {
	stable := high
	for _, p := range l.producers {
		if p.openAt >= 0 {
			stable = min(stable, p.openAt)
		}
	}
	for i := len(l.ended) - 1; i >= 0 && l.ended[i].marker >= high; i-- {
		stable = min(stable, l.ended[i].first)
	}
	return stable
}
