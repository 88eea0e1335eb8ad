package witness

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/broker/meta"
	header "soak/broker/partlog/batch"
	"soak/checkers"
	"soak/history"
)

// stage is n1, which leads orders-0 in epoch 2 from offset 10 to 12. n2 has had offsets below 8.
// Producer 7 has the sequences 0 and 1 at offset 5, in epoch 3, in its open transaction 4.
type stage struct {
	*Node
	own, other *replica
	journal    *partition
}

var (
	orders   = history.TopicPartition{Topic: "orders"}
	txnState = history.TopicPartition{Topic: core.TransactionsTopic}
)

func newStage(tell func(history.Detail)) stage {
	w := New(2, true, func() int64 { return int64(time.Hour) }, tell)
	create := func(id byte, name string) *partition {
		p := w.partition(meta.PartitionID{Topic: meta.TopicID{id}})
		w.named[name], p.topic.name, p.leader, p.isr = p.topic, name, 1, []int32{1, 2}
		return p
	}
	id := create(1, orders.Topic).id
	s := stage{w.Node(1), w.Node(1).replica(id), w.Node(2).replica(id), create(2, txnState.Topic)}
	s.own.end, s.own.reached, s.own.trimmed, s.own.epochs = 12, 12, 5, []history.EpochStart{{Epoch: 1}, {Epoch: 2, Start: 10}}
	s.other.end, s.other.reached, s.other.trimmed, s.other.epochs = 8, 8, 3, s.own.epochs[:1]
	s.own.follow(batch{offset: 5, producer: 7, epoch: 3, records: 2, transactional: true})
	s.stores(history.PhaseOngoing, 1, orders)
	return s
}

func (s stage) stores(phase history.CoordinatedPhase, epoch int32, parts ...history.TopicPartition) stage {
	s.txnStored(&history.TxnState{Journal: history.Journal{TopicPartition: txnState, LeaderEpoch: epoch}, ProducerID: 7, Number: 4, Phase: phase, Partitions: parts})
	return s
}

func (s stage) latest(high int64, isolation int8, offset int64) {
	s.assertLatest(s.own, core.ReplicaState{HighWatermark: high, LastStable: 5, LeaderEpoch: 2}, isolation, offset)
}

func (s stage) sequence(start int64, epoch int16, sequence int32) {
	s.assertSequence(s.own, start, header.Header{BaseOffset: 12, ProducerID: 7, ProducerEpoch: epoch, BaseSequence: sequence, Records: 2})
}

func (s stage) commitMarker() {
	s.assertMarker(s.own, header.Header{BaseOffset: 12, ProducerID: 7, Marker: header.Marker{Commit: true, Number: 4}})
}

func (s stage) completes() {
	s.stores(history.PhasePrepareAbort, 1).stores(history.PhaseCompleteAbort, 1)
}

func (s stage) removes(log ...record) { s.assertRemoved(s.own.of, log, []int64{log[0].offset}) }

func (s stage) gives(replica int32, isolation int8, offset uint64) {
	data := make([]byte, 2*headerSize)
	binary.BigEndian.PutUint32(data[8:], headerSize-12)
	binary.BigEndian.PutUint64(data[headerSize:], offset)
	binary.BigEndian.PutUint32(data[headerSize+8:], headerSize-12)
	s.assertReads(&kmsg.FetchRequest{ReplicaID: replica, IsolationLevel: isolation}, &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{
		Topic: orders.Topic, Partitions: []kmsg.FetchResponseTopicPartition{{HighWatermark: 10, LastStableOffset: 5, RecordBatches: data}},
	}}})
}

// fetchesOffset has offset 3 committed, and offset 9 pending.
func (s stage) fetchesOffset(stable bool, offset int64, code int16) {
	held := func(offset, producer int64) core.HeldOffset {
		return core.HeldOffset{PartitionOffset: history.PartitionOffset{TopicPartition: orders, Offset: offset}, Producer: producer}
	}
	a := &asked{req: &kmsg.OffsetFetchRequest{Group: "g", RequireStable: stable}, offsets: map[string][]core.HeldOffset{"g": {held(3, -1), held(9, 7)}}}
	s.assertGroupOffsets(a, &kmsg.OffsetFetchResponse{Topics: []kmsg.OffsetFetchResponseTopic{{
		Topic: orders.Topic, Partitions: []kmsg.OffsetFetchResponseTopicPartition{{Offset: offset, ErrorCode: code}},
	}}})
}

