package search

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
)

// These are the conditions of the rows of lawful. Each says where its excuse ends.

func within(name string) func(*difference) bool {
	return func(d *difference) bool { return slices.Contains(d.path, name) }
}

func asks(name string, value any) func(*difference) bool {
	return func(d *difference) bool { return d.step.has(name, func(v any) bool { return show(v) == show(value) }) }
}

func names(name string) func(*difference) bool {
	return func(d *difference) bool { return d.step.has(name, isAny) }
}

func bothAbove(least int64) func(*difference) bool {
	return func(d *difference) bool {
		got, _ := d.got.(int64)
		want, _ := d.want.(int64)
		return got > least && want > least
	}
}

func sentElsewhere(d *difference) bool { return d.step.elsewhere }

// aboutLastBroker is true for the broker that an outage takes down.
func aboutLastBroker(d *difference) bool {
	return d.key("Brokers") == strings.Trim(show(symbol{name: "broker", of: fmt.Sprint(len(d.world.brokers))}), "$")
}

func inDoubtfulPlace(d *difference) bool { return d.world.doubtful[d.place()] }

func firstWrite(d *difference) bool {
	return len(d.world.producer(d.step.actor).batches[d.place()]) == 0
}

func othersFirst(d *difference) (progress bool) {
	d.response.walk(func(f *field) { progress = progress || f.name == "Progress" && f.value == true })
	return progress
}

// asksOptional is false if a request names only configs that the server must take. Nor may a server
// call a valid assignment invalid if it takes others.
func asksOptional(d *difference) bool {
	optional := func(configs any) bool {
		items, _ := configs.(list)
		return slices.ContainsFunc(items, func(item any) bool { config, _ := item.(object); return !d.traits.mustTake(config) })
	}
	assigns := names("ReplicaAssignment")(d) || names("Assignment")(d)
	if d.got == code(kerr.InvalidReplicaAssignment.Code) {
		return assigns && !d.traits.takesAssignments
	}
	return d.step.has("Configs", optional) || assigns
}

// mustTake is true for a plain value of a basic config that the server lists. It is also true for
// the server's own default of any config that it calls writable.
func (t *traits) mustTake(config object) bool {
	name, value := fmt.Sprint(config.get("Name")), config.get("Value")
	usual, listed := t.defaults[name]
	extreme := value == nil && config.find("Value") != nil || value == fmt.Sprint(math.MaxInt64)
	basic := slices.Contains([]string{"retention.ms", "retention.bytes", "max.message.bytes"}, name)
	return listed && (basic && !extreme || value == usual && !slices.Contains(t.readOnly, name))
}

// servesTopic is false for a server that fails, or denies a topic that it has, where the second one
// names a policy.
func servesTopic(d *difference) bool {
	got, _, _ := d.codes()
	return !d.world.exists(d.place()) || got != code(kerr.UnknownServerError.Code) && !missingTopic.has(got) && !waited.has(got)
}

// possibleReplicas is false if a server that places replicas accepts some that it cannot have: its
// user would count on them. A server with shared storage may ignore any number.
func possibleReplicas(d *difference) bool {
	impossible := func(value any) bool {
		replicas, _ := value.(list)
		return len(replicas) > 1 && replicas[0] == replicas[1] || slices.Contains(replicas, any(int64(noBroker)))
	}
	return !d.traits.takesAssignments || !asks("ReplicationFactor", len(d.world.brokers)+1)(d) && !d.step.has("Replicas", impossible)
}

// asksMuch is true for a timeout other than the given one, and for a long text.
func asksMuch(d *difference) (much bool) {
	d.step.fields.walk(func(f *field) {
		s, _ := f.value.(symbol)
		much = much || s.name == "text" || f.name == "SessionTimeoutMillis" || f.name == "TransactionTimeoutMillis"
	})
	return much
}

func aboutOwnTopic(d *difference) bool {
	return d.key("Topics") == groupsTopic && d.field() != "IsInternal"
}

