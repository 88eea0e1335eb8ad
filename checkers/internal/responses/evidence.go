package responses

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// What the timeline lets this checker be sure of. It uses the best evidence of the run:
//
//   - The reference broker's audit events show what each node knew at each moment.
//   - Kafka's metadata log shows the leaders and ISRs of all topics. A node is held to them from
//     30 s after a change, in fault-free time.
//   - On other profiles and attached clusters, Metadata responses show that for the record topics.
//   - On any server, successes show which node leads or coordinates, and what it must know, also
//     after a failover. It must not deny its role three times between successes (roles.go).
//   - With a profile, confirmed faults show which nodes cannot have a write. Servers other than
//     Kafka need at most a majority of the replicas (acks.go).
//
// A leader or coordinator that was replaced need not know what its successor has confirmed.

const (
	millisecond = int64(time.Millisecond)
	second      = int64(time.Second)
)

// longestLag is how long a node without a fault may take to apply a change. Kafka promises no such
// time, and a slow disk holds it up.
const longestLag = 25 * second

type state = judge.ISRAt

// evidence is set between the two walks.
type evidence struct {
	*judge.Timeline
	// audited: it is known which entries each node had applied. logged: the entries are known.
	audited, logged bool
	// blindFrom is when causes may begin to be missing from the history, Never if it is whole.
	blindFrom int64
	// faultsMissing: a fault is recorded when it ends, so one that outlasted a cut may have begun
	// at any time.
	faultsMissing bool

	faultless, stable, unmoved []judge.Window
	// unbroken is unmoved, but steps of clocks do not count.
	unbroken    []judge.Window
	unharmed    []judge.Window // stable, but for faults of the links to clients
	undisturbed []judge.Window // faultless, with a short margin
	stalls      []judge.StallWindow
}

func (c *checker) weighEvidence(whole bool) {
	t := c.Shared.Timeline()
	c.evidence = evidence{
		Timeline: t, audited: t.Source == judge.Audited, logged: t.Source >= judge.Logged,
		blindFrom: judge.Never, faultsMissing: !whole || c.HistoryCut(), stalls: c.StallWindows(),
	}
	if c.faultsMissing || c.Run.HarnessError != "" {
		c.blindFrom = c.lastWhole(c.lastEnded)
	}
	if c.faultsMissing {
		return
	}
	c.faultless = c.Calm(judge.ForResponses).Until(judge.Never)
	c.undisturbed = c.undisturbedTimes()
	if t.Source != judge.Unseen && !c.traits.OtherClients {
		c.stable, c.unmoved = c.Calm(judge.ForMetadata).Until(judge.Never), c.Calm(judge.ForRoles).Until(judge.Never)
		c.unbroken = c.Calm(judge.ForRoles).Ignoring(c.IsStep).Until(judge.Never)
		c.unharmed = c.Calm(judge.ForMetadata).Ignoring(ofClientLinks).Until(judge.Never)
	}
}

func (c *checker) starved(w judge.Window) bool {
	_, starved := c.StarvedBefore(judge.Window{From: w.From - c.Slack, To: w.To})
	return starved
}

// steady reports whether a time had no fault, no change of a leader or an ISR, and no stall.
func (c *checker) steady(w judge.Window) bool { return judge.Inside(c.stable, w) && !c.starved(w) }

// calm is steady on a machine without noise. Then nothing keeps a cluster from serving.
func (c *checker) calm(w judge.Window) bool { return len(c.Run.Noise) == 0 && c.steady(w) }

// healthy is calm, but the server may be cold. It may be slow then, and must not be wrong.
func (c *checker) healthy(w judge.Window) bool { return judge.Inside(c.unmoved, w) && !c.starved(w) }

// touching finds the faults that can come between a node and the rest of its cluster.
func (c *checker) touching(node int32) func(*history.Fault) bool {
	return func(f *history.Fault) bool {
		if f.Request != "" || chaos.Does(f.Kind, chaos.Crashing) || ofClientLinks(f) {
			return false
		}
		if f.OnRaftLeader && c.Run.Controllers() > 0 { // brokers have their metadata from it
			return true
		}
		// A fault of a few other nodes cannot, if it only takes them away.
		return len(f.Nodes) == 0 || slices.Contains(f.Nodes, node) || !c.Run.Spares(f.Nodes) || !chaos.KindOf(f.Kind).Away()
	}
}

// believed lists the states that a node may have gone by during a time. If it is not sure, these
// are the committed ones, and the node may have had older ones.
func (c *checker) believed(node int32, p judge.Partition, w judge.Window) (states []state, sure bool) {
	if states = c.Applied(node, p, w); states != nil {
		return states, true
	}
	old := len(c.Committed(p, judge.Window{From: w.From - longestLag, To: w.To})) == 1
	return c.Committed(p, w), !c.traits.NodeEvents && old && c.steady(w)
}

// seen reports whether the timeline has the states of the item's partition. A poll does not show
// that a topic is gone.
func (q *inquiry) seen() bool {
	p := judge.Partition{Topic: q.it.Topic, Partition: max(q.it.Partition, 0)}
	return q.logged || q.SourceOf(p) == judge.Polled && q.asCreated(p.Topic)
}

// lastWhole is the time up to which a run that broke off has all causes. A request is recorded when
// it ends, so those are missing that still waited.
func (c *checker) lastWhole(end int64) int64 {
	margin := 15 * second
	if !c.traits.VirtualTime {
		margin += 60 * second
	}
	var joining int32
	for _, g := range c.groups {
		joining = max(joining, g.longestRebalance)
	}
	switch {
	case c.traits.NodeEvents:
		end = min(end, c.LastEvent())
	case c.logged: // nothing tells how far the metadata log was read beyond its last entry
		end = min(end, c.LastEntry)
	}
	return end - margin - int64(joining)*millisecond
}

