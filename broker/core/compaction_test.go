package core

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/partlog/batch"
	"soak/broker/partlog/batch/batchtest"
)

func newCompactingCluster(t testT, policy string) *testCluster {
	return newStoringCluster(t, "cleanup.policy", policy, "segment.ms", "500", "delete.retention.ms", "1000", "min.cleanable.dirty.ratio", "0")
}

func (c *testCluster) millis() int64 { return c.now / int64(time.Millisecond) }

// keyedRequest writes entries as batchtest.Keyed takes them.
func keyedRequest(c *testCluster, acks int16, entries ...string) *kmsg.ProduceRequest {
	req := produceRequest("orders", acks, 5*time.Second, "")
	req.Topics[0].Partitions[0].Records = batchtest.Keyed(c.millis(), 0, entries...)
	return req
}

func put(c *testCluster, entries ...string) {
	c.t.Helper()
	if a := sendWrite(c, keyedRequest(c, -1, entries...)); a.ErrorCode != errNone {
		c.t.Fatalf("writing %v: code %d", entries, a.ErrorCode)
	}
}

type entryAt struct {
	offset int64
	entry  string
}

// entriesOn has franz-go read a replica to its end: as a read_committed consumer (-1), or as the
// debugging one, which gets aborted records too.
func entriesOn(c *testCluster, id, replica int32) (got []entryAt) {
	c.t.Helper()
	r := replicaOn(c, id, "orders")
	for at := r.start; at < r.lastStable(); {
		req := fetchRequest("orders", replica, at, 0)
		req.IsolationLevel = readCommitted
		a := call[*kmsg.FetchResponse](c, id, req).Topics[0].Partitions[0]
		if a.ErrorCode == errNotLeader { // leadership has gone back to the preferred replica
			id = leads(c, "orders")
			c.run(100 * time.Millisecond)
			continue
		}
		hs, _ := batch.ValidateStored(a.RecordBatches)
		if replica == -1 && slices.ContainsFunc(hs, func(h batch.Header) bool { return h.Left() == 0 && h.NextOffset() < a.LastStableOffset }) {
			c.t.Fatalf("a consumer got an empty batch from offset %d on: %+v", at, hs)
		}
		p, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: at, IsolationLevel: kgo.ReadCommitted()}, &a, kgo.DefaultDecompressor(), nil)
		if p.Err != nil || next <= at {
			c.t.Fatalf("reading n%d at %d: on to %d, %v", id, at, next, p.Err)
		}
		for _, r := range p.Records {
			e := entryAt{r.Offset, string(r.Key)}
			if r.Value != nil {
				e.entry += "=" + string(r.Value)
			}
			got = append(got, e)
		}
		at = next
	}
	return got
}

func wantEntries(c *testCluster, id int32, want string) {
	c.t.Helper()
	if got := fmt.Sprint(entriesOn(c, id, debuggingConsumer)); got != want {
		c.t.Fatalf("n%d holds %s, want %s", id, got, want)
	}
}

// table is the last value of each key, among the entries from an offset on.
func table(entries []entryAt, from int64) map[string]string {
	out := map[string]string{}
	for _, e := range slices.SortedFunc(slices.Values(entries), func(a, b entryAt) int { return int(a.offset - b.offset) }) {
		if key, value, valued := strings.Cut(e.entry, "="); valued && e.offset >= from {
			out[key] = value
		} else {
			delete(out, key)
		}
	}
	return out
}

// aFollower is neither the partition's leader nor the controller.
func aFollower(c *testCluster) int32 {
	c.run(7 * time.Second) // leadership has gone to the preferred replica then
	leader := leads(c, "orders")
	for id := int32(1); ; id++ {
		if id != leader && id != c.leader() {
			return id
		}
	}
}

func TestACompactedTopicRefusesWhatItCannotCompact(t *testing.T) {
	c := newCompactingCluster(t, "compact")
	keyed := batchtest.Keyed(1, 0, "a=1", "b=2")
	h, _ := batch.Parse(keyed)
	thinned, _ := batch.Thinned(keyed, h, h, func(r batch.Record) bool { return r.Offset == 0 })
	stamped, _ := batch.Thinned(keyed, h, h.WithHorizon(1), func(batch.Record) bool { return true })
	for name, tc := range map[string]struct {
		records []byte
		want    int16
	}{
		"no key":                     {batchtest.Keyed(1, 0, "a=1", "=2"), errInvalidRecord},
		"no key, compressed":         {batchtest.Keyed(1, 2, "=2"), errInvalidRecord},
		"no records in the bytes":    {batch.Assemble(h, []byte("garbage")), errInvalidRecord},
		"a horizon":                  {stamped, errInvalidRecord},
		"fewer records than offsets": {thinned, errCorruptMessage},
		"a gap":                      {batch.NewGap(0, 5, 0, 1), errCorruptMessage},
		"a tombstone":                {batchtest.Keyed(1, 0, "a"), errNone},
	} {
		req := keyedRequest(c, -1, "a")
		req.Topics[0].Partitions[0].Records = tc.records
		if got := sendWrite(c, req).ErrorCode; got != tc.want {
			t.Errorf("%s: code %d, want %d", name, got, tc.want)
		}
	}
}

