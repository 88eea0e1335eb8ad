package core

import (
	"bytes"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
	"soak/broker/partlog/batch"
)

// withAndWithout runs a test on two clusters that have the topic orders. One has the bug.
func withAndWithout(t *testing.T, b bugs.Bug, test func(t *testing.T, c *testCluster, injected bool)) {
	for name, set := range map[string]bugs.Set{"unmodified": bugs.Set{}, "injected": bugs.Set{}.With(b)} {
		t.Run(name, func(t *testing.T) {
			c, _ := newTopicCluster(t, func(cfg *Config) { cfg.Bugs = set })
			test(t, c, set.Has(b))
		})
	}
}

// wantHit checks whether a running node has counted a decision of the bug.
func wantHit(t *testing.T, c *testCluster, b bugs.Bug, want bool) {
	t.Helper()
	hit := false
	for _, n := range c.nodes {
		hit = hit || n != nil && n.core != nil && n.core.bugHits[b] > 0
	}
	if hit != want {
		t.Errorf("%s has changed a decision: %v, want %v", b.Name(), hit, want)
	}
}

// failOver kills a node, and waits until the others have taken its partitions.
func failOver(c *testCluster, id int32) {
	c.kill(id)
	c.run(5 * time.Second)
}

func TestStaleCommitLoadedShows(t *testing.T) {
	withAndWithout(t, bugs.StaleCommitLoaded, func(t *testing.T, c *testCluster, injected bool) {
		commit := func(offset int64) {
			t.Helper()
			req := &kmsg.OffsetCommitRequest{Version: 8, Group: "g", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{
				{Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}},
			}}
			if code := persist(c, func() int16 {
				return call[*kmsg.OffsetCommitResponse](c, coordinatorOf(c, 0, "g"), req).Topics[0].Partitions[0].ErrorCode
			}); code != errNone {
				t.Fatalf("commit of %d: code %d", offset, code)
			}
		}
		want := func(when string, offset int64) {
			t.Helper()
			req := &kmsg.OffsetFetchRequest{Version: 7, Group: "g", Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "orders", Partitions: []int32{0}}}}
			if r := call[*kmsg.OffsetFetchResponse](c, coordinatorOf(c, 0, "g"), req); r.ErrorCode != errNone || r.Topics[0].Partitions[0].Offset != offset {
				t.Fatalf("%s: %+v, want offset %d", when, r, offset)
			}
		}
		commit(10)
		commit(20)
		first := coordinatorOf(c, 0, "g")
		failOver(c, first)
		want("at a node that never restarted", 20)
		c.start(first)
		restartAll(c)
		wantHit(t, c, bugs.StaleCommitLoaded, false) // nobody has asked yet
		if injected {
			want("after the restart", 10)
		} else {
			want("after the restart", 20)
		}
		wantHit(t, c, bugs.StaleCommitLoaded, injected)
		commit(30)
		want("after the next commit", 30)
	})
}

func TestJoinUnansweredShows(t *testing.T) {
	withAndWithout(t, bugs.JoinUnanswered, func(t *testing.T, c *testCluster, injected bool) {
		answers := func() (answered bool) {
			req := &kmsg.JoinGroupRequest{
				Version: 5, Group: "g", SessionTimeoutMillis: 10_000, RebalanceTimeoutMillis: 10_000,
				ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range"}},
			}
			c.ask(coordinatorOf(c, 0, "g"), req, func(kmsg.Response) { answered = true })
			c.run(time.Second)
			return answered
		}
		if !answers() {
			t.Error("the first coordinator does not answer")
		}
		wantHit(t, c, bugs.JoinUnanswered, false)
		failOver(c, coordinatorOf(c, 0, "g"))
		c.run(joinSilence - 20*time.Second)
		if got := answers(); got == injected {
			t.Errorf("the next coordinator answers: %v", got)
		}
		wantHit(t, c, bugs.JoinUnanswered, injected)
		c.run(20 * time.Second)
		if !answers() {
			t.Errorf("it does not answer after %v", joinSilence)
		}
	})
}

