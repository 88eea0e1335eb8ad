package attached

import (
	"fmt"
	"slices"
	"time"

	"soak/chaos/internal/loop"
	"soak/history"
)

// A disturbance without a broker that is away ends after so long without a change (ns). An orderly shutdown moves the leaders first: the broker
// that goes then belongs to the same disturbance.
const calm = 5 * int64(time.Second)

// view is what the loop knows of the cluster, from what the brokers answer.
type view struct {
	topic      string
	brokers    []int32
	silent     map[int32]*history.Event // brokers that do not answer: when that was seen
	partitions []*history.PartitionSeen
	watching   bool // the load has begun: changes are disturbances

	offline map[replica]int64 // on a failed disk: since when

	ours []int32 // brokers that the run itself has broken: what follows from that is no disturbance of its own
	open []*disturbance
	told int // disturbances so far
}

// disturbance is one under way.
type disturbance struct {
	f       history.Fault
	changed int64 // when something last changed
	back    int64 // history.BrokerAway: when the broker answered again, 0 before

	unreached bool // a port forward failed when it began
	shown     bool // other brokers have reported a change meanwhile
}

func newView(c Config) *view {
	return &view{topic: c.Topic, brokers: c.Brokers, silent: map[int32]*history.Event{}, offline: map[replica]int64{}, partitions: make([]*history.PartitionSeen, c.Partitions)}
}

func (v *view) event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.BrokerSeen:
		if b.Answers {
			delete(v.silent, b.Of)
			v.answers(e, b.Of)
			return
		}
		if v.silent[b.Of] == nil {
			v.silent[b.Of] = e
			v.away(e, b)
		}
	case *history.Stall:
		for _, d := range v.open {
			if b.What == history.StallForward && d.f.Asked >= e.Time-b.Nanos-second {
				d.unreached = true
			}
		}
	case *history.PartitionSeen:
		if b.Topic != v.topic || b.Partition < 0 || int(b.Partition) >= len(v.partitions) {
			return
		}
		old := v.partitions[b.Partition]
		v.partitions[b.Partition] = b
		v.noteOffline(e.Time, b)
		if old != nil && (old.Leader != b.Leader || old.LeaderEpoch != b.LeaderEpoch || !slices.Equal(old.ISR, b.ISR)) {
			v.moved(e, old, b)
		}
	}
}

// away begins a broker's absence. A leaders-moved disturbance that is open becomes it: the broker handed its leaders over before it went.
// A broker that goes again before it was in sync is still away: a crash loop is one disturbance.
func (v *view) away(e *history.Event, b *history.BrokerSeen) {
	if !v.watching || slices.Contains(v.ours, b.Of) {
		return
	}
	d := v.of(history.BrokerAway, b.Of)
	if d == nil {
		if d = v.of(history.LeadersMoved, -1); d == nil {
			d = v.start(e.Time)
		}
		d.f.Kind, d.f.Nodes, d.f.Target = history.BrokerAway, []int32{b.Of}, ""
		d.f.Effective = e.Time
	}
	d.f.HealAsked, d.back, d.changed = 0, 0, e.Time
	d.say(e.Time, "during", "no answer: "+b.Error)
}

func (v *view) start(at int64) *disturbance {
	v.told++
	d := &disturbance{f: history.Fault{ID: v.told, Kind: history.LeadersMoved, Observed: true, Trigger: "seen from outside", Asked: at, Effective: at}}
	v.open = append(v.open, d)
	return d
}

func (v *view) answers(e *history.Event, broker int32) {
	if d := v.of(history.BrokerAway, broker); d != nil {
		d.back, d.changed = e.Time, e.Time
		d.f.HealAsked, d.f.Retired = e.Time, false
		d.say(e.Time, "after", "answers again")
	}
}

// moved takes a change of a partition's leader or ISR. While a broker is away, or catches up, that is part of it.
func (v *view) moved(e *history.Event, old, b *history.PartitionSeen) {
	if !v.watching || len(v.ours) > 0 {
		return
	}
	for _, d := range v.open {
		if d.f.Kind == history.BrokerAway && !d.f.Retired {
			d.changed, d.shown = e.Time, true
			return
		}
	}
	d := v.of(history.LeadersMoved, -1)
	if d == nil {
		d = v.start(e.Time)
	}
	d.changed, d.shown = e.Time, true
	what := fmt.Sprintf("the ISR of %s-%d went from %v to %v", b.Topic, b.Partition, old.ISR, b.ISR)
	if old.Leader != b.Leader || old.LeaderEpoch != b.LeaderEpoch {
		what = fmt.Sprintf("the leader of %s-%d went from broker %d to %d", b.Topic, b.Partition, old.Leader, b.Leader)
	}
	d.say(e.Time, "during", what)
}

