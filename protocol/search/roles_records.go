package search

import (
	"fmt"
	"math"
	"slices"

	"soak/internal/kafka/decompress"
)

// The timestamps of ListOffsets that are none, with the versions that brought them.
var lookUps = []struct {
	timestamp int
	since     int16
}{{-1, 0}, {-2, 0}, {-3, 7}, {-4, 8}}

const lookUpMaximum = -3

// oversized is a number of bytes above Kafka's default limit for a batch.
const oversized = 1_100_000

func someTime(a *aim) symbol { return named("time").add(10 * int64(a.rand.Intn(8))) }

func longText(n int) symbol { return symbol{name: "text", of: fmt.Sprint(n)} }

func someRecords(a *aim, n int) (records list) {
	for range n {
		a.records++
		r := object{{"Time", someTime(a)}, {"Key", a.orBytes(fmt.Sprint("k", a.records))}, {"Value", a.orBytes(fmt.Sprint("v", a.records))}}
		switch a.rand.Intn(16) {
		case 0:
			r = r.with("Key", skip{})
		case 1:
			r = r.with("Value", oneOf[any](a.rand, skip{}, ""))
		case 2:
			r = r.with("Value", longText(oneOf(a.rand, 3000, 3000, 70_000)))
		case 3:
			r = r.with("Header", a.orBytes("x"))
		}
		records = append(records, r)
	}
	return records
}

func someBatch(a *aim) any {
	b, count := object{}, oneOf(a.rand, 1, 1, 2, 3, 5)
	if a.producer != "" {
		sequence := symbol{name: "sequence", of: a.producer}
		// A retry repeats one of the last five batches. Kafka refuses all writes after one from an
		// earlier transaction.
		p := a.world.producer(a.producer)
		if sent := append([]int32{0}, p.batches[a.at]...)[min(p.earlier[a.at], len(p.batches[a.at])):]; len(sent) > 1 && !a.flawed && a.rand.OneIn(4) {
			i := len(sent) - 1 - a.rand.Intn(min(len(sent)-1, 5))
			sequence, count = sequence.add(int64(sent[i-1]-sent[len(sent)-1])), int(sent[i]-sent[i-1])
			a.tag("again")
		}
		b = object{{"ProducerID", producerID(a)}, {"ProducerEpoch", producerEpoch(a)}, {"Sequence", sequence}}
	}
	if transactionalIDs[a.producer] != "" {
		b = b.with("Transactional", true)
	}
	if codec := int8(a.rand.Intn(12)); codec > 0 && (codec < decompress.Zstd || codec == decompress.Zstd && a.version >= produceWithZstd) {
		b = b.with("Codec", int(codec))
		a.tag(fmt.Sprint("codec ", codec))
	}
	return b.with("Records", someRecords(a, count))
}

func oddBatches(a *aim) []any {
	b := object{{"Records", someRecords(a, 1)}}
	if a.producer == "" {
		return []any{b.with("Damaged", true), b.with("Control", true), b.with("Records", list{object{{"Time", someTime(a)}, {"Key", "large"}, {"Value", longText(oversized)}}})}
	}
	sequence := symbol{name: "sequence", of: a.producer}
	b = append(object{{"ProducerID", producerID(a)}, {"ProducerEpoch", producerEpoch(a)}, {"Sequence", sequence}}, b...)
	if transactionalIDs[a.producer] != "" {
		b = b.with("Transactional", true)
	}
	all := []any{b.with("Sequence", sequence.add(1)), b.with("Sequence", sequence.add(1))}
	if a.beginsNewerTransaction() && slices.Contains(a.avoid, "KAFKA-18202") {
		return nil
	}
	if a.several && transactionalIDs[a.producer] != "" { // Kafka refuses a whole request whose batches disagree
		return all
	}
	if p := a.world.producer(a.producer); p.open && p.next(a.at) > 0 && a.world.partition(a.at).stable < a.world.partition(a.at).end {
		all = append(all, b.with("Transactional", false))
	}
	for _, epoch := range oldEpochs(a) {
		all = append(all, b.with("ProducerEpoch", epoch), b.with("ProducerEpoch", epoch).with("Sequence", 0))
	}
	return all
}

// beginsNewerTransaction is true for the first batch of an epoch on a partition, under KIP-890.
func (a *aim) beginsNewerTransaction() bool {
	return a.newTxns && transactionalIDs[a.producer] != "" && a.world.producer(a.producer).next(a.at) == 0
}

func someOffset(a *aim) any {
	p := a.world.partition(a.at)
	if inside := p.end - p.start; inside > 1 && a.rand.OneIn(2) {
		return named("start").add(int64(a.rand.Between(1, int(inside)-1)))
	}
	return oneOf(a.rand, named("start"), named("end"))
}

func someLookUp(a *aim) any {
	all := []any{someTime(a), someTime(a).add(1), someTime(a), 0}
	for _, l := range lookUps {
		if a.version >= l.since && (l.timestamp != lookUpMaximum || !slices.Contains(a.avoid, "KAFKA-16310")) {
			all = append(all, l.timestamp, l.timestamp)
		}
	}
	return oneOf(a.rand, all...)
}

var recordRoles = map[string]role{
	"Records": {usual: someBatch, odd: oddBatches},
	"Acks": {usual: func(a *aim) any {
		// Below min.insync.replicas, only some servers hide a write with other acks from consumers.
		if a.producer != "" || a.frail == allInSync || !a.rand.OneIn(4) {
			return skip{}
		}
		acks := a.rand.Intn(2)
		a.tag(fmt.Sprint("acks ", acks))
		return acks
	}, odd: odd(2, -2)},
	"TransactionID": {usual: transactionalID},

	"IsolationLevel":     {usual: among(skip{}, 1)},
	"MaxWaitMillis":      {usual: among(skip{}, 1, 1)},
	"MinBytes":           {usual: among(skip{}, 1)},
	"MaxBytes":           {odd: odd(1, 100)},
	"PartitionMaxBytes":  {odd: odd(1, 100)},
	"SessionEpoch":       {usual: among(skip{}, skip{}, skip{}, 0), odd: odd(1)},
	"FetchOffset":        {usual: someOffset, odd: odd(named("end").add(1), named("start").add(-1), math.MaxInt64)},
	"CurrentLeaderEpoch": {usual: among(skip{}, named("epoch")), odd: odd(named("epoch").add(1000), named("epoch").add(-1))},
	"LastFetchedEpoch": {usual: func(a *aim) any {
		if a.world.disrupted || a.world.partition(a.at).end == a.world.partition(a.at).start || !a.rand.OneIn(4) {
			return skip{}
		}
		return named("epoch")
	}},
	"ListOffsets.Timestamp":            {usual: someLookUp, odd: odd(math.MaxInt64)},
	"OffsetForLeaderEpoch.LeaderEpoch": {usual: among(named("epoch")), odd: odd(named("epoch").add(1000), -1)},
	"DeleteRecords.Offset": {usual: func(a *aim) any {
		return oneOf(a.rand, someOffset(a), someOffset(a), someOffset(a), -1)
	}, odd: odd(named("end").add(1), 0, -2)},
}