// Those that need a running node are tested with injected bugs, in package sim.
func TestAssertions(t *testing.T) {
	tombstone := func(offset int64) record { return record{offset: offset, key: "k", tombstone: true, counts: true} }
	known := slices.Concat(checkers.KindsOf("replication"), checkers.KindsOf("coordinator-state"))
	for _, c := range []struct {
		name string
		want invariant
		do   func(stage)
	}{
		{"the latest offset", "", func(s stage) { s.latest(10, 0, 10) }},
		{"before the epoch's start is committed", latestWrong, func(s stage) { s.latest(9, 0, 9) }},
		{"the same without a record of the epoch", latestWrong, func(s stage) { s.own.cut(10); s.latest(9, 0, 9) }},
		{"above the high watermark", latestWrong, func(s stage) { s.latest(10, 0, 12) }},
		{"above the last stable offset", latestWrong, func(s stage) { s.latest(10, 1, 10) }},

		{"a read below the high watermark", "", func(s stage) { s.gives(-1, 0, 9) }},
		{"a read at it", readBeyondLimit, func(s stage) { s.gives(-1, 0, 10) }},
		{"a read of an open transaction", readBeyondLimit, func(s stage) { s.gives(-1, 1, 5) }},
		{"the debugging consumer", "", func(s stage) { s.gives(debugging, 0, 10) }},

		{"the next sequence", "", func(s stage) { s.sequence(0, 3, 2) }},
		{"a new epoch", "", func(s stage) { s.sequence(0, 4, 0) }},
		{"a gap", outOfSequence, func(s stage) { s.sequence(0, 3, 3) }},
		{"a retry", outOfSequence, func(s stage) { s.sequence(0, 3, 0) }},
		{"a retry of what is deleted", "", func(s stage) { s.sequence(7, 3, 0) }},
		{"an old epoch", outOfSequence, func(s stage) { s.sequence(0, 2, 0) }},

		{"a deletion that all have", "", func(s stage) { s.assertDeleted(s.own.of, []int32{1, 2}, 3) }},
		{"one that a member lacks", deletionEarly, func(s stage) { s.assertDeleted(s.own.of, []int32{1, 2}, 4) }},
		{"one that another replica lacks", "", func(s stage) { s.assertDeleted(s.own.of, []int32{1}, 4) }},

		{"a tombstone that all have", "", func(s stage) { s.removes(tombstone(7)) }},
		{"one that a replica lacks", compactedEarly, func(s stage) { s.removes(tombstone(8)) }},
		{"a marker that it lacks", compactedEarly, func(s stage) { s.removes(record{offset: 8, marker: true}) }},
		{"a tombstone that it has lost", "", func(s stage) { s.other.cut(2); s.removes(tombstone(7)) }},
		{"one that is replaced", "", func(s stage) { s.removes(tombstone(8), record{offset: 9, key: "k"}) }},
		{"one that is aborted", "", func(s stage) { s.removes(record{offset: 8, tombstone: true}) }},

		{"the committed offset", "", func(s stage) { s.fetchesOffset(false, 3, 0) }},
		{"the pending one", offsetWrong, func(s stage) { s.fetchesOffset(false, 9, 0) }},
		{"an unstable one", offsetUnstable, func(s stage) { s.fetchesOffset(true, 3, 0) }},
		{"its refusal", "", func(s stage) { s.fetchesOffset(true, -1, kerr.UnstableOffsetCommit.Code) }},

		{"a marker as decided", "", func(s stage) { s.stores(history.PhasePrepareCommit, 1).commitMarker() }},
		{"against the decision", markerWrong, func(s stage) { s.stores(history.PhasePrepareAbort, 1).commitMarker() }},
		{"against a deposed coordinator's", "", func(s stage) {
			s.stores(history.PhasePrepareCommit, 2).stores(history.PhasePrepareAbort, 1).commitMarker()
		}},
		{"before the decision", markerWrong, stage.commitMarker},
		{"after the decision was lost", "", func(s stage) { s.journal.since = 2; s.commitMarker() }},

		{"a completion", "", func(s stage) { s.own.follow(batch{offset: 12, producer: 7, marker: true}); s.completes() }},
		{"without the marker", markerMissing, stage.completes},
		{"after the marker was lost", "", func(s stage) { s.own.of.since = 2; s.completes() }},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got history.StepSeen
			c.do(newStage(func(d history.Detail) { got = *d.(*history.StepSeen) }))
			if got.Breaks != string(c.want) {
				t.Errorf("got %q (%s), want %q", got.Breaks, got.Words(), c.want)
			}
			if c.want != "" && !slices.Contains(known, got.Breaks) {
				t.Errorf("no checker lists the kind %q", got.Breaks)
			}
		})
	}
}