func aboutBrokerConfig(d *difference) bool {
	return d.key("Resources") == "brokerName" && slices.Contains(d.path, "Configs") && d.field() != "ReadOnly"
}

func aboutDefault(d *difference) bool {
	return d.gotItem.get("Value") == usualValue || d.wantItem.get("Value") == usualValue
}

var nearInTime = either(aboutNow, duringChange)

func leftOut(d *difference) bool { return d.got == nil || d.got == int64(-1) }

func leftOutOfSuccess(d *difference) bool { return leftOut(d) && d.gotItem.refusal() == 0 }

func besideError(d *difference) bool {
	c, _ := d.gotItem.get("ErrorCode").(code)
	_, isNumber := d.want.(int64)
	return c != 0 && isNumber && !comesWith(d.field(), c)
}

func hintsWithoutAddress(d *difference) (hints bool) {
	d.response.walk(func(f *field) { hints = hints || f.name == "LeaderID" && f.value != int64(-1) })
	return hints && len(d.response.list("Brokers")) == 0
}

func noHint(d *difference) bool {
	return within("CurrentLeader")(d) && (d.got == int64(-1) || d.want == int64(-1) || d.gotItem.get("LeaderID") == int64(-1))
}

// aboutMarker is false where a consumer would take an aborted transaction for one that never ends.
func aboutMarker(d *difference) bool {
	isMarker := d.gotItem.get("Marker") != nil || d.wantItem.get("Marker") != nil
	return isMarker && !d.unmarkedAbort
}

// moreMarkers allows one offset more for each transaction that a partition has had. A doubtful one
// may also have one less.
func moreMarkers(d *difference) bool {
	got, isNumber := d.got.(int64)
	want, _ := d.want.(int64)
	retried := d.step.retriesBatch()
	allowed := int64(d.world.marked[d.place()])
	if !isNumber || min(got, want) < 0 || retried && !d.world.doubtful[d.place()] {
		return false
	}
	if d.world.doubtful[d.place()] {
		return max(got-want, want-got) <= allowed+1
	}
	atEnd := d.field() == "BaseOffset" || d.field() == "HighWatermark"
	return atEnd && want < got && got <= want+allowed
}

func anotherLeader(d *difference) bool {
	s, _ := d.got.(symbol)
	return s.name == "member" && slices.Contains(d.world.membersOf(d.step.fields.name("Group")), s.of)
}

// aboutBareGroup covers what tells an empty group from none: its description, and the errors.
func aboutBareGroup(d *difference) bool {
	name := d.key("Groups")
	if name == "" {
		name = d.step.fields.name("Group")
	}
	if g := d.world.group(name); name == "" || !d.world.bare(name) && !(g.wasBare && d.step.is(kmsg.DeleteGroups)) {
		return false
	}
	if got, want, isCode := d.codes(); isCode {
		gone := code(kerr.GroupIDNotFound.Code)
		if d.step.is(kmsg.DescribeGroups, kmsg.DeleteGroups, kmsg.OffsetDelete, kmsg.OffsetFetch) {
			return got == gone && !passing.has(want) || want == gone && !passing.has(got)
		}
		return got != 0 && want != 0 && (got == gone || want == gone)
	}
	if d.field() == "State" || d.field() == "GroupState" {
		return (d.got == "Empty" || d.got == "Dead") && (d.want == "Empty" || d.want == "Dead")
	}
	return d.step.is(kmsg.ListGroups, kmsg.DescribeGroups) && d.field() == "Groups"
}

func withoutPartitions(d *difference) bool {
	item := append(slices.Clone(d.gotItem), d.wantItem...)
	return (d.got == absent || d.want == absent) && item.find("Partitions") != nil && len(item.list("Partitions")) == 0 && item.get("ErrorCode") == nil
}