func TestTxnTimeoutIgnoredShows(t *testing.T) {
	withAndWithout(t, bugs.TxnTimeoutIgnored, func(t *testing.T, c *testCluster, injected bool) {
		p := newTxnClient(c, "tx", true, 3*time.Second)
		offset := p.write("abandoned")
		wantOpenAt(t, c, offset)
		wantHit(t, c, bugs.TxnTimeoutIgnored, false)
		c.run(10 * time.Second)
		if _, stable := readStable(c, 0); (stable == offset) != injected {
			t.Errorf("after the timeout the last stable offset is %d; the transaction began at %d", stable, offset)
		}
		wantHit(t, c, bugs.TxnTimeoutIgnored, injected)
		newTxnClient(c, p.id, true, time.Minute) // a successor still aborts it
		wantCommitted(t, c)
	})
}

func TestCommittedFetchStarvedShows(t *testing.T) {
	withAndWithout(t, bugs.CommittedFetchStarved, func(t *testing.T, c *testCluster, injected bool) {
		gets := func(isolation int8, wait time.Duration) bool {
			req := fetchRequest("orders", -1, 0, wait)
			req.IsolationLevel = isolation
			return len(call[*kmsg.FetchResponse](c, leads(c, "orders"), req).Topics[0].Partitions[0].RecordBatches) > 0
		}
		produce(c, leads(c, "orders"), "orders", -1, "a")
		if !gets(readCommitted, time.Second) {
			t.Error("the first leader gives no records")
		}
		failOver(c, leads(c, "orders"))
		if !gets(readCommitted, 0) || !gets(0, time.Second) {
			t.Error("a fetch that does not wait, or reads uncommitted, gets no records")
		}
		wantHit(t, c, bugs.CommittedFetchStarved, false)
		if got := gets(readCommitted, time.Second); got == injected {
			t.Errorf("the next leader gives records: %v", got)
		}
		wantHit(t, c, bugs.CommittedFetchStarved, injected)
	})
}

func TestRetryAppendedAfterRestartShows(t *testing.T) {
	withAndWithout(t, bugs.RetryAppendedAfterRestart, func(t *testing.T, c *testCluster, injected bool) {
		id := newProducerID(c, 1)
		wantProduced(t, "the batch", produceAs(c, leads(c, "orders"), id, 0, "a"), errNone, 0)
		wantProduced(t, "its retry", produceAs(c, leads(c, "orders"), id, 0, "a"), errNone, 0)
		restartAll(c)
		wantProduced(t, "the next batch", produceAs(c, leads(c, "orders"), id, 1, "b"), errNone, 1)
		wantHit(t, c, bugs.RetryAppendedAfterRestart, false)
		want := int64(1)
		if injected {
			want = 2
		}
		wantProduced(t, "a retry after the restart", produceAs(c, leads(c, "orders"), id, 1, "b"), errNone, want)
		wantHit(t, c, bugs.RetryAppendedAfterRestart, injected)
	})
}

func TestPreviousBatchServedShows(t *testing.T) {
	withAndWithout(t, bugs.PreviousBatchServed, func(t *testing.T, c *testCluster, injected bool) {
		lead := leads(c, "orders")
		want := func(replica int32, offset int64, value string) {
			t.Helper()
			data := fetch(c, lead, "orders", replica, offset).RecordBatches
			if hs, err := batch.Validate(data, 0); err != nil || hs[0].BaseOffset != offset || !bytes.Contains(data, []byte(value)) {
				t.Errorf("replica id %d gets %q at offset %d (%v), want %q", replica, data, offset, err, value)
			}
		}
		produce(c, lead, "orders", -1, "first", "second")
		want(-1, 0, "first") // it has no previous batch
		produce(c, lead, "orders", -1, "third")
		want(-1, 2, "third") // the previous one has more records
		produce(c, lead, "orders", -1, "fourth")
		want(-1, 2, "fourth") // two batches
		want(debuggingConsumer, 3, "fourth")
		wantHit(t, c, bugs.PreviousBatchServed, false)
		if injected {
			want(-1, 3, "third")
		} else {
			want(-1, 3, "fourth")
		}
		wantHit(t, c, bugs.PreviousBatchServed, injected)
		sameLogs(c, "orders")
	})
}
