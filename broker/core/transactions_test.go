package core

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/internal/txn"
	"soak/broker/partlog/batch"
)

// wantCommitted waits until nothing is open, and compares what a read_committed consumer gets.
func wantCommitted(t *testing.T, c *testCluster, want ...int64) {
	t.Helper()
	c.until(20*time.Second, "every transaction has its marker", func() bool {
		r := replicaOn(c, leads(c, "orders"), "orders")
		return r.lastStable() == r.end
	})
	if got, _ := readStable(c, 0); !slices.Equal(got, want) {
		t.Fatalf("read_committed gives the offsets %v, want %v", got, want)
	}
}

func wantOpenAt(t *testing.T, c *testCluster, offset int64) {
	t.Helper()
	c.run(time.Second)
	if got, stable := readStable(c, 0); stable != offset || slices.Contains(got, offset) {
		t.Fatalf("last stable offset %d with the records %v, want it at %d", stable, got, offset)
	}
}

func restartAll(c *testCluster) {
	for id := int32(1); id <= 3; id++ {
		c.kill(id)
	}
	for id := int32(1); id <= 3; id++ {
		c.start(id)
	}
	c.waitReady()
	c.run(5 * time.Second)
}

func TestReadCommittedGivesCommittedRecordsOnly(t *testing.T) {
	bothProtocols(t, func(t *testing.T, c *testCluster, p *txnClient) {
		other := newTxnClient(c, "other", p.current, time.Minute)
		first, second := p.write("aborted"), other.write("committed")
		inside := p.write("aborted too")
		other.must("commit", other.end(true))
		wantOpenAt(t, c, first)
		p.must("abort", p.end(false))
		third := p.write("committed later")
		p.must("commit", p.end(true))
		wantCommitted(t, c, second, third)
		if got, _ := readStable(c, inside); !slices.Equal(got, []int64{third}) {
			t.Errorf("from inside the aborted transaction: %v, want %d alone", got, third)
		}
		open := p.write("open")
		restartAll(c)
		wantOpenAt(t, c, open)
		p.must("commit after the restart", p.end(true))
		wantCommitted(t, c, second, third, open)
	})
}

func TestASuccessorAbortsAndFences(t *testing.T) {
	bothProtocols(t, func(t *testing.T, c *testCluster, p *txnClient) {
		p.write("of the zombie")
		successor := newTxnClient(c, p.id, p.current, time.Minute)
		kept := successor.write("of the successor")
		if a := sendWrite(c, p.request("late")); a.ErrorCode != errInvalidProducerEpoch {
			t.Errorf("the zombie writes: code %d", a.ErrorCode)
		}
		if code := p.end(true); code != errProducerFenced {
			t.Errorf("the zombie commits: code %d", code)
		}
		successor.must("commit", successor.end(true))
		wantCommitted(t, c, kept)
	})
}

func TestATransactionTimesOutUnderTheNextCoordinator(t *testing.T) {
	bothProtocols(t, func(t *testing.T, c *testCluster, p *txnClient) {
		p = newTxnClient(c, p.id, p.current, 6*time.Second)
		wantOpenAt(t, c, p.write("abandoned"))
		c.kill(p.coordinator())
		c.run(4 * time.Second)
		wantCommitted(t, c)
		if code := p.end(true); code == errNone {
			t.Error("it was committed after its abort")
		}
	})
}

// apart makes a producer whose coordinator does not lead orders, so that their calls are messages.
func apart(c *testCluster, current bool) *txnClient {
	coordinatorOf(c, 1, "a")
	c.run(10 * time.Second) // leaders are spread by then
	for _, id := range []string{"a", "b", "c"} {
		if coordinatorOf(c, 1, id) != leads(c, "orders") {
			return newTxnClient(c, id, current, time.Minute)
		}
	}
	c.t.Fatalf("one node coordinates everything")
	return nil
}

func isMarker(m *PeerMessage) bool { return m.TxnCall != nil && m.TxnCall.Kind == TxnMark }

func TestTheNextCoordinatorWritesTheMarkers(t *testing.T) {
	bothProtocols(t, func(t *testing.T, c *testCluster, p *txnClient) {
		p = apart(c, p.current)
		offset, before := p.write("committed"), *p
		c.lose = isMarker
		p.must("commit", p.end(true))
		wantOpenAt(t, c, offset)
		c.kill(p.coordinator())
		c.lose = nil
		wantCommitted(t, c, offset)
		before.must("the commit, repeated", before.end(true))
		if before.Producer != p.Producer {
			t.Errorf("the repeated commit gives %v, the first gave %v", before.Producer, p.Producer)
		}
	})
}

