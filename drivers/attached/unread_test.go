package attached

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"soak/chaos/runloop"
	"soak/history"
)

func (r *run) conclude(within time.Duration) {
	r.t.Helper()
	r.l.Step(r.now, runloop.Conclude{})
	if r.pass(within); !r.done {
		r.t.Fatalf("the run has not ended within %s", within)
	}
}

func TestNobodyWaitsForAFailedDisk(t *testing.T) {
	r := newRun(t, 0)
	r.pass(5 * time.Second)
	r.see(&history.PartitionSeen{Topic: "soak-1-records", Partition: 1, Leader: 5, LeaderEpoch: 1, ISR: []int32{5}, Replicas: []int32{5, 1001}, Offline: []int32{1001}})
	r.conclude(40 * time.Second)
	found := fmt.Sprint(r.l.obstacles(map[int32][]string{1001: {"/data/2"}}))
	if r.reads[1001] || !r.reads[5] || !strings.Contains(found, "the disk /data/2 of broker 1001 has failed, so the records are judged without its 1 replica") {
		t.Errorf("read %v; %s", r.reads, found)
	}
}

// A replica that is still in sync may hold the only copy of a record.
func TestOnlyReplicasThatWereLeftBehindAreNotRead(t *testing.T) {
	for _, isr := range [][]int32{{5}, {5, 1001}} {
		r := newRun(t, 0)
		r.see(&history.BrokerSeen{Of: 1001, Error: "refused"})
		r.leads(1, 5, 1, isr...)
		if unread := r.l.view.unreadable(r.now); len(unread) != 2-len(isr) {
			t.Errorf("in sync %v: %v", isr, unread)
		}
	}
}

func TestAServerThatListsNoReplicasIsReadAtItsLeaders(t *testing.T) {
	r := newRun(t, 0)
	for p, leader := range []int32{0, 5} {
		r.see(&history.PartitionSeen{Topic: "soak-1-records", Partition: int32(p), Leader: leader, LeaderEpoch: 1})
	}
	r.pass(5 * time.Second)
	r.conclude(40 * time.Second)
	if len(r.reads) != 2 || !r.l.Topics()[0].LeadersOnly {
		t.Errorf("read %v of %+v", r.reads, r.l.Topics())
	}
}

func TestNoFaultComesBeforeTheWorkloadsHaveStarted(t *testing.T) {
	b := newBreaker(t, 5*time.Minute, everything)
	b.see(&history.TopicsSeen{})
	b.l.Step(b.now, runloop.ActorsStarted{Preparing: true})
	if b.pass(80 * time.Second); len(b.injects) > 0 {
		t.Fatalf("injected %v", b.injects)
	}
	b.l.Step(b.now, runloop.ActorsReady{})
	if b.pass(30 * time.Second); len(b.injects) == 0 {
		t.Error("no fault after they have started")
	}
}

func TestADiskWithTheReplicasOfOthersIsNamed(t *testing.T) {
	for lagging, asked := range []int{0, 3} {
		b := newBreaker(t, 0, everything)
		b.see(&history.TopicsSeen{Lagging: lagging, First: "orders-0"})
		b.pass(3 * time.Second)
		b.conclude(2 * time.Minute)
		if got := b.l.suspects(); len(got) != asked {
			t.Errorf("%d partitions of others lag, and the brokers %v are asked for their disks", lagging, got)
		}
		if found := fmt.Sprint(b.l.obstacles(map[int32][]string{5: {"/data/2"}})); !strings.Contains(found, "the disk /data/2 of broker 5 has failed") {
			t.Error(found)
		}
	}
}