func TestARequestCannotHaveAnyAmountUnpacked(t *testing.T) {
	const zstd = 4
	c := newCompactingCluster(t, "compact")
	req := keyedRequest(c, -1, "a")
	part := kmsg.ProduceRequestTopicPartition{Records: batchtest.Keyed(1, zstd, "a="+strings.Repeat("x", maxUnpacked/2))}
	req.Topics[0].Partitions = slices.Repeat([]kmsg.ProduceRequestTopicPartition{part}, 3)
	for i, a := range call[*kmsg.ProduceResponse](c, leads(c, "orders"), req).Topics[0].Partitions {
		if want := []int16{errNone, errNone, errMessageTooLarge}[i]; a.ErrorCode != want {
			t.Errorf("batch %d: code %d, want %d", i, a.ErrorCode, want)
		}
	}
}

// A pass may have removed aborted records from the disk, and the table that is read after a
// truncation does not know that they were aborted.
func TestATruncationDropsTheCachedPastOfACompactedLog(t *testing.T) {
	c := newStoringCluster(t, "cleanup.policy", "compact")
	id := aFollower(c)
	put(c, "a=1")
	put(c, "a=2")
	c.run(time.Second)
	r := replicaOn(c, id, "orders")
	r.hw = 1
	c.isolate(id, true)
	c.nodes[id].core.truncateLog(r, 1)
	c.step(c.nodes[id], Tick{})
	c.run(10 * time.Millisecond)
	if _, cached := r.cache.find(0); cached || r.end != 1 {
		t.Errorf("the log ends at %d; offset 0 is cached: %v", r.end, cached)
	}
}

// Without the tombstone the follower would keep the deleted value for ever.
func TestATombstoneWaitsForAReplicaThatIsAway(t *testing.T) {
	c := newCompactingCluster(t, "compact")
	away := aFollower(c)
	put(c, "a=0")
	put(c, "b=1")
	c.kill(away)
	waitISR(c, "orders", 2)
	put(c, "b=2")
	put(c, "a")
	put(c, "b=4")
	c.run(10 * time.Second)
	wantEntries(c, leads(c, "orders"), "[{3 a} {4 b=4}]")
	c.start(away) // its log ends inside its leader's gap
	waitISR(c, "orders", 3)
	c.run(8 * time.Second)
	for id := range c.nodes {
		wantEntries(c, id, "[{4 b=4}]")
	}
}

// The follower has dropped a=0 for a=1, which the others have lost since.
func TestAFollowerThatMustCutCompactedRecordsCopiesTheLogAgain(t *testing.T) {
	c := newCompactingCluster(t, "compact")
	keeper := aFollower(c)
	put(c, "a=0")
	put(c, "a=1")
	id, first := replicaOn(c, keeper, "orders").id, fetch(c, keeper, "orders", debuggingConsumer, 0).RecordBatches
	h, _ := batch.Parse(first)
	c.run(4 * time.Second)
	wantEntries(c, keeper, "[{1 a=1}]")
	c.kill(keeper)
	waitISR(c, "orders", 2)
	for other, n := range c.nodes {
		if other != keeper {
			c.kill(other)
			n.disk.real.do(DiskOp{Kind: OpLogRestart, Part: id})
			n.disk.real.do(DiskOp{Kind: OpLogAppend, Part: id, Data: first[:h.Size]})
		}
	}
	c.start(keeper%3 + 1)
	c.start((keeper+1)%3 + 1)
	c.run(10 * time.Second)
	c.start(keeper)
	waitISR(c, "orders", 3)
	c.run(time.Second)
	wantEntries(c, keeper, "[{0 a=0}]")
}

func offsetAt(c *testCluster, ms int64) (offset, time int64) {
	c.t.Helper()
	req := &kmsg.ListOffsetsRequest{Version: 7, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{
		Topic: "orders", Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: ms}},
	}}}
	a := call[*kmsg.ListOffsetsResponse](c, leads(c, "orders"), req).Topics[0].Partitions[0]
	return a.Offset, a.Timestamp
}

