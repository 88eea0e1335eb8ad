package clients_test

import (
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"
)

// victim is the node that coordinates all groups and transactions of the last story.
const victim = 2

// death is one SIGKILL that all clients share.
type death struct {
	*session
	atWork func()                // says that this client is ready for it
	doomed func(keyType, string) // names a key whose coordinator must be the one to die
	over   <-chan struct{}       // closed when other nodes have taken over
}

func coordinatorDies(t *testing.T, st *stage) {
	var ready, ended sync.WaitGroup
	over := make(chan struct{})
	defer ended.Wait()
	defer close(over)
	var mu sync.Mutex
	keys := map[string]keyType{}
	doomed := func(kind keyType, key string) {
		mu.Lock()
		defer mu.Unlock()
		keys[key] = kind
	}
	for _, c := range st.clients {
		ready.Add(1)
		atWork := sync.OnceFunc(ready.Done)
		ended.Go(func() {
			defer atWork() // a client that fails must not hold up the others
			st.alone(t, "the coordinator dies", c, func(s *session) { death{s, atWork, doomed, over}.story() })
		})
	}
	ready.Wait()
	for key, kind := range keys {
		if node := st.coordinator(t, kind, key); node != victim {
			t.Errorf("%s has moved to node %d in a healthy cluster, so the kill misses it", key, node)
		}
	}
	if err := st.kill(victim); err != nil {
		t.Fatalf("killing the coordinator: %v", err)
	}
	for key, kind := range keys {
		eventually(t, "a new coordinator of "+key, func() error {
			if st.coordinator(t, kind, key) == victim {
				return fmt.Errorf("node %d still is", victim)
			}
			return nil
		})
	}
}

// story begins everything before the death, and looks at it afterwards.
func (d death) story() {
	afterwards := []func(){d.idleGroup()}
	if !d.basic {
		afterwards = append(afterwards, d.openTransactions())
	}
	afterwards = append(afterwards, d.busyGroup())
	if !d.basic {
		d.pipeline()
	}
	d.atWork()
	<-d.over
	for _, look := range afterwards {
		look()
	}
}

func (d death) key(kind keyType, name string) string {
	key := d.keyAt(d.t, victim, kind, name)
	d.doomed(kind, key)
	return key
}

// idleGroup has no member that could commit its offsets again.
func (d death) idleGroup() (afterwards func()) {
	topic := d.topic(d.t, "idle-"+d.name)
	group := d.key(ofGroup, topic)
	d.feed(d.t, topic, 0, 6)
	d.do("join", "idle", group, topic, "range", longSession)
	d.await("an idle group's offsets", d.asking("committed", group), "0=2 1=2 2=1 3=1")
	d.do("leave", "idle")
	return func() {
		var first string
		eventually(d.t, "the idle group", func() error {
			if first = sorted(d.ask("committed", group)); failed(first) {
				return fmt.Errorf("got %s", first)
			}
			return nil
		})
		d.expect("the idle group's offsets afterwards", first, "0=2 1=2 2=1 3=1")
	}
}

// busyGroup consumes and commits all the time. It may see records again, and must miss none.
func (d death) busyGroup() (afterwards func()) {
	topic := d.topic(d.t, "busy-"+d.name)
	group := d.key(ofGroup, topic)
	timeout := longSession
	if d.rejoins {
		timeout = "10000" // the group may have to wait that long for a member's former self
	}
	described := d.asking("describe-group", group)
	const both = "assignor=range state=Stable x=2 y=2"
	d.do("join", "x", group, topic, "range", timeout)
	d.do("join", "y", group, topic, "range", timeout)
	d.await("a busy group", described, both)
	stop := d.trickle(d.t, topic, numbered)
	d.await("it commits", func() string { return strconv.FormatBool(total(d.ask("committed", group)) > 0) }, "true")
	revoked := func() string { return d.ask("revoked", "x") + ", " + d.ask("revoked", "y") }
	var before string
	if !d.rejoins {
		before = revoked()
	}
	return func() {
		n := stop() + partitions
		d.feed(d.t, topic, n-partitions, n) // these are surely committed at the new coordinator
		d.await("records that the busy group has yet to commit", func() string { return strconv.Itoa(n - total(d.ask("committed", group))) }, "0")
		missing, _, foreign := tally(d.ask("seen", "x")+" "+d.ask("seen", "y"), 0, n)
		d.expect("its records", fmt.Sprintf("%d missing, %d foreign", missing, foreign), "0 missing, 0 foreign")
		d.await("its members", described, both)
		if !d.rejoins {
			d.expect("they kept their partitions", strconv.FormatBool(revoked() == before), "true")
		}
		d.do("leave", "y")
		d.await("one has left", described, "assignor=range state=Stable x=4")
		d.do("leave", "x")
	}
}

