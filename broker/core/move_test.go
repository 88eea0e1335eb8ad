package core

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
)

// writer sends a record every few milliseconds, without waiting for answers, and sends what was refused to the leader that the refusal names.
type writer struct {
	c       *testCluster
	acks    int16
	sent    int
	acked   []string
	refused int
	failed  []int16
}

func (w *writer) send(to int32, value string) {
	w.c.ask(to, produceRequest("orders", w.acks, 5*time.Second, value), func(r kmsg.Response) {
		switch p := r.(*kmsg.ProduceResponse).Topics[0].Partitions[0]; p.ErrorCode {
		case errNone:
			w.acked = append(w.acked, value)
		case errNotLeader:
			w.refused++
			if p.CurrentLeader.LeaderID > 0 {
				to = p.CurrentLeader.LeaderID
			}
			w.c.at(int64(time.Millisecond), func() { w.send(to, value) })
		default:
			w.failed = append(w.failed, p.ErrorCode)
		}
	})
}

// run writes for a while to the partition's leader as it was at the beginning.
func (w *writer) run(to int32, d time.Duration) {
	for at := time.Duration(0); at < d; at += 3 * time.Millisecond {
		w.sent++
		value := fmt.Sprintf("<%d>", w.sent)
		w.c.at(int64(at), func() { w.send(to, value) })
	}
}

// A planned change of leader, and an orderly end of the leader, lose and repeat no record, whatever acks the producer asks for.
func TestPlannedChangesOfLeaderLoseNothing(t *testing.T) {
	for _, acks := range []int16{1, -1} {
		for _, how := range []string{"election", "shutdown"} {
			t.Run(fmt.Sprintf("%s, acks %d", how, acks), func(t *testing.T) {
				c := newTestCluster(t, bugs.Set{}, func(x *Config) { x.ElectionInterval = time.Minute })
				c.waitReady()
				lead := c.leader()
				createTopic(c, 1, "orders", 3) // the controller leads all of them
				p := c.nodes[lead].core.state.Topic("orders").Partitions[0]
				if how == "election" && p.Replicas[0] == lead { // so the other two
					t.Fatalf("orders-0 prefers the controller already: %v", p.Replicas)
				}
				c.jitter = func() int64 { return int64(20 * time.Millisecond) } // followers are behind
				w := &writer{c: c, acks: acks}
				w.run(lead, 300*time.Millisecond)
				c.run(100 * time.Millisecond)
				if how == "election" {
					if r := electLeaders(c, lead, electPreferred, "orders", 0); r.Topics[0].Partitions[0].ErrorCode != errNone {
						t.Fatalf("election: code %d", r.Topics[0].Partitions[0].ErrorCode)
					}
				} else {
					n := c.nodes[lead]
					c.step(n, Shutdown{})
					c.until(2*time.Second, "the leader is gone", func() bool { return n.core.leave.over && leads(c, "orders") != lead })
				}
				c.run(3 * time.Second)
				if len(w.acked) != w.sent || w.refused == 0 || len(w.failed) > 0 {
					t.Errorf("%d of %d records were acknowledged, %d refused by the old leader, others failed: %v", len(w.acked), w.sent, w.refused, w.failed)
				}
				data := fetch(c, leads(c, "orders"), "orders", -1, 0).RecordBatches
				for _, value := range w.acked {
					if got := bytes.Count(data, []byte(value)); got != 1 {
						t.Errorf("record %s is there %d times", value, got)
					}
				}
			})
		}
	}
}

// Where a follower hangs, the leader stays, and goes on with what it was sent meanwhile.
func TestAPlannedChangeToAReplicaThatHangs(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, func(x *Config) { x.ElectionInterval = time.Minute })
	c.waitReady()
	lead := c.leader()
	createTopic(c, 1, "orders", 3)
	c.lose = func(m *PeerMessage) bool { return m.FetchResp != nil && m.From == lead }
	produce(c, lead, "orders", 1, "a")
	at := c.now
	written := false
	c.at(int64(10*time.Millisecond), func() {
		c.ask(lead, produceRequest("orders", 1, 5*time.Second, "b"), func(r kmsg.Response) {
			written = r.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode == errNone
		})
	})
	if r := electLeaders(c, lead, electPreferred, "orders", 0); r.Topics[0].Partitions[0].ErrorCode != errPreferredUnavailable || c.now-at > int64(time.Second) {
		t.Errorf("after %v: code %d", time.Duration(c.now-at), r.Topics[0].Partitions[0].ErrorCode)
	}
	c.run(50 * time.Millisecond)
	if p := part(c, "orders"); p.Leader != lead || !written {
		t.Errorf("n%d leads, the write was taken: %v", p.Leader, written)
	}
	if r := electLeaders(c, lead, electPreferred, "orders", 0); r.Topics[0].Partitions[0].ErrorCode != errNone {
		t.Errorf("again: code %d", r.Topics[0].Partitions[0].ErrorCode)
	}
}

// Writes that waited for a change that does not come are taken in their order.
func TestWritesGoOnWhereTheLeaderStays(t *testing.T) {
	c, lead := newTopicCluster(t, nil)
	n := c.nodes[lead].core
	r := replicaOn(c, lead, "orders")
	n.hold(r)
	w := &writer{c: c, acks: -1}
	w.run(lead, 30*time.Millisecond)
	c.run(100 * time.Millisecond)
	if len(w.acked) > 0 {
		t.Fatalf("%v were acknowledged while writes wait", w.acked)
	}
	c.run(holdLimit)
	if got, want := fmt.Sprint(w.acked), "[<1> <2> <3> <4> <5> <6> <7> <8> <9> <10>]"; got != want || w.refused > 0 {
		t.Errorf("acknowledged: %s, refused %d; want %s", got, w.refused, want)
	}
	if r.held != nil || len(n.repl.held) > 0 || n.repl.waiting > 0 {
		t.Errorf("something still waits: %d requests", n.repl.waiting)
	}
}