func TestLookUpsByTimeFindOnlyRecordsThatAreLeft(t *testing.T) {
	c := newCompactingCluster(t, "compact,delete")
	aFollower(c)
	for _, b := range [][]byte{
		batchtest.Keyed(100, 0, "a=0"),
		batchtest.Keyed(200, 2, "a=1", "b=2", "c", "d=4", "a=5"),
		batchtest.Keyed(150, 0, "a=6"),
	} {
		req := keyedRequest(c, -1, "a")
		req.Topics[0].Partitions[0].Records = b
		sendWrite(c, req)
	}
	want := func(ms, offset, time int64) {
		t.Helper()
		if o, at := offsetAt(c, ms); o != offset || at != time {
			t.Errorf("time %d: offset %d of time %d, want %d of %d", ms, o, at, offset, time)
		}
	}
	c.until(5*time.Second, "compaction", func() bool { return replicaOn(c, leads(c, "orders"), "orders").passes > 0 })
	want(0, 2, 201)
	want(202, 3, 202) // its batch has a horizon
	want(204, -1, -1)
	want(offsetsMaxTimestamp, 4, 203)
	deleteRecords(c, leads(c, "orders"), "orders", 4)
	want(0, 4, 203)
	want(offsetsEarliest, 4, -1)
}

// The replica knows of the aborted transaction until the pass is over, but a reader may find its
// marker gone before that.
func TestAnAbortedTransactionIsNotListedWithoutItsMarker(t *testing.T) {
	r := &replica{}
	r.producers = knownProducers(nil)
	var log []byte
	for i, b := range [][]byte{
		batchtest.InTransaction(batchtest.By(batchtest.Keyed(1, 0, "a=0"), 7, 0, 0)),
		batch.NewMarker(7, 0, batch.Marker{Number: 1}, 1),
		batchtest.InTransaction(batchtest.By(batchtest.Keyed(1, 0, "a=2"), 7, 0, 1)),
	} {
		batch.SetOffsetAndEpoch(b, int64(i), 0)
		h, _ := batch.Parse(b)
		r.producers.Add(h)
		log = append(log, b...)
	}
	last := log[len(log)-len(batchtest.Keyed(1, 0, "a=2")):]
	for want, data := range [][]byte{last, log} {
		p := &fetchPart{r: r, q: &kmsg.FetchRequestTopicPartition{}, a: &kmsg.FetchResponseTopicPartition{}}
		(&fetchCall{req: &kmsg.FetchRequest{IsolationLevel: readCommitted}}).give(p, data)
		if got := p.a.AbortedTransactions; len(got) != want {
			t.Errorf("aborted %v, want %d", got, want)
		}
	}
}

// compactionRun is one seed of the property test.
type compactionRun struct {
	*testCluster
	rng       *rand.Rand
	txn       *txnClient
	sequence  int32 // of the idempotent producer
	committed []entryAt
	open      []entryAt
	floor     int64
	down      int32
}

// send writes a batch of one to three records until it is acknowledged.
func (r *compactionRun) send(req *kmsg.ProduceRequest, id int64, epoch int16, sequence *int32) (sent []entryAt) {
	var entries []string
	for range 1 + r.rng.IntN(3) {
		entry := string(rune('a' + r.rng.IntN(6)))
		if r.rng.IntN(4) > 0 {
			entry += fmt.Sprint("=", r.rng.Uint32())
		}
		entries = append(entries, entry)
	}
	b := batchtest.By(batchtest.Keyed(r.millis(), int8(2*r.rng.IntN(2)), entries...), id, epoch, *sequence)
	if req.TransactionID != nil {
		batchtest.InTransaction(b)
	}
	req.Topics[0].Partitions[0].Records = b
	var a kmsg.ProduceResponseTopicPartition
	r.until(30*time.Second, "an acknowledgement", func() bool {
		if a = sendWrite(r.testCluster, req); a.ErrorCode == errUnknownProducerID && r.floor > 0 {
			*sequence = 0 // all its batches were deleted
			batchtest.By(b, id, epoch, 0)
		}
		return a.ErrorCode == errNone
	})
	*sequence += int32(len(entries))
	for i, e := range entries {
		sent = append(sent, entryAt{a.BaseOffset + int64(i), e})
	}
	return sent
}

func (r *compactionRun) end(commit bool) {
	if len(r.open) == 0 {
		return
	}
	if r.txn.must("EndTxn", r.txn.end(commit)); commit {
		r.committed = append(r.committed, r.open...)
	}
	r.open = nil
}

// calm waits until the cluster has noticed the last fault.
func (r *compactionRun) calm() {
	r.run(4 * time.Second)
	leads(r.testCluster, "orders")
}

func (r *compactionRun) heal() {
	if r.down != 0 {
		r.start(r.down)
		r.down = 0
		r.calm()
	}
	waitISR(r.testCluster, "orders", 3)
}

