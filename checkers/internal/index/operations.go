package index

import (
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/goccy/go-json"

	"soak/history"
	"soak/internal/kafka/state"
)

// Operations is what clients did with records, by partition.
type Operations struct {
	spill       *spill // nil: everything stays in memory
	sent        map[Partition]*OperationLog
	given       map[Partition]*OperationLog // fetches of consumers
	commits     map[string]*OperationLog    // by group
	records     map[history.Outcome]int64   // how many records were sent with each outcome
	weakRecords int64
	count       int // of operations

	delivered map[groupPartition]*OperationLog
}

// OperationLog holds the produce operations, or the fetches, of one partition.
type OperationLog = Tape[history.Operation]

func newOperations(s *spill) Operations {
	return Operations{
		spill: s, sent: map[Partition]*OperationLog{}, given: map[Partition]*OperationLog{}, commits: map[string]*OperationLog{},
		records: map[history.Outcome]int64{}, delivered: map[groupPartition]*OperationLog{},
	}
}

func (r *Operations) add(op *history.Operation) {
	r.count++
	switch p, f := op.Produce, op.Consume; {
	case p != nil:
		r.log(r.sent, Partition{Topic: p.Topic, Partition: p.Partition}).add(op)
		if !op.HasWeakAcks() {
			r.records[op.Outcome] += int64(p.Count)
		} else if op.Outcome == history.OK {
			r.weakRecords += int64(p.Count)
		}
	case f != nil && !f.StaleEpoch: // nothing is read by a fetch that is to be refused
		r.log(r.given, Partition{Topic: f.Topic, Partition: f.Partition}).add(op)
	case op.Tagged != nil:
		r.addTagged(op)
	}
}

func (r *Operations) log(of map[Partition]*OperationLog, p Partition) *OperationLog {
	t := of[p]
	if t == nil {
		t = &OperationLog{spill: r.spill, code: partitionCodec(p).sentOrRead}
		of[p] = t
	}
	return t
}

// Sends holds the produce operations of a partition. nil is an empty one.
func (r *Operations) Sends(p Partition) *OperationLog { return r.sent[p] }

// Fetches holds the consumers' fetches of a partition. nil is an empty one.
func (r *Operations) Fetches(p Partition) *OperationLog { return r.given[p] }

// AllSends yields Sends of every partition, ascending.
func (r *Operations) AllSends() iter.Seq2[Partition, *OperationLog] { return ascending(r.sent) }

// AllFetches yields Fetches of every partition, ascending.
func (r *Operations) AllFetches() iter.Seq2[Partition, *OperationLog] { return ascending(r.given) }

// A checker keeps only its first violations, so the order decides what its verdict says.
func ascending(logs map[Partition]*OperationLog) iter.Seq2[Partition, *OperationLog] {
	return func(yield func(Partition, *OperationLog) bool) {
		for _, p := range slices.SortedFunc(maps.Keys(logs), state.ComparePartitions) {
			if !yield(p, logs[p]) {
				return
			}
		}
	}
}

// Written are the partitions with produce operations, ascending.
func (r *Operations) Written() []Partition {
	return slices.SortedFunc(maps.Keys(r.sent), state.ComparePartitions)
}

// Fetched are the partitions with fetches, ascending.
func (r *Operations) Fetched() []Partition {
	return slices.SortedFunc(maps.Keys(r.given), state.ComparePartitions)
}

// WeakRecords counts the records that were acknowledged with acks=1, or sent with acks=0.
func (r *Operations) WeakRecords() int64 { return r.weakRecords }

// Records counts the other records that were sent with an outcome.
func (r *Operations) Records(o history.Outcome) int64 { return r.records[o] }

// Count is the number of operations of all kinds.
func (r *Operations) Count() int { return r.count }

// OperationLine is an operation as a line of JSON.
func OperationLine(op *history.Operation) string { return string(operationJSON(op)) }

func operationJSON(op *history.Operation) []byte {
	line, err := json.Marshal(op)
	if err != nil { // an operation has only fields that JSON can encode
		panic(fmt.Sprintf("index: encoding operation %q: %v", op.ID, err))
	}
	return line
}