// blind reports whether the response lies so near to a cut that no cause can be ruled out.
func (q *inquiry) blind() bool { return q.x.Ended >= q.blindFrom }

// ofClientLinks reports whether a fault leaves the nodes, and the links between them, alone.
func ofClientLinks(f *history.Fault) bool { return chaos.KindOf(f.Kind).Links == chaos.ToClients }

// struck reports whether a fault of which is holds may reach into a time.
func (c *checker) struck(w judge.Window, is func(*history.Fault) bool) bool {
	return c.faultsMissing || c.Struck(w, is)
}

func onNode(node int32, classes ...chaos.Class) func(*history.Fault) bool {
	return func(f *history.Fault) bool {
		return (len(f.Nodes) == 0 || node < 0 || slices.Contains(f.Nodes, node)) && chaos.Does(f.Kind, classes...)
	}
}

// atWork reports whether a node's processor and disk were surely unhindered.
func (c *checker) atWork(node int32, w judge.Window) bool {
	if !c.traits.VirtualTime {
		return c.calm(w)
	}
	return !c.struck(w, onNode(node, chaos.Ending, chaos.Cycling, chaos.Freezing, chaos.Slowing, chaos.Failing, chaos.Straining, chaos.Rotting))
}

// mayHavePassed reports whether a node may have seen a timeout end, which it measures from an
// instant.
func (c *checker) mayHavePassed(millis int32, from, to int64) bool {
	return to-from+c.Drift(judge.Window{From: from, To: to}) >= int64(millis)*millisecond
}

// leadsThroughout reports whether the states have one leader epoch, which is the node's.
func leadsThroughout(node int32, states []state) bool {
	return !slices.ContainsFunc(states, func(s state) bool { return !s.LedBy(node) || s.LeaderEpoch != states[0].LeaderEpoch })
}

// logOf is the partition of a coordinator's log that has a key, as Kafka computes it. Its number
// is 0 if the log is not known.
func (c *checker) logOf(topic, key string) judge.Partition {
	return judge.Partition{Topic: topic, Partition: judge.LogPartition(key, c.PartitionCount(topic))}
}

// sameNode reports whether the node that was asked is one that answered at an earlier instant.
// Behind a gateway, another may have taken over in a fault.
func (q *inquiry) sameNode(node int32, at int64) bool {
	return node >= 0 && node == q.x.Node && (!q.traits.OneAddress || judge.Inside(q.faultless, q.since(at)))
}

// destroys reports whether a fault may have cost a node records that it had shown.
func (c *checker) destroys(f *history.Fault) bool {
	return chaos.KindOf(f.Kind).ErasesDisk() || c.Erases(f) || c.LosesUnsynced(f) || len(c.traits.UncleanTopics) > 0 && judge.Deposes(f) ||
		!c.logged && judge.MovesReplicas(f)
}

// knows reports whether the node that was asked must have known what another response had shown of
// a partition. A deposed leader need not. direct says that the node itself has the partition.
func (q *inquiry) knows(p judge.Partition, node int32, at int64, direct bool) bool {
	then := q.Committed(p, judge.Window{From: at, To: at})
	if q.audited {
		newest := then[len(then)-1]
		now, sure := q.believed(q.x.Node, p, q.during())
		return sure && newest.Exists() && !slices.ContainsFunc(now, func(s state) bool { return !s.Exists() || s.LeaderEpoch < newest.LeaderEpoch })
	}
	// A replica that a reassignment takes away and gives back begins empty.
	moved := func(s state) bool { return s.Exists() && !slices.Contains(s.Replicas, q.x.Node) }
	switch {
	case q.struck(q.since(at), q.destroys):
		return false
	case !direct:
		return q.steady(q.since(at))
	case q.logged && slices.ContainsFunc(then, func(s state) bool { return s.LedBy(node) }) && leadsThroughout(q.x.Node, q.Committed(p, q.during())):
		// Entries are dated when they are read. If the log does not have the other node as the
		// leader that it was, it was read late, and the asked node only seems to have led.
		return true
	case q.SourceOf(p) != judge.Unseen && slices.ContainsFunc(q.Committed(p, q.since(at)), moved):
		return false
	}
	return q.sameNode(node, at) || q.succeeded(p, node, at)
}

// succeeded reports whether the node that was asked, which has responded as a leader, got that role
// after another node's response. It did if it followed then, and so was no deposed leader.
func (q *inquiry) succeeded(p judge.Partition, node int32, at int64) bool {
	asked, then := q.x.Node, judge.Window{From: at, To: at}
	if asked < 0 || node < 0 || q.traits.OneAddress || q.faultsMissing || q.x.Is(kmsg.Fetch) { // a follower may serve a fetch
		return false
	}
	touches := q.touching(asked)
	if q.SourceOf(p) == judge.Unseen {
		// Only a fault or a stall keeps a leader from learning that it is deposed.
		before := judge.Window{From: at - q.Slack, To: at}
		return q.traits.OwnCluster && len(q.Run.Noise) == 0 && !q.Struck(then, touches) && judge.StallIn(q.stalls, before) == nil && !q.starved(then)
	}
	// States may be seen late on a starved machine, and a deposed leader often serves an old end.
	was := q.LastSeen(p, at)
	return (q.x.Is(kmsg.Produce) || !q.logged && !q.starved(then)) && was.LedBy(node) && slices.Contains(was.ISR, asked) &&
		!slices.ContainsFunc(q.Faults(), func(f *history.Fault) bool { return judge.Overlapping(f, then) && touches(f) }) &&
		slices.ContainsFunc(q.Committed(p, q.during()), func(s state) bool { return s.Time > at && s.LedBy(asked) })
}
