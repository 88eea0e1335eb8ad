package batch

import (
	"bytes"
	"encoding/binary"
)

// Marker is what a control batch says: how a transaction ended.
type Marker struct {
	Commit bool
	// Number counts the transactions of a producer id from 1. It stands where Kafka has the
	// coordinator's epoch, which cannot tell two transactions under one coordinator apart.
	Number int32
}

// MarkerSize is the length of a control batch in bytes.
const MarkerSize = HeaderSize + len(markerRecord)

// markerRecord is the one record of a control batch: its length, attributes and deltas; a key of
// version and type; a value of version and number; no headers.
var markerRecord = [...]byte{32, 0, 0, 0, 8, 0, 0, 0, 0, 12, 0, 0, 0, 0, 0, 0, 0}

const (
	markerTypeAt   = HeaderSize + 8
	markerNumberAt = HeaderSize + 12

	transactionalControl = 0x30
)

// NewMarker makes the control batch that ends a producer's transaction. time is in ms since 1970.
func NewMarker(producerID int64, epoch int16, m Marker, time int64) []byte {
	record := markerRecord
	if m.Commit {
		record[markerTypeAt-HeaderSize] = 1
	}
	binary.BigEndian.PutUint32(record[markerNumberAt-HeaderSize:], uint32(m.Number))
	return Assemble(Header{
		Attributes: transactionalControl, BaseTimestamp: time, MaxTimestamp: time,
		ProducerID: producerID, ProducerEpoch: epoch, BaseSequence: -1, Records: 1,
	}, record[:])
}

// markerOf reads the control batch at the start of b. Anything but ours is the zero Marker.
func markerOf(b []byte) Marker {
	if len(b) < MarkerSize || !bytes.Equal(b[HeaderSize:markerTypeAt], markerRecord[:markerTypeAt-HeaderSize]) {
		return Marker{}
	}
	return Marker{Commit: b[markerTypeAt] == 1, Number: int32(binary.BigEndian.Uint32(b[markerNumberAt:]))}
}

// Assemble makes a batch of h.Records encoded records, whose offsets have no gaps.
func Assemble(h Header, records []byte) []byte {
	be := binary.BigEndian
	b := append(make([]byte, HeaderSize, HeaderSize+len(records)), records...)
	SetOffsetAndEpoch(b, h.BaseOffset, h.LeaderEpoch)
	be.PutUint32(b[8:], uint32(len(b)-lengthEnd))
	b[16] = Magic
	be.PutUint16(b[21:], uint16(h.Attributes))
	be.PutUint32(b[23:], uint32(h.Records-1))
	be.PutUint64(b[27:], uint64(h.BaseTimestamp))
	be.PutUint64(b[35:], uint64(h.MaxTimestamp))
	be.PutUint64(b[43:], uint64(h.ProducerID))
	be.PutUint16(b[51:], uint16(h.ProducerEpoch))
	be.PutUint32(b[53:], uint32(h.BaseSequence))
	be.PutUint32(b[57:], uint32(h.Records))
	be.PutUint32(b[crcAt:], CRC(b))
	return b
}
