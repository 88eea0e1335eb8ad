// Package script is the part of the workload transactions that needs no clock and no connection,
// and must have none: its names, its pace, its values, and how a transaction is recorded.
//
// Package transactions plays that with franz-go. The files sim_*.go play it in the simulator, and
// make the same records. Their clients must be correct: whatever a checker finds is then the
// broker's fault.
package script

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/internal/attempt"
	"soak/workloads/protocol"
)

// The ends of the names of its topics, and the roles that name its transactional ids.
const (
	TxnName      = "txn"
	OutputName   = "output"
	PipelineName = "pipeline" // also its group
)

// The clients that have no transactional id.
const (
	Admin       = "txn-admin"
	FinalReader = "txn-final"
	Observer    = "pipeline-observer"
)

// The pace of producers and readers.
const (
	RetryPause = 200 * time.Millisecond
	// ReadPause lets records gather, so that a night's reads stay few.
	ReadPause   = 50 * time.Millisecond
	FetchWait   = 500 * time.Millisecond
	StableEvery = time.Second
)

// The pace of the pipeline.
const (
	// Session is the shortest that Kafka takes by default.
	Session   = 6 * time.Second
	Heartbeat = 500 * time.Millisecond
	// Stall outlasts the session, so that the member wakes as a zombie.
	Stall        = Session + 2*time.Second
	TroubleEvery = 20 * time.Second
	PollPause    = 200 * time.Millisecond
	PollRecords  = 2000
	ObserveEvery = 500 * time.Millisecond
	// PipelineAborts is the percentage of a member's transactions that it aborts under load.
	PipelineAborts = 10
)

// Bounds of the end of a run.
const (
	EndGrace      = 1500 * time.Millisecond // for transactions that are open when the load stops
	CatchUpLimit  = 35 * time.Second        // for the pipeline
	ReplacedLimit = 25 * time.Second        // for its new members, if the old ones did not catch up
	LeaveLimit    = time.Second
	EndLimit      = 20 * time.Second // for the end of all transactions
	StableLimit   = 30 * time.Second // for their markers
	ReadersLimit  = 20 * time.Second // for the readers of a real cluster to get the last records
)

// AbortIntervalKey is the broker's setting behind history.StableOffsetsOp.AbortInterval.
const AbortIntervalKey = "transaction.abort.timed.out.transaction.cleanup.interval.ms"

// Period is something that a client does about every so often. The zero value is never due.
type Period struct{ every, next int64 }

// NewPeriod is first due at a time that draw decides.
func NewPeriod(now int64, every time.Duration, draw uint64) Period {
	if every == 0 {
		return Period{}
	}
	return Period{int64(every), now + int64(draw%uint64(every))}
}

// FirstAfter has the period first due after a time that is not drawn, unless that is 0.
func (p Period) FirstAfter(now int64, wait time.Duration) Period {
	if wait > 0 {
		p.next = now + int64(wait)
	}
	return p
}

// Due reports whether the time has come, and then begins the next period.
func (p *Period) Due(now int64) bool {
	if p.every == 0 || now < p.next {
		return false
	}
	p.next = now + p.every
	return true
}

// CreateTopic asks for a topic with the replicas of a record topic, and with that topic's own
// settings. A short retention is lifted, because the final read needs every record.
func CreateTopic(t, like history.TopicInfo, oneBroker bool) *kmsg.CreateTopicsRequest {
	replicas, settings := like.ReplicasOf(0), map[string]string{}
	maps.Copy(settings, like.Configs)
	if !like.KeepsAll() {
		settings["retention.ms"], settings["retention.bytes"] = "-1", "-1"
	}
	topic := request.NewTopic(t.Name, t.Partitions, cmp.Or(int16(len(replicas)), -1))
	if oneBroker && len(replicas) > 0 {
		topic = request.NewPlacedTopic(t.Name, slices.Repeat([][]int32{replicas[:1]}, int(t.Partitions)))
		settings["min.insync.replicas"] = "1"
	}
	topic.Configs = request.SortedConfigs(settings)
	return request.CreateTopics(request.DefaultTimeoutMillis, topic)
}

// errorWords is an error as the history has it.
func errorWords(err error) string {
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return protocol.CodeName(code.Code)
	}
	return err.Error()
}

// Settle makes the operation of a transaction, but for its client and its times. The error is why
// it did not end as it was meant to. Its client must send nothing more for it.
func Settle(t *history.TransactionOp, seen *attempt.Txn, err error) *history.Operation {
	op := &history.Operation{Node: -1, Outcome: history.OK, Tagged: history.Tag(t)}
	seen.Settle(t)
	if err == nil || t.Result == history.TxnCommitted {
		return op
	}
	op.Outcome, op.Error = history.Failed, errorWords(err)
	if t.Result == history.TxnUnknown {
		op.Outcome = history.Unknown
	}
	return op
}
