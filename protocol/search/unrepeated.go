package search

import (
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
)

// keepSighting remembers a difference with its steps, in case that it never comes again. Of those
// with one signature, it keeps one that is proven, or else the worst.
func (s *searcher) keepSighting(seen sighting, firstInSequence bool) {
	if seen.moved || seen.play.cut || seen.consequence.Harm == clientharm.None { // a crash has its own finding
		return
	}
	proven := s.isProven(seen)
	if !proven && seen.mayBeRace() {
		return
	}
	kept := s.sighted[seen.signature()]
	if kept == nil || (kept.Unconfirmed && (proven || seen.rank() < kept.Impact.Rank())) {
		f := describe(seen, seen.steps.sent(seen.results))
		f.Facts, f.Unconfirmed = seen.facts(f), !proven
		if proven {
			f.ByRule = true
			f.Details = []string{"it did not come again on fresh objects, but the server's own responses prove it"}
		}
		if kept != nil {
			f.Seen, f.Versions = kept.Seen, kept.Versions
		}
		kept, s.sighted[f.Signature] = f, f
	}
	kept.count(seen.step.version, firstInSequence)
}

// mayBeRace is true for what a correct server shows now and then: a retriable error, a brief lag,
// or a write with acks=0 that is overtaken. Such a difference counts only if it repeats. A read
// that harms data has had the longest wait already, so no lag excuses it.
func (seen sighting) mayBeRace() bool {
	if seen.step.kind.route == toLeader && slices.ContainsFunc(seen.steps, seen.mayBeOvertaken) {
		return true
	}
	if seen.consequence.Harm == clientharm.Data {
		return false
	}
	got, _, _ := seen.codes()
	isRetriable := seen.dependsOnWait() || kerr.IsRetriable(kerr.ErrorForCode(int16(got)))
	mayLag := !seen.step.changes() && int16(got) != kerr.UnknownServerError.Code
	return isRetriable || mayLag || seen.steps[:len(seen.steps)-1].endsWithLaggingChange()
}

// mayBeOvertaken is true for a write with acks=0, unless it is surely to another topic.
func (seen sighting) mayBeOvertaken(write *step) bool {
	topic := seen.key("Topics")
	isNamed := topic != "" && !seen.step.has("TopicID", isAny) && !write.has("TopicID", isAny)
	isToTopic := write.has("Topic", func(name any) bool { return strings.Trim(show(name), `$"`) == topic })
	return write.has("Acks", func(acks any) bool { return show(acks) == "0" }) && (isToTopic || !isNamed)
}

// endsWithLaggingChange is true if brokers may learn of the last change some time after its
// response.
func (q sequence) endsWithLaggingChange() bool {
	for _, s := range slices.Backward(q) {
		if s.changes() {
			return s.kind == nil || s.is(kmsg.CreateTopics, kmsg.DeleteTopics, kmsg.CreatePartitions,
				kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs, kmsg.ElectLeaders, kmsg.EndTxn)
		}
	}
	return false
}

// isProven reports whether a response contradicts what the server has acknowledged before, in a way
// that no lag and no race explains.
func (s *searcher) isProven(seen sighting) bool {
	differedBefore := slices.ContainsFunc(seen.play.found, func(other sighting) bool {
		return len(other.steps) < len(seen.steps) && other.harm != Harmless && other.step.changes()
	})
	wasRecreated := seen.world.topic(seen.key("Topics")).deleted
	if seen.consequence.Harm != clientharm.Data || differedBefore || wasRecreated {
		return false
	}
	d := seen.difference
	if d.field() == "BaseOffset" && d.step.retriesBatch() { // one batch has two offsets
		return d.deviation() == clientharm.Higher
	}
	// For the others, the second server says what was acknowledged, so it must be free of races.
	if !(s.Second.Virtual() || d.withItself) || slices.ContainsFunc(seen.steps, (*step).mayTakeEffectLater) {
		return false
	}
	switch {
	case d.field() == "BaseOffset": // two batches have one offset
		return d.deviation() == clientharm.Lower
	case d.step.is(kmsg.Fetch):
		return d.damagesRecord()
	}
	return d.step.is(kmsg.OffsetFetch) && slices.Contains([]string{"Offset", "Metadata"}, d.field())
}

// mayTakeEffectLater is true if the response to a step does not settle what later reads return.
func (s *step) mayTakeEffectLater() bool {
	if s.kind == nil {
		return false
	}
	weakAcks := s.has("Acks", isAny)
	expires := s.has("RetentionTimeMillis", isAny)
	inTransaction := s.is(kmsg.AddPartitionsToTxn, kmsg.TxnOffsetCommit) || s.has("Transactional", isAny)
	return weakAcks || expires || inTransaction
}

// damagesRecord is true for a Fetch that changes a record, or skips one. No lag explains that,
// unless the broker still has an earlier topic of that name.
func (d *difference) damagesRecord() bool {
	if !d.step.is(kmsg.Fetch) || d.harm == Harmless || d.world.topic(d.key("Topics")).deleted {
		return false
	}
	if d.field() == "Records" {
		return d.got == absent && d.isBelowFetchedRecord()
	}
	return slices.Contains([]string{"Key", "Value", "Headers"}, d.field())
}

// isBelowFetchedRecord is true if the response has a later record of the partition, so the missing
// one is not merely late.
func (d *difference) isBelowFetchedRecord() (below bool) {
	missing, _ := d.wantItem.get("Offset").(int64)
	for _, topic := range d.response.list("Topics") {
		for _, partition := range topic.(object).list("Partitions") {
			isOwn := keyOf(topic) == d.keys[0] && keyOf(partition) == d.keys[1]
			until, _ := partition.(object).get("Until").(int64)
			below = below || (isOwn && missing < until)
		}
	}
	return below
}

// unrepeatedFindings are the sightings that no confirmed finding covers.
func (s *searcher) unrepeatedFindings() (all []Finding) {
	for _, f := range slices.SortedFunc(maps.Values(s.sighted), byImpact) {
		if s.covered[f.Signature] == nil && s.unconfirmedHang[f.Signature] == "" {
			all = append(all, *f)
		}
	}
	return all
}