func (r *compactionRun) act(deletes bool) {
	c := r.testCluster
	switch action := r.rng.IntN(20); {
	case action < 6:
		r.committed = append(r.committed, r.send(keyedRequest(c, -1, "a"), 1<<40, 0, &r.sequence)...)
	case action < 10:
		r.txn.enlist()
		r.open = append(r.open, r.send(r.txn.request(""), r.txn.ID, r.txn.Epoch, &r.txn.sequence)...)
	case action < 13:
		r.end(r.rng.IntN(2) == 0)
	case action < 15:
		c.run(time.Duration(r.rng.IntN(2500)) * time.Millisecond)
	case action < 17:
		r.heal()
		r.down = 1 + r.rng.Int32N(3)
		if leader := leads(c, "orders"); leader == r.down { // it dies with a record that nobody else has
			c.isolate(leader, true)
			call[*kmsg.ProduceResponse](c, leader, keyedRequest(c, 1, "a=lost"))
			c.run(time.Duration(r.rng.IntN(2500)) * time.Millisecond)
			c.isolate(leader, false)
		}
		c.kill(r.down)
		r.calm()
	case action < 18:
		r.heal()
	case action < 19 && deletes:
		r.end(true)
		leader := leads(c, "orders")
		to := r.floor + r.rng.Int64N(max(replicaOn(c, leader, "orders").hw-r.floor, 0)+1)
		c.until(30*time.Second, "records are deleted", func() bool { return deleteRecords(c, leads(c, "orders"), "orders", to).ErrorCode == errNone })
		r.floor = to
	default:
		r.end(true)
		r.check()
	}
}

// check compares what a consumer gets with the model. No transaction is open.
func (r *compactionRun) check() {
	c := r.testCluster
	c.until(30*time.Second, "all is stable", func() bool {
		l := replicaOn(c, leads(c, "orders"), "orders")
		return l.lastStable() == l.end
	})
	leader := leads(c, "orders")
	if start := replicaOn(c, leader, "orders").start; start != r.floor {
		c.t.Fatalf("the log starts at %d, want %d", start, r.floor)
	}
	got := entriesOn(c, leader, -1)
	for _, e := range got {
		if !slices.Contains(r.committed, e) {
			c.t.Fatalf("a consumer got %v, which was not committed", e)
		}
	}
	if got, want := table(got, 0), table(r.committed, r.floor); !maps.Equal(got, want) {
		c.t.Fatalf("a consumer's table is %v, want %v", got, want)
	}
}

// Under crashes, failovers and diverging logs, every replica comes to the last committed value of
// each key, and to nothing else.
func TestCompactedReplicasEqualTheModel(t *testing.T) {
	for seed := range uint64(12) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			c := newCompactingCluster(t, "compact,delete")
			r := &compactionRun{testCluster: c, rng: rand.New(rand.NewPCG(seed, 0))}
			c.slow = func() int64 { return r.rng.Int64N(int64(3 * time.Millisecond)) }
			r.txn = newTxnClient(c, "tx", seed%2 == 0, 10*time.Minute)
			for range 80 {
				r.act(seed%3 == 0)
			}
			r.end(false)
			r.heal()
			r.committed = append(r.committed, entryAt{sendWrite(c, keyedRequest(c, -1, "z=last")).BaseOffset, "z=last"})
			c.run(10 * time.Second)
			r.check()
			want := table(r.committed, r.floor)
			for id := range c.nodes {
				if got := entriesOn(c, id, debuggingConsumer); len(got) != len(want) || !maps.Equal(table(got, 0), want) {
					t.Errorf("n%d holds %v, want only %v", id, got, want)
				}
				if l := replicaOn(c, id, "orders"); len(l.producers.Aborted(0, l.end)) > 0 {
					t.Errorf("n%d still remembers aborted transactions", id)
				}
			}
		})
	}
}

// A replica that lost a reported tombstone with its power kept the deleted key for good: the others
// had dropped the tombstone meanwhile.
func TestCompactedLogsAreSyncedWhenOthersAreNot(t *testing.T) {
	for policy, want := range map[string]bool{"compact": true, "delete": false} {
		c, lead := newTopicCluster(t, func(x *Config) { x.Flush = FlushNone }, "cleanup.policy", policy)
		n := c.nodes[lead].core
		n.appendOwn(replicaOn(c, lead, "orders"), batchtest.Keyed(c.millis(), 0, "a"))
		if ops := n.out.Disk; len(ops) != 1 || ops[0].Sync != want {
			t.Errorf("with the policy %s the disk gets %+v", policy, ops)
		}
	}
}