func TestARepeatedMarkerDoesNotEndTheNextTransaction(t *testing.T) {
	bothProtocols(t, func(t *testing.T, c *testCluster, p *txnClient) {
		p = apart(c, p.current)
		var marker *PeerMessage
		c.lose = func(m *PeerMessage) bool {
			if isMarker(m) {
				marker = m
			}
			return false
		}
		first := p.write("committed")
		p.must("commit", p.end(true))
		second := p.write("aborted")
		c.step(c.nodes[marker.To], PeerInput{marker})
		wantOpenAt(t, c, second)
		p.must("abort", p.end(false))
		wantCommitted(t, c, first)
	})
}

// KAFKA-14884.
func TestAWriteAfterTheMarkerOpensNothing(t *testing.T) {
	bothProtocols(t, func(t *testing.T, c *testCluster, p *txnClient) {
		p.write("aborted")
		late := p.request("late")
		p.must("abort", p.end(false))
		wantCommitted(t, c)
		if a := sendWrite(c, late); a.ErrorCode == errNone {
			t.Error("the late write was taken")
		}
		wantCommitted(t, c)
	})
}

func TestAMarkerThatOvertakesTheCoordinatorsAnswerRefusesTheWrite(t *testing.T) {
	bothProtocols(t, func(t *testing.T, c *testCluster, p *txnClient) {
		p = apart(c, p.current)
		p.enlist()
		var answer *PeerMessage
		c.lose = func(m *PeerMessage) bool {
			hold := m.TxnAnswer != nil && answer == nil
			if hold {
				answer = m
			}
			return hold
		}
		code := errNone
		c.ask(leads(c, "orders"), p.request("late"), func(r kmsg.Response) {
			code = r.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode
		})
		c.run(100 * time.Millisecond)
		p.must("abort", p.end(false))
		c.run(100 * time.Millisecond)
		c.step(c.nodes[answer.To], PeerInput{answer})
		if code != errInvalidTxnState && code != errInvalidProducerEpoch {
			t.Errorf("the write gets code %d", code)
		}
		wantCommitted(t, c)
	})
}

func TestWritesKeepTheirOrderWhileTheCoordinatorIsAsked(t *testing.T) {
	bothProtocols(t, func(t *testing.T, c *testCluster, p *txnClient) {
		p.enlist()
		for range 3 {
			c.ask(leads(c, "orders"), p.request("in flight"), func(r kmsg.Response) {
				p.must("Produce", r.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode)
			})
			p.sequence++
		}
		c.run(time.Second)
		p.must("commit", p.end(true))
		wantCommitted(t, c, 0, 1, 2)
	})
}

// KAFKA-17754.
func TestALateEndOfTheCurrentProtocolLeavesTheNextTransactionAlone(t *testing.T) {
	c, _ := newTopicCluster(t, nil)
	p := newTxnClient(c, "tx", true, time.Minute)
	first, late := p.write("committed"), *p
	p.must("commit", p.end(true))
	second := p.write("aborted")
	if code := late.end(true); code != errProducerFenced {
		t.Errorf("the late commit gets code %d", code)
	}
	wantOpenAt(t, c, second)
	p.must("abort", p.end(false))
	wantCommitted(t, c, first)
}

func TestATransactionEndsThoughItsTopicIsDeleted(t *testing.T) {
	c, _ := newTopicCluster(t, nil)
	p := newTxnClient(c, "tx", true, time.Minute)
	p.write("gone")
	deleteTopic(c, c.leader(), "orders")
	p.must("commit", p.end(true))
	c.run(time.Second)
	r := call[*kmsg.DescribeTransactionsResponse](c, p.coordinator(), &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{p.id}})
	if got := r.TransactionStates[0].State; got != "CompleteCommit" {
		t.Errorf("it is %q", got)
	}
}