func deletedMaximum(d *difference) bool {
	got, _ := d.gotItem.get("Offset").(int64)
	want, _ := d.wantItem.get("Offset").(int64)
	start := d.world.partition(d.place()).start
	return asks("Timestamp", lookUpMaximum)(d) && start > 0 && (0 <= got && got < start || 0 <= want && want < start)
}

func findsNothing(d *difference) bool {
	return d.gotItem.get("Offset") == int64(-1) || d.wantItem.get("Offset") == int64(-1)
}

func searchesOneSegment(d *difference) bool {
	rolls := d.world.rolls || d.rollsByDefault
	return findsNothing(d) && rolls && d.world.partition(d.place()).start > 0
}

func unstableMaximum(d *difference) bool {
	return findsNothing(d) && asks("Timestamp", lookUpMaximum)(d) && asks("IsolationLevel", 1)(d) && d.world.marked[d.place()] > 0
}

func skipsSequence(d *difference) bool {
	return d.step.has("Sequence", func(v any) bool { return v == symbol{name: "sequence", of: d.step.actor}.add(1) })
}

// mayBeginAnywhere is false if a server has stored a gap at the start of a transaction of KIP-890.
// Each such transaction has a new epoch, so its first batch was lost.
func mayBeginAnywhere(d *difference) bool {
	got, _, _ := d.codes()
	isNewer := d.step.version >= newProtocol[kmsg.Produce] && d.step.has("Transactional", isOneOf(true))
	isFirst := len(d.world.producer(d.step.actor).batches[d.place()]) <= 1
	storesGap := got == 0 && skipsSequence(d)
	return !(isNewer && isFirst && storesGap)
}

func listsUnused(d *difference) bool {
	return names("DurationFilterMillis")(d) && (d.got == absent || d.want == absent)
}

func setsDefault(d *difference) bool {
	usual, known := d.traits.defaults[d.key("Configs")]
	return d.got == usualValue && (!known || d.want == usual)
}

func sameOffsetWithoutTime(d *difference) bool {
	return d.want == int64(-1) && d.gotItem.get("Offset") == d.wantItem.get("Offset")
}

func enlistedOnly(d *difference) bool {
	return d.want == absent && d.world.marked[d.place()] > 0 && d.gotItem.get("LastSequence") == int64(-1)
}

func unsettledGroup(d *difference) bool { return d.world.group(d.key("Groups")).state != stable }

func withoutMembers(d *difference) bool {
	inside := func(name string) bool { return d.world.member(name).phase != invited }
	return d.step.is(kmsg.DescribeGroups, kmsg.ListGroups) && (d.got == "" || d.want == "") && !slices.ContainsFunc(d.world.membersOf(d.key("Groups")), inside)
}

func collides(d *difference) bool {
	other := map[string]string{"a.b": "a_b", "a_b": "a.b"}[d.key("Topics")]
	return other != "" && (d.world.topic(other).exists || asks("Topic", named(other))(d))
}

func mayNotVerify(d *difference) bool {
	const verifies = 11 // Produce has TRANSACTION_ABORTABLE from this version on
	_, want, _ := d.codes()
	transactional := d.step.is(kmsg.TxnOffsetCommit) || names("TransactionID")(d)
	return transactional && d.traits.newestProduce < verifies || outsideTransaction.has(want) && d.world.doubtful[d.place()]
}

func twoFlaws(d *difference) bool {
	got, want, _ := d.codes()
	ofRecords := codeSet{kerr.MessageTooLarge, kerr.InvalidRecord}
	ofProducers := append(codeSet{kerr.InvalidProducerEpoch, kerr.ProducerFenced, kerr.OutOfOrderSequenceNumber, kerr.InvalidProducerIDMapping}, outsideTransaction...)
	if ofRecords.has(got) {
		got, want = want, got
	}
	return ofRecords.has(want) && ofProducers.has(got) && names("Sequence")(d) && (asksMuch(d) || d.step.hasKeyless())
}

