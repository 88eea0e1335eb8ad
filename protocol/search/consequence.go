package search

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
)

// judge gives a difference its kind and its consequence. It is false for one that is not worth a
// report.
func judge(d *difference) bool {
	got, want, isCode := d.codes()
	lost := d.sent.lost != ""
	onlyOneApplied := isCode && inEffect.has(got) != inEffect.has(want)
	statesDiffer := d.step.changes() && (lost || onlyOneApplied)
	for i := range lawful {
		if r := &lawful[i]; r.covers(d) {
			d.harm, d.consequence = Harmless, clientharm.Consequence{Harm: clientharm.None, Sentence: r.why}
			changesTwice := d.step.changes() && d.step.repeatsItem()
			d.parts = r.effect == parting || statesDiffer || changesTwice
			d.lawful = true
			return r.effect != unjudged || d.parts
		}
	}
	d.harm, d.consequence = d.kind(), d.clientsDo()
	if d.oldVersion && d.consequence.Harm != clientharm.None {
		d.consequence = harmless("Kafka 4 has dropped the versions in which it was seen, so no supported client sends them")
	}
	d.parts = d.step.changes() && (isCode || lost)
	if d.consequence.Harm == clientharm.None && !d.strict {
		d.harm = Harmless
		d.parts = statesDiffer || d.shiftsNumbers()
	}
	return true
}

// kind is what a difference is called if it is a violation.
func (d *difference) kind() Harm {
	got, want, isCode := d.codes()
	switch {
	case d.breach != nil:
		return Harm(d.breach.Kind)
	case len(d.path) == 0:
		return Unanswered
	case !isCode:
		return WrongValue
	case want == 0:
		return Refused
	case got == 0:
		return Unguarded
	}
	return WrongError
}

// shiftsNumbers is true if later offsets, ids or generations cannot be compared.
func (d *difference) shiftsNumbers() bool {
	counted := d.step.changes() && slices.Contains([]string{"ProducerID", "ProducerEpoch", "Generation"}, d.field())
	unusualChange := d.step.changes() && d.sent.unusual != ""
	return counted || d.lacksMarkers() || unusualChange
}

// clientsDo asks the table of clients.
func (d *difference) clientsDo() clientharm.Consequence {
	key := d.step.kind.key
	got, want, isCode := d.codes()
	switch {
	case d.sent.unusual != "":
		return harmless(d.sent.unusual)
	case d.got == silent && d.step.is(kmsg.Fetch) && d.step.mayWait():
		refusal, _ := d.want.(code)
		return clientharm.OfHeldFetch(int16(refusal))
	case d.got == silent:
		return clientharm.OfSilence(key)
	case d.got == unreadable && d.sent.extraBytes:
		return harmless("clients ignore bytes after the last field; the fields are judged")
	case d.got == unreadable:
		return clientharm.OfUnreadable(key)
	case d.got == closed:
		refusal, _ := d.want.(code)
		return clientharm.OfClosedConnection(key, int16(refusal))
	case got == code(kerr.MemberIDRequired.Code) && want == 0 && d.step.mayAskForMemberID():
		return harmless("the consumer joins again with the member id that it gets")
	case d.field() == earlyField && d.step.is(kmsg.JoinGroup) && !d.world.othersOwnPartitions(d.step.actor):
		return harmless("no other member has partitions yet, so the group only rebalances once more")
	case isCode && d.field() == "ErrorCode":
		return clientharm.OfError(key, int16(got), int16(want))
	case d.lacksMarkers():
		return harmless("the server spends fewer offsets on markers, which consumers skip")
	case d.dropsAborted():
		return clientharm.OfDroppedAborts()
	case d.field() == "LeaderEpoch" && d.world.partition(d.place()).epoch < 0:
		return harmless("clients check no leader epochs, as Metadata gives none")
	}
	part := d.sent.exchangeWith(d)
	beside, _ := d.gotItem.get("ErrorCode").(code)
	if d.got == absent {
		beside = d.wantItem.refusal()
	}
	return clientharm.OfField(clientharm.Field{
		Request: part.request, Response: part.response, Path: d.path, Deviation: d.deviation(), Code: int16(beside),
		Retry: d.step.retriesBatch(),
	})
}

func harmless(why string) clientharm.Consequence {
	return clientharm.Consequence{Harm: clientharm.None, Sentence: why}
}

// deviation says in which way the value is wrong.
func (d *difference) deviation() clientharm.Deviation {
	switch {
	case d.got == absent && isPlaceholder(d.wantItem), d.want == absent && isPlaceholder(d.gotItem):
		return clientharm.Placeholder
	case d.got == absent:
		return clientharm.Missing
	case d.want == absent, d.got == pastLimit, d.field() == "Progress" && d.got == true:
		return clientharm.Extra
	case d.field() == "Metadata" && isBlank(d.got) && isBlank(d.want):
		return clientharm.Unset
	case d.field() == "Metadata" && isBlank(d.got):
		return clientharm.Empty
	case slices.Contains([]any{nil, int64(-1), false}, d.got):
		return clientharm.Unset
	case d.want == int64(-1):
		return clientharm.Extra
	case d.got == "":
		return clientharm.Empty
	}
	switch order := compareValues(d.got, d.want); {
	case order < 0:
		return clientharm.Lower
	case order > 0:
		return clientharm.Higher
	}
	return clientharm.Other
}

