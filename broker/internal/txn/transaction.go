package txn

import (
	"encoding/binary"
	"errors"
	"math"

	"soak/broker/internal/journal"
	"soak/broker/meta"
	"soak/history"
)

// Producer is a producer id at one epoch.
type Producer struct {
	ID    int64
	Epoch int16
}

// Nobody is the Producer of a request that names none.
var Nobody = Producer{-1, -1}

// lastEpoch is the highest that a client gets. The one above it is for the marker that fences it.
const lastEpoch = math.MaxInt16 - 1

func (p Producer) next() Producer { return Producer{p.ID, p.Epoch + 1} }

type state uint8

const (
	empty state = iota
	ongoing
	prepareCommit
	prepareAbort
	completeCommit
	completeAbort
)

// stateNames are Kafka's. It has two more, in which no id stays here.
var stateNames = []string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "Dead", "PrepareEpochFence"}

func (s state) prepared() bool  { return s == prepareCommit || s == prepareAbort }
func (s state) decided() bool   { return s >= prepareCommit }
func (s state) committed() bool { return s == prepareCommit || s == completeCommit }

// stored is the fixed part of a journal entry. The partitions follow it.
type stored struct {
	Format   uint8
	State    state
	Producer Producer // who may use the id
	// Previous is who may repeat the request that raised the epoch, Nobody once it is fenced.
	Previous Producer
	Marker   Producer // in the markers of a prepared transaction
	Number   int32    // of the last transaction that began
	Timeout  int32    // ms
	Began    int64    // Unix ns
	Updated  int64
}

const format = 1

// transaction is a transactional id with its latest transaction.
type transaction struct {
	stored
	id    string
	parts []meta.PartitionID

	unwatch func() // cancels the timeout of an ongoing one
	parked  []*parked
	cause   history.CoordinatorCause // of the next change, for its event
}

// check is the error for a producer that does not own the id. t may be nil.
func (t *transaction) check(p Producer) int16 {
	switch {
	case t == nil || p.ID != t.Producer.ID && p.ID != t.Previous.ID || p.ID < 0:
		return errIDMapping
	case p != t.Producer || p.Epoch > lastEpoch:
		return errFenced
	}
	return errNone
}

func (t *transaction) entry() journal.Entry {
	t.Format = format
	value, _ := binary.Append(nil, binary.BigEndian, &t.stored) // an error needs a field without a size
	value, _ = binary.Append(value, binary.BigEndian, t.parts)
	return journal.Entry{Key: []byte(t.id), Value: value}
}

var errEntry = errors.New("its entry has an unknown format")

func decode(e journal.Entry) (*transaction, error) {
	t := &transaction{id: string(e.Key)}
	n, err := binary.Decode(e.Value, binary.BigEndian, &t.stored)
	size := binary.Size(meta.PartitionID{})
	if err != nil || t.Format != format || t.State > completeAbort || (len(e.Value)-n)%size != 0 {
		return nil, errEntry
	}
	t.parts = make([]meta.PartitionID, (len(e.Value)-n)/size)
	if _, err := binary.Decode(e.Value[n:], binary.BigEndian, t.parts); err != nil {
		return nil, errEntry
	}
	return t, nil
}
