package attached

import (
	"fmt"
	"slices"
	"time"

	"soak/chaos/loop"
	"soak/history"
	"soak/internal/kafka/state"
)

// A disturbance without a broker that is away ends after so long without a change (ns). An orderly shutdown moves the leaders first: the broker
// that goes then belongs to the same disturbance.
const calm = 5 * int64(time.Second)

// view is what the loop knows of the cluster, from what the brokers answer.
type view struct {
	*state.Cluster // of the run's topic

	brokers  []int32
	watching bool // the load has begun: changes are disturbances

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
	var partitions []history.TopicPartition
	for p := range c.Partitions {
		partitions = append(partitions, history.TopicPartition{Topic: c.Topic, Partition: p})
	}
	return &view{Cluster: state.NewCluster(partitions), brokers: c.Brokers, offline: map[replica]int64{}}
}

func (v *view) event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.BrokerSeen:
		if b.Answers {
			v.answers(e, b.Of)
		} else if !v.IsSilent(b.Of) {
			v.away(e, b)
		}
		v.Read(e)
	case *history.Stall:
		for _, d := range v.open {
			if b.What == history.StallForward && d.f.Asked >= e.Time-b.Nanos-second {
				d.unreached = true
			}
		}
	case *history.PartitionSeen:
		for _, change := range v.Read(e) {
			v.noteOffline(e.Time, b)
			if change.Old != nil && (elected(change) || !slices.Equal(change.Old.ISR, change.New.ISR)) {
				v.moved(e, change)
			}
		}
	}
}

// elected reports whether a partition has a new leader or a new leader epoch.
func elected(c state.Change) bool {
	return c.Old.Leader != c.New.Leader || c.Old.LeaderEpoch != c.New.LeaderEpoch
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
func (v *view) moved(e *history.Event, c state.Change) {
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
	what := fmt.Sprintf("the ISR of %s went from %v to %v", c.New.ID(), c.Old.ISR, c.New.ISR)
	if elected(c) {
		what = fmt.Sprintf("the leader of %s went from broker %d to %d", c.New.ID(), c.Old.Leader, c.New.Leader)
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
	return !slices.ContainsFunc(v.Partitions, func(id history.TopicPartition) bool {
		p := v.Of(id)
		return p != nil && slices.Contains(p.Replicas, broker) && !slices.Contains(p.ISR, broker)
	})
}

func (v *view) ready() bool { return v.lacks() == "" }

// lacks says what keeps the cluster from being whole, "" if nothing does.
func (v *view) lacks() string { return v.lacksBut(nil) }

// lacksBut does not count what follows from these failed replicas.
func (v *view) lacksBut(failed map[replica]bool) string {
	for _, id := range v.brokers {
		if v.IsSilent(id) {
			return fmt.Sprintf("broker %d does not answer", id)
		}
	}
	for _, partition := range v.Partitions {
		p := v.Of(partition)
		if p == nil {
			return fmt.Sprintf("no broker knows %s", partition)
		}
		working := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return failed[replica{p.Partition, id}] })
		switch {
		case len(working) == 0 && len(p.Replicas) > 0:
		case p.Leader < 0:
			return fmt.Sprintf("%s has no leader", partition)
		case len(p.ISR) < len(working):
			return fmt.Sprintf("%s has %d of %d replicas in sync", partition, len(p.ISR), len(p.Replicas))
		}
	}
	return ""
}

// unlisted reports whether the server lists no replicas, as Azure Event Hubs is said to.
func (v *view) unlisted() bool {
	return !slices.ContainsFunc(v.Partitions, func(id history.TopicPartition) bool {
		p := v.Of(id)
		return p == nil || len(p.Replicas) > 0
	})
}

// assigned is the replicas of each partition that are to be read, nil before all are known.
func (v *view) assigned(unread map[replica]history.ObstacleKind) [][]int32 {
	var out [][]int32
	for _, partition := range v.Partitions {
		p := v.Of(partition)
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