func isBlank(text any) bool { return text == nil || text == "" }

// isPlaceholder is true for an item that has only errors, or says that no offset is committed.
func isPlaceholder(item object) bool {
	if item.refusal() != 0 || item.get("Offset") == int64(-1) {
		return true
	}
	parts := item.list("Partitions")
	holdsMore := func(part any) bool { return !isPlaceholder(part.(object)) }
	return len(parts) > 0 && !slices.ContainsFunc(parts, holdsMore)
}

// compareValues orders two numbers, or two meanings of numbers. It is 0 for all else.
func compareValues(a, b any) int {
	switch x := a.(type) {
	case int64:
		if y, is := b.(int64); is {
			return cmp.Compare(x, y)
		}
	case symbol:
		if y, is := b.(symbol); is && x.name == y.name && x.of == y.of {
			return cmp.Compare(x.plus, y.plus)
		}
	case grantedID:
		if y, is := b.(grantedID); is {
			return cmp.Compare(x, y)
		}
	case grantedEpoch:
		if y, is := b.(grantedEpoch); is {
			return cmp.Compare(x, y)
		}
	}
	switch any(higherGeneration) {
	case a:
		return 1
	case b:
		return -1
	}
	return 0
}

// lacksMarkers is true for an offset that is lower only by the markers of transactions, and for a
// Fetch that lacks nothing but markers. Records that are missing are another difference.
func (d *difference) lacksMarkers() bool {
	if d.withItself {
		return false
	}
	if d.field() == "Progress" {
		end, _ := d.gotItem.get("HighWatermark").(int64)
		atOwnEnd := d.gotItem.get("Until").(int64) >= end
		return d.got == false && atOwnEnd && countData(d.wantItem.list("Records")) == 0
	}
	got, isNumber := d.got.(int64)
	want, _ := d.want.(int64)
	gap := want - got
	if !isNumber || got < 0 || gap <= 0 {
		return false
	}
	fits := gap <= int64(d.world.endedTransactions(d.place()))
	switch {
	case d.field() == "LastStableOffset": // a transaction that hangs holds it further back than the end
		gotEnd, _ := d.gotItem.get("HighWatermark").(int64)
		wantEnd, _ := d.wantItem.get("HighWatermark").(int64)
		return fits && gap <= wantEnd-gotEnd
	case d.step.is(kmsg.Produce):
		return fits && d.field() == "BaseOffset" && !d.step.retriesBatch()
	case d.step.is(kmsg.ListOffsets):
		asksHighWatermark := asks("Timestamp", -1)(d) && !asks("IsolationLevel", 1)(d)
		return fits && d.field() == "Offset" && asksHighWatermark
	}
	return fits && d.field() == "HighWatermark"
}

// dropsAborted is true for an empty Fetch with read_committed, if the log has only aborted records
// and markers from there to its stable end, and the server knows that they are stable.
func (d *difference) dropsAborted() bool {
	if d.field() != "Progress" || d.got != false || !asks("IsolationLevel", 1)(d) {
		return false
	}
	gotStable, _ := d.gotItem.get("LastStableOffset").(int64)
	wantStable, _ := d.wantItem.get("LastStableOffset").(int64)
	isStable := d.gotItem.get("Until").(int64) < gotStable
	hasAll := d.wantItem.get("Until").(int64) >= wantStable
	return isStable && hasAll && countData(d.wantItem.list("Records")) == 0
}

func (s *step) mayAskForMemberID() bool {
	return s.version >= firstWithMemberIDRequired && !s.has("MemberID", isAny)
}

// othersOwnPartitions is true if a member's group has another that has completed a join.
func (w *world) othersOwnPartitions(name string) bool {
	return slices.ContainsFunc(w.membersOf(w.member(name).group), func(other string) bool {
		return other != name && w.member(other).phase >= joined
	})
}

// endedTransactions counts those that can have written a marker to a partition.
func (w *world) endedTransactions(at place) int {
	ended := w.marked[at]
	for _, p := range w.producers {
		if p.open && slices.Contains(p.partitions, at) {
			ended--
		}
	}
	return ended
}

// worstFirst orders differences by what they do to clients.
func worstFirst(a, b *difference) int {
	return cmp.Or(cmp.Compare(a.rank(), b.rank()), byHarm(a.harm, b.harm))
}

// rank is lower for a worse consequence.
func (d *difference) rank() int { return d.consequence.Harm.Rank() }