// openTransactions are ended by another coordinator than the one that began them.
func (d death) openTransactions() (afterwards func()) {
	topic := d.topic(d.t, "open-"+d.name)
	ids := map[string]string{}
	for _, producer := range []string{"kept", "dropped", "zombie", "orphan"} {
		ids[producer] = d.key(ofTransaction, topic+"-"+producer)
		d.do("init", producer, ids[producer], longTransaction)
		d.open(producer, topic, producer, producer, producer, producer)
	}
	d.do("init", "early-heir", ids["zombie"], longTransaction)
	return func() {
		d.awaitState("an open transaction afterwards", ids["kept"], "Ongoing")
		d.expect("read_committed", d.ask("read", topic, "read_committed"), "")
		d.do("send", "kept", topic, "0", "more")
		d.do("commit", "kept")
		d.do("abort", "dropped")
		d.refused("a producer that was fenced before commits", "commit", "zombie")
		d.do("init", "late-heir", ids["orphan"], longTransaction)
		d.refused("a producer that was fenced afterwards commits", "commit", "orphan")
		for _, heir := range []string{"early-heir", "late-heir"} {
			d.open(heir, topic, heir)
			d.do("commit", heir)
		}
		d.await("read_committed in the end", func() string { return values(d.ask("read", topic, "read_committed")) },
			"early-heir kept kept kept kept late-heir more")
	}
}

// pipeline copies a topic in transactions without a pause, so that the death hits one of them.
// After any error it starts anew, as an application would.
func (d death) pipeline() {
	const records = 20_000 // enough for the slowest client to get ready
	input, output := d.topic(d.t, "source-"+d.name), d.topic(d.t, "sink-"+d.name)
	group, id := d.key(ofGroup, input), d.key(ofTransaction, output)
	d.feed(d.t, input, 0, records)
	left := records
	start := func() error {
		if answer := d.ask("init", "pipe", id, longTransaction, group, input); failed(answer) {
			return fmt.Errorf("init: %s", answer)
		}
		done := total(d.ask("committed", group))
		if left = records - done; done < 0 {
			d.do("close", "pipe")
			return fmt.Errorf("no offsets of %s", group)
		}
		return nil
	}
	eventually(d.t, "starting the pipeline", start)
	for restarts := 0; left > 0; time.Sleep(5 * time.Millisecond) {
		n := min(left, 3)
		select {
		case <-d.over:
			n = left
		default:
			if n == left {
				d.t.Fatal("the pipeline ran dry before its coordinator died")
			}
		}
		if err := d.transact("pipe", output, n); err != nil {
			if restarts++; restarts > 5 {
				d.t.Fatal(err)
			}
			d.t.Logf("the pipeline starts anew: %v", err)
			d.do("close", "pipe")
			eventually(d.t, "restarting the pipeline", start)
			continue
		}
		left -= n
		d.atWork()
	}
	d.await("the pipeline's offsets", d.asking("committed", group), "0=5000 1=5000 2=5000 3=5000")
	d.await("its output", func() string { return exactly(values(d.ask("read", output, "read_committed")), 0, records) }, eachOnce)
	d.do("close", "pipe")
}

func (s *session) transact(producer, output string, records int) error {
	for _, command := range [][]string{{"begin", producer}, {"copy", producer, output, strconv.Itoa(records)}, {"commit", producer}} {
		if answer := s.ask(command...); answer != "ok" {
			return fmt.Errorf("%s: %s", command[0], answer)
		}
	}
	return nil
}