// real reports whether the cluster was disturbed, and not only the way to it.
func (d *disturbance) real() bool { return d.shown || !d.unreached }

// mostEvidence bounds what is said of one disturbance.
const mostEvidence = 20

func (d *disturbance) say(at int64, phase, what string) {
	said := history.Evidence{Time: at, Phase: phase, What: what}
	switch n := len(d.f.Evidence); {
	case n < mostEvidence:
		d.f.Evidence = append(d.f.Evidence, said)
	case phase == "after": // the end is worth more than the change before it
		d.f.Evidence[n-1] = said
	}
}

// of is the open disturbance of a kind; of a broker's absence the one of that broker, -1 for any.
func (v *view) of(kind string, broker int32) *disturbance {
	for _, d := range v.open {
		if d.f.Kind == kind && (broker < 0 || slices.Contains(d.f.Nodes, broker)) {
			return d
		}
	}
	return nil
}

// disturbances ends those that are over, and returns them.
func (v *view) disturbances(now int64) (over []history.Fault) {
	v.open = slices.DeleteFunc(v.open, func(d *disturbance) bool {
		ended := int64(0)
		switch {
		case d.f.Kind == history.BrokerAway && d.back != 0 && v.inSync(d.f.Nodes[0]):
			ended = max(d.back, d.changed)
		case d.f.Kind == history.LeadersMoved && now >= d.changed+calm && v.lacks() == "":
			ended = d.changed
		default:
			return false
		}
		if d.f.HealAsked == 0 {
			d.f.HealAsked = ended
		}
		if d.f.Healed = ended; d.real() {
			over = append(over, d.f)
		}
		return true
	})
	return over
}

// closeAll returns the disturbances that the end of the run cuts off.
func (v *view) closeAll(now int64) []history.Fault {
	over := v.disturbances(now + calm) // nobody will see whether it stays calm
	for _, d := range v.open {
		if d.f.HealAsked == 0 {
			d.f.HealAsked = now
		}
		if d.real() {
			over = append(over, d.f)
		}
	}
	v.open = nil
	return over
}

func (v *view) active() []history.Fault {
	var out []history.Fault
	for _, d := range v.open {
		if !d.f.Retired {
			out = append(out, loop.Snapshot(d.f))
		}
	}
	return out
}

// inSync reports whether a broker is in the ISR of every partition of which it has a replica.
func (v *view) inSync(broker int32) bool {
	return !slices.ContainsFunc(v.partitions, func(p *history.PartitionSeen) bool {
		return p != nil && slices.Contains(p.Replicas, broker) && !slices.Contains(p.ISR, broker)
	})
}

func (v *view) ready() bool { return v.lacks() == "" }

// lacks says what keeps the cluster from being whole, "" if nothing does.
func (v *view) lacks() string { return v.lacksBut(nil) }

// lacksBut does not count what follows from these failed replicas.
func (v *view) lacksBut(failed map[replica]bool) string {
	for _, id := range v.brokers {
		if v.silent[id] != nil {
			return fmt.Sprintf("broker %d does not answer", id)
		}
	}
	for i, p := range v.partitions {
		if p == nil {
			return fmt.Sprintf("no broker knows %s-%d", v.topic, i)
		}
		working := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return failed[replica{p.Partition, id}] })
		switch {
		case len(working) == 0 && len(p.Replicas) > 0:
		case p.Leader < 0:
			return fmt.Sprintf("%s-%d has no leader", v.topic, i)
		case len(p.ISR) < len(working):
			return fmt.Sprintf("%s-%d has %d of %d replicas in sync", v.topic, i, len(p.ISR), len(p.Replicas))
		}
	}
	return ""
}

// unlisted reports whether the server lists no replicas, as Azure Event Hubs is said to.
func (v *view) unlisted() bool {
	return !slices.ContainsFunc(v.partitions, func(p *history.PartitionSeen) bool { return p == nil || len(p.Replicas) > 0 })
}

// assigned is the replicas of each partition that are to be read, nil before all are known.
func (v *view) assigned(unread map[replica]history.ObstacleKind) [][]int32 {
	var out [][]int32
	for _, p := range v.partitions {
		if p == nil {
			return nil
		}
		replicas := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return unread[replica{p.Partition, id}] != "" })
		if len(p.Replicas) == 0 {
			replicas = []int32{p.Leader}
		}
		out = append(out, replicas)
	}
	return out
}
