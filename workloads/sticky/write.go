package sticky

import (
	"slices"
	"time"

	"soak/history"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	// lookEvery is how often a node is asked what it leads. It is short, as the final read waits.
	lookEvery = 500 * time.Millisecond
	// looks is for how many answers a partition is still written to after the node has given it up.
	looks = 5
)

// led are the partitions that a node leads or has just led, by its own answers. They stay the same
// while it gives none.
type led struct {
	node   int32
	topics []string
	all    []history.TopicPartition
	left   []int // answers until it is given up, by the index in all
}

// newLed leaves out topics that must rest, and those with retention, which may delete a record
// before anybody has looked for it.
func newLed(topics []history.TopicInfo, node int32) *led {
	l := &led{node: node}
	for _, t := range topics {
		if t.Idle > 0 || t.RetentionMillis > 0 || t.RetentionBytes > 0 {
			continue
		}
		l.topics = append(l.topics, t.Name)
		for p := range t.Partitions {
			l.all = append(l.all, history.TopicPartition{Topic: t.Name, Partition: p})
		}
	}
	l.left = make([]int, len(l.all))
	return l
}

func (l *led) follow(c lane.Client) {
	for ; len(l.all) > 0 && !c.LoadOver(); c.Sleep(lookEvery) {
		for _, t := range lane.Describe(c, l.node, shortWait, l.topics...) {
			first := slices.Index(l.all, history.TopicPartition{Topic: *t.Topic})
			for _, p := range t.Partitions {
				i := first + int(p.Partition)
				switch {
				case first < 0 || i < first || i >= len(l.all) || l.all[i].Topic != *t.Topic:
				case p.Leader == l.node:
					l.left[i] = looks
				default:
					l.left[i] = max(0, l.left[i]-1)
				}
			}
		}
	}
}

// targets are all partitions if the node leads none: it must refuse them.
func (l *led) targets() (some []history.TopicPartition) {
	for i, p := range l.all {
		if l.left[i] > 0 {
			some = append(some, p)
		}
	}
	if some == nil {
		return l.all
	}
	return some
}

// writer sends each record once, with acks=all.
type writer struct {
	client
	led      *led
	producer uint32
	next     map[history.TopicPartition]uint64 // sequence
	failed   bool                              // its last write
}

func (w *writer) run(c lane.Client) {
	for len(w.led.all) > 0 && w.rest(c) {
		targets := w.led.targets()
		w.write(c, targets[w.rand.Intn(len(targets))])
	}
}

func (w *writer) write(c lane.Client, to history.TopicPartition) {
	op := w.begin(c)
	op.Produce = &history.ProduceOp{
		Topic: to.Topic, Partition: to.Partition, Producer: w.producer, Incarnation: 1, FirstSeq: w.next[to], Count: 1, Acked: -1, Acks: -1,
	}
	w.next[to]++
	defer lane.End(c, op)
	if resp := w.send(c, op, protocol.ProduceRequest(op, &w.Values, op.Invoke, w.timeout())); resp != nil {
		protocol.ProduceAnswer(op, resp)
	}
	w.failed = op.Outcome != history.OK
}

// timeout is for the node. On another server, the first write that a fault holds up has a short
// one: only a far longer wait shows from outside that a time-out never comes.
func (w *writer) timeout() time.Duration {
	if w.Foreign && !w.failed {
		return w.Stretch(shortWait)
	}
	return w.limit()
}