// mayBeFlawed is false for a batch that any topic takes from any producer.
func mayBeFlawed(d *difference) bool {
	outOfTurn := d.step.has("Sequence", func(v any) bool { return v != symbol{name: "sequence", of: d.step.actor} })
	return names("Damaged")(d) || names("Control")(d) || asksMuch(d) || d.step.hasKeyless() || outOfTurn || namesOldEpoch(d)
}

func missingAndMore(d *difference) bool {
	got, want, _ := d.codes()
	coordinated := d.step.kind.route == toGroup || d.step.kind.route == toTransaction
	final := got != 0 && want != 0 && !passing.has(got)
	return coordinated && final && (missingTopic.has(got) || missingTopic.has(want)) && d.place() != place{} && !d.world.exists(d.place())
}

func withoutSource(d *difference) bool {
	return d.step.is(kmsg.DescribeConfigs) && d.step.version == 0 && (d.field() == "IsDefault" || d.want == usualValue)
}

func resumesOpen(d *difference) bool {
	p := d.world.producer(d.step.actor)
	inTransaction := p.open || p.mayBeOpen
	return d.want == code(0) && names("ProducerID")(d) && inTransaction
}

func asksNoEpoch(d *difference) bool {
	return asks("LeaderEpoch", -1)(d) && (d.got == int64(-1) || d.want == int64(-1))
}

func namesOldEpoch(d *difference) bool {
	return asks("ProducerEpoch", symbol{name: "oldEpoch", of: d.step.actor})(d)
}

func writesInOldEpoch(d *difference) bool { return names("TransactionID")(d) && namesOldEpoch(d) }

// repeatsEpoch is true if a producer has named its previous epoch, and has kept its current one.
func repeatsEpoch(d *difference) bool {
	sent, _ := d.sent.lastExchange().request.(*kmsg.InitProducerIDRequest)
	previous, has := last(d.world.producer(d.step.actor).oldEpochs)
	return namesOldEpoch(d) && has && previous == int64(sent.ProducerEpoch)
}

func secondStillEnds(d *difference) bool {
	commits := d.got == "CompleteCommit" && d.want == "PrepareCommit"
	aborts := d.got == "CompleteAbort" && d.want == "PrepareAbort"
	return commits || aborts
}

func abortsNothing(d *difference) bool {
	return !asks("Commit", true)(d) && !d.world.producer(d.step.actor).begun
}

func resumesExpired(d *difference) bool {
	own := symbol{name: "producerEpoch", of: d.step.actor}
	return asks("ProducerEpoch", own)(d) && d.world.producer(d.step.actor).wasExpired
}

func droppedInvitation(d *difference) bool {
	m := d.world.member(d.step.actor)
	return d.amidDeletions && m.before == invited && (m.foundBare || d.world.bare(m.group))
}

func afterResuming(d *difference) bool {
	for _, p := range d.world.producers {
		if p.resumed && p.transactional == d.key("TransactionStates") {
			return either("Empty", "CompleteAbort")(d) || either("Empty", "CompleteCommit")(d)
		}
	}
	return false
}

func startsEarlier(d *difference) bool {
	start := d.world.partition(d.place()).start
	if d.step.kind.route != toLeader {
		return false
	}
	got, isNumber := d.got.(int64)
	return isNumber && 0 <= got && got < start || d.step.is(kmsg.Fetch) && d.got == code(0) && d.want == code(kerr.OffsetOutOfRange.Code)
}

// forgetsProducer covers its description, its open transaction, and the checks of its sequence.
func forgetsProducer(d *difference) bool {
	forgotten := d.world.partition(d.place()).forgotten
	switch got, want, isCode := d.codes(); {
	case d.step.is(kmsg.Produce):
		checks := append(codeSet{none, kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID}, unverified...)
		retried := d.step.retriesBatch()
		return slices.Contains(forgotten, d.world.producer(d.step.actor)) &&
			(isCode && checks.has(got) && checks.has(want) || retried && d.field() == "BaseOffset")
	case d.field() == "ActiveProducers":
		return len(forgotten) > 0 && (d.got == absent || d.want == absent)
	case within("ActiveProducers")(d):
		return resetsProducerField(d)
	}
	stable := d.field() == "LastStableOffset" || d.field() == "Offset" && d.step.is(kmsg.ListOffsets) && asks("IsolationLevel", 1)(d)
	return stable && slices.ContainsFunc(forgotten, func(p *producer) bool { return p.open })
}