func TestOffsetsOfATransactionShowWithItsCommit(t *testing.T) {
	const errUnstable = 88
	bothProtocols(t, func(t *testing.T, c *testCluster, p *txnClient) {
		send := func(offset int64) int16 {
			req := &kmsg.TxnOffsetCommitRequest{
				Version: 3, TransactionalID: p.id, Group: "g", ProducerID: p.ID, ProducerEpoch: p.Epoch, Generation: -1,
				Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}}},
			}
			if p.current {
				req.Version = offsetCommitEnlists
			}
			return persist(c, func() int16 {
				return call[*kmsg.TxnOffsetCommitResponse](c, coordinatorOf(c, 0, "g"), req).Topics[0].Partitions[0].ErrorCode
			})
		}
		want := func(code int16, offset int64) {
			t.Helper()
			c.run(time.Second)
			req := &kmsg.OffsetFetchRequest{Version: 7, Group: "g", RequireStable: true, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "orders", Partitions: []int32{0}}}}
			if a := call[*kmsg.OffsetFetchResponse](c, coordinatorOf(c, 0, "g"), req).Topics[0].Partitions[0]; a.ErrorCode != code || a.Offset != offset {
				t.Fatalf("offset %d with code %d, want %d with %d", a.Offset, a.ErrorCode, offset, code)
			}
		}
		for _, step := range []struct {
			offset int64
			commit bool
		}{{5, true}, {9, false}} {
			if !p.current {
				req := &kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: p.id, ProducerID: p.ID, ProducerEpoch: p.Epoch, Group: "g"}
				p.must("AddOffsetsToTxn", call[*kmsg.AddOffsetsToTxnResponse](c, p.coordinator(), req).ErrorCode)
			}
			p.must("TxnOffsetCommit", send(step.offset))
			restartAll(c)
			want(errUnstable, -1)
			p.must("end", p.end(step.commit))
			want(errNone, 5)
		}
		if !p.current && send(11) != errInvalidTxnState {
			t.Error("offsets were taken outside a transaction")
		}
	})
}

func TestAJournalStaysShortAndKeepsItsState(t *testing.T) {
	c, _ := newTopicCluster(t, often)
	idle, busy := newTxnClient(c, "a", true, time.Minute), newTxnClient(c, "d", true, time.Minute)
	part, _ := c.nodes[1].core.journalOf(TransactionsTopic, idle.id)
	if same, _ := c.nodes[1].core.journalOf(TransactionsTopic, busy.id); same != part {
		t.Fatal("the ids have different journals")
	}
	for range 10 * testSnapshotEntries {
		busy.must("abort", busy.end(false))
	}
	c.run(time.Second)
	for id := int32(1); id <= 3; id++ {
		if r := c.nodes[id].core.repl.parts.get(part); r.end-r.start > 2*testSnapshotEntries {
			t.Errorf("n%d keeps the offsets %d to %d", id, r.start, r.end)
		}
	}
	restartAll(c)
	kept := []int64{idle.write("idle"), busy.write("busy")}
	idle.must("commit", idle.end(true))
	busy.must("commit", busy.end(true))
	wantCommitted(t, c, kept...)
}

func TestJournalsAndMarkersAreSyncedWhenRecordsAreNot(t *testing.T) {
	c, lead := newTopicCluster(t, func(x *Config) { x.Flush = FlushNone })
	id := coordinatorOf(c, 1, "tx")
	c.run(time.Second)
	n := c.nodes[id].core
	s, _ := n.shardOf(TransactionsTopic, "tx")
	n.appendOwn(s.r, produceRequest("orders", 1, 0, "entry").Topics[0].Partitions[0].Records)
	leader := c.nodes[lead].core
	leader.writeMarker(replicaOn(c, lead, "orders").id, txn.Producer{}, batch.Marker{Number: 1}, func(int16) {})
	for _, op := range slices.Concat(n.out.Disk, leader.out.Disk) {
		if !op.Sync {
			t.Errorf("the append to partition %d is not synced", op.Part.Partition)
		}
	}
	if len(n.out.Disk) == 0 || len(leader.out.Disk) == 0 {
		t.Error("nothing was appended")
	}
}

func TestAnIDIsDescribedOncePerRequest(t *testing.T) {
	c, _ := newTopicCluster(t, nil)
	p, groups, twice := newTxnClient(c, "x", true, time.Minute), coordinatorOf(c, 0, "x"), []string{"x", "x"}
	ids := call[*kmsg.DescribeTransactionsResponse](c, p.coordinator(), &kmsg.DescribeTransactionsRequest{TransactionalIDs: twice}).TransactionStates
	members := call[*kmsg.DescribeGroupsResponse](c, groups, &kmsg.DescribeGroupsRequest{Version: 5, Groups: twice}).Groups
	offsets := call[*kmsg.OffsetFetchResponse](c, groups, &kmsg.OffsetFetchRequest{Version: 8, Groups: []kmsg.OffsetFetchRequestGroup{{Group: "x"}, {Group: "x"}}}).Groups
	for i, want := range []int16{errNone, errInvalidRequest} {
		if got := [...]int16{ids[i].ErrorCode, members[i].ErrorCode, offsets[i].ErrorCode}; got != [...]int16{want, want, want} {
			t.Errorf("entry %d has the codes %v, want %d", i, got, want)
		}
	}
}