// resetsProducerField covers what a log cannot rebuild of a producer from the entries that it has
// left: a marker has no sequence, and a batch has no coordinator epoch. A new batch ends the
// excuse.
func resetsProducerField(d *difference) bool {
	log := d.world.partition(d.place())
	isReset := d.got == int64(-1) || d.want == int64(-1)
	if d.field() == "CoordinatorEpoch" {
		return isReset && log.start > 0
	}
	id, isGranted := d.gotItem.get("ProducerID").(grantedID)
	hasNoBatch := func(p *producer) bool { return p.id == d.world.granted[id].id && log.written[p] <= log.start }
	if !isGranted || !slices.ContainsFunc(log.forgotten, hasNoBatch) {
		return false
	}
	switch d.field() {
	case "LastSequence", "CurrentTxnStartOffset":
		return isReset
	}
	return d.field() == "LastTimestamp" // it may be that of a marker
}

func stableBelowStart(d *difference) bool {
	got, _ := d.got.(int64)
	want, _ := d.want.(int64)
	stable := d.field() != "Offset" || asks("IsolationLevel", 1)(d) && asks("Timestamp", -1)(d)
	start := d.world.partition(d.place()).start
	return stable && d.world.marked[d.place()] > 0 && min(got, want) >= 0 && min(got, want) < start && max(got, want) <= start
}

// keepsDeletedTxnStart reports whether both servers have an open transaction, and only one of
// them lets it begin below the log's start.
func keepsDeletedTxnStart(d *difference) bool {
	got, _ := d.got.(int64)
	want, _ := d.want.(int64)
	start := d.world.partition(d.place()).start
	return 0 <= min(got, want) && min(got, want) < start && start < max(got, want)
}

func afterRefusedWrite(d *difference) bool {
	id := cmp.Or(d.key("TransactionStates"), d.step.fields.name("TransactionalID"))
	for _, p := range d.world.producers {
		if p.transactional == id && (p.doubtful || p.wasDoubtful && d.step.is(kmsg.EndTxn)) {
			return len(d.path) > 0
		}
	}
	return false
}

func either(a, b any) func(*difference) bool {
	return func(d *difference) bool { return d.got == a && d.want == b || d.got == b && d.want == a }
}

func repeatsItem(d *difference) bool { return d.step.repeatsItem() }

// waitsBriefly is false for a throttle that stalls a client.
func waitsBriefly(d *difference) bool {
	const stalling = 1000
	millis, _ := d.got.(int64)
	return millis < stalling
}

// withinOwnLimit is true for a batch that only Kafka's default limit refuses, if the server's is
// higher or unknown.
func withinOwnLimit(d *difference) bool {
	limit, err := strconv.Atoi(d.traits.defaults["max.message.bytes"])
	return asks("Value", longText(oversized))(d) && (err != nil || limit > oversized)
}

// eitherRefusal is true for two errors that clients treat alike. UNKNOWN_SERVER_ERROR is never a
// choice: by it a server says that it did not expect the case.
func eitherRefusal(d *difference) bool {
	got, want, isCode := d.codes()
	if !isCode || got == 0 || want == 0 {
		return false
	}
	return got != code(kerr.UnknownServerError.Code) && alike(d.step, got, want) && alike(d.step, want, got)
}

// alike reports whether clients get as far with one error as with the other.
func alike(s *step, got, want code) bool {
	return clientharm.OfError(s.kind.key, int16(got), int16(want)).Harm == clientharm.None
}
