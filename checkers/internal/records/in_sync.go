package records

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// InSync is a line of the table of checkers.
var InSync = &judge.Entry{
	Info: judge.Info{
		ID: "in-sync", Family: "records",
		Short: "the ISR says which replicas are in sync",
		What:  "replicas in the ISR have all committed records, no replica truncates such records, and healthy replicas stay in the ISR",
	},
	Needs: judge.OwnTopics(history.KindReplicas),
	Kinds: judge.Kinds{
		judge.KindMemberBehind: "partition leader_epoch offsets", judge.KindCommittedCut: "at_fault partition offsets",
		judge.KindLeftEarly: "partition", judge.KindLeaderless: "partition bound",
	},
	New: func(b judge.Base) judge.Checker {
		return &inSync{Base: b, seen: isrSightings{views: map[judge.Partition]isrView{}, copies: map[copyOf]*copyState{}, unledAt: map[int32][]*unled{}}}
	},
}

type inSync struct {
	judge.Base
	seen isrSightings
}

// Operation implements Checker.
func (c *inSync) Operation(op *history.Operation) {
	if op.Tagged == nil {
		return
	}
	if r, is := op.Payload().(*history.ReplicasOp); is {
		c.seen.see(op, r, c.Run.NodeIDs())
	}
}

// Finish implements Checker.
func (c *inSync) Finish() judge.Verdict {
	if t := c.Traits(); t.OneAddress || t.SharedStorage || c.seen.described == 0 {
		return judge.Verdict{Checker: c.ID(), Outcome: judge.NotApplicable, Reason: "clients saw no leader that replicates to followers"}
	}
	for _, l := range c.seen.lacks {
		c.judgeLack(l)
	}
	for _, x := range c.seen.cuts {
		c.judgeCut(x)
	}
	c.judgeDrops()
	for _, u := range c.seen.unled {
		c.judgeUnled(u)
	}
	c.EarliestFirst()
	v := c.Verdict(c.seen.compared, "log ends", fmt.Sprintf("followers in the ISR had all committed records, %s", judge.Plural(c.seen.compared, "time")), nil)
	switch {
	case v.Outcome != judge.Holds:
	case c.seen.compared == 0:
		v.Outcome, v.Reason = judge.NotApplicable, "no follower told where its log ends"
	case !c.Traits().KafkasISR():
		v.Outcome, v.Reason = judge.NotApplicable, "the profile does not promise Kafka's rules for the ISR: that needs exact and times.lag"
	}
	return v
}

// byKafkasRules reports an anomaly, and excuses a server whose ISR may have another meaning.
func (c *inSync) byKafkasRules(a judge.Anomaly) {
	if !c.Traits().KafkasISR() {
		a = a.Plead(judge.Grounds{Excuse: judge.ExcuseServersDiffer, Place: a.Facts.Subject(), Window: a.During, Why: "the profile lacks exact or times.lag"})
	}
	c.Suspect(a)
}

// judgeLack accuses unless the leader may have dropped the replica, and not said so yet.
func (c *inSync) judgeLack(l *shortLog) {
	w := judge.Window{From: l.view.op.Invoke, To: l.last}
	who, joined := judge.NodeName(l.node), l.shown.Invoke-l.outAt < newcomer
	if joined {
		who += " had just joined the ISR of "
	} else {
		who += " was in the ISR of "
	}
	sentence := fmt.Sprintf("%s%s, but its log ended at offset %d, below the high watermark %d of the leader %s", who, l.partition, l.end, l.view.High, judge.NodeName(l.view.op.Node))
	facts := judge.About(l.partition).InEpoch(l.view.LeaderEpoch).At(l.end, l.view.High-1)
	a := judge.Anomaly{Violation: judge.ShownBy(judge.KindMemberBehind, []int32{l.node}, facts, sentence, l.view.op, l.shown), During: w, Written: w.From}
	mayBeOut := c.mayDrop(judge.Window{From: w.From, To: l.shown.Complete}, l.node, l.view.op.Node)
	if joined {
		mayBeOut = slices.ContainsFunc(c.damages(l.node, w), func(f *history.Fault) bool { return f.Asked > l.outAt-newcomer })
	}
	if mayBeOut || l.left || !l.stayed || c.loggedAsOut(l) {
		a = a.Plead(judge.Grounds{Excuse: judge.ExcuseUnseenState, Place: judge.NodeName(l.view.op.Node), Window: w, Why: "its Metadata may have shown an old ISR"})
	}
	c.byKafkasRules(a)
}

// loggedAsOut reports whether the metadata log knew better than the leader's response.
func (c *inSync) loggedAsOut(l *shortLog) bool {
	out := false
	for _, s := range c.Timeline().Log(l.partition) {
		if s.At <= l.last+viewLag {
			out = out && s.At > l.shown.Invoke || !slices.Contains(s.ISR, l.node)
		}
	}
	return out
}

func (c *inSync) judgeCut(x cut) {
	w := judge.Window{From: x.before.Invoke, To: x.after.Complete}
	if len(c.damages(x.node, w)) > 0 { // Soak itself has taken the records
		return
	}
	sentence := fmt.Sprintf("%s truncated its log of %s to offset %d, although its records below offset %d were committed", judge.NodeName(x.node), x.partition, x.end, x.had.offset)
	facts := judge.About(x.partition).By(x.node).At(x.end, x.had.offset-1)
	c.byKafkasRules(judge.Anomaly{Violation: judge.ShownBy(judge.KindCommittedCut, []int32{x.node}, facts, sentence, x.before, x.after), During: w, Written: x.had.at})
}

// damages are the faults that may have taken records from a node during a time.
func (c *inSync) damages(node int32, w judge.Window) (found []*history.Fault) {
	for _, f := range c.ClusterFaults() {
		ofDisk := c.Erases(f) || c.LosesUnsynced(f) || c.DamagesFiles(f) || chaos.Does(f.Kind, chaos.Failing, chaos.Rotting)
		ofMemory := c.Traits().MayBufferRecords && chaos.Does(f.Kind, chaos.Ending, chaos.Cycling)
		if judge.Overlapping(f, w) && (judge.MovesReplicas(f) || (ofDisk || ofMemory) && slices.Contains(f.Nodes, node)) {
			found = append(found, f)
		}
	}
	return found
}

// timeouts are the two after which a replica leaves the ISR.
func (c *inSync) timeouts() (session, lag int64) {
	return c.Run.SessionTimeout, cmp.Or(int64(c.Traits().Bounds.Lag), c.Run.SessionTimeout)
}

// disturbances are the faults that may have started a timeout which ends during a time.
func (c *inSync) disturbances(w judge.Window) []*history.Fault {
	const untilShown = 2 * judge.NanosOfSecond // the smaller ISR must be committed first
	session, lag := c.timeouts()
	w.From -= max(session, lag) + untilShown
	return slices.DeleteFunc(slices.Clone(c.ClusterFaults()), func(f *history.Fault) bool { return !judge.Overlapping(f, w) })
}

// mayDrop reports whether a fault explains that a replica leaves its leader's ISR during a time.
// One that only silences or delays nodes must first have lasted for a good part of a timeout.
func (c *inSync) mayDrop(w judge.Window, replica, leader int32) bool {
	soonest := min(min(c.timeouts())/3, judge.NanosOfSecond)
	return len(c.Run.Noise) > 0 || !c.MayTrustClocks() || slices.ContainsFunc(c.disturbances(w), func(f *history.Fault) bool {
		longEnough := w.To-f.Asked >= soonest || !chaos.Does(f.Kind, chaos.Freezing, chaos.Cutting, chaos.Shaping)
		return longEnough && c.reaches(f, replica, leader)
	})
}

// reaches reports whether a fault can come between a replica and its leader or the controller. One
// of clients cannot, and neither can one that only takes other nodes away.
func (c *inSync) reaches(f *history.Fault, replica, leader int32) bool {
	kind := chaos.KindOf(f.Kind)
	if kind.Links == chaos.ToClients || chaos.Does(f.Kind, chaos.Crashing) {
		return false
	}
	hitsThem := len(f.Nodes) == 0 || slices.Contains(f.Nodes, replica) || slices.Contains(f.Nodes, leader)
	mayHitController := f.OnRaftLeader || !c.Run.Spares(f.Nodes) || !c.alone(f)
	return hitsThem || mayHitController || !kind.Away()
}

// judgeDrops accuses at once if a replica leaves just as a fault begins. Without a fault, a node
// may pause unseen, as for a garbage collection. So that must happen again and again.
func (c *inSync) judgeDrops() {
	const often, within = 3, 60 * judge.NanosOfSecond
	session, lag := c.timeouts()
	occasions := map[copyOf][]int64{}
	for _, d := range c.seen.drops {
		w := judge.Window{From: d.before.Invoke, To: d.after.Complete}
		if c.mayDrop(w, d.node, d.after.Node) {
			continue
		}
		sentence := fmt.Sprintf("%s left the ISR of %s ", judge.NodeName(d.node), d.partition)
		faults := c.disturbances(w)
		if i := slices.IndexFunc(faults, d.comesBetween); i >= 0 {
			f := faults[i]
			sentence += fmt.Sprintf("only %s after fault %d (%s) began, long before any timeout", time.Duration(w.To-f.Asked).Round(time.Millisecond), f.ID, f.Plain())
		} else {
			recent := append(slices.DeleteFunc(occasions[d.copyOf], func(at int64) bool { return at < w.From-within }), w.From)
			if occasions[d.copyOf] = recent; len(recent) < often {
				continue
			}
			sentence += fmt.Sprintf("%d times within a minute, although no fault explains that", len(recent))
		}
		w.From -= max(session, lag)
		c.byKafkasRules(judge.Anomaly{Violation: judge.ShownBy(judge.KindLeftEarly, []int32{d.node}, judge.About(d.partition), sentence, d.before, d.after), During: w})
	}
}

// comesBetween is true for a fault of the replica or of its leader, unless it hits only clients.
func (d drop) comesBetween(f *history.Fault) bool {
	return chaos.KindOf(f.Kind).Links != chaos.ToClients && (slices.Contains(f.Nodes, d.node) || slices.Contains(f.Nodes, d.after.Node))
}

// judgeUnled allows for one more failover, as other nodes may be away meanwhile.
func (c *inSync) judgeUnled(u *unled) {
	bound := c.ISRBound() + c.Traits().Bounds.Failover
	// A server may wait for its operator before it serves a log that it knows to be incomplete.
	damaged := len(slices.DeleteFunc(c.damages(u.node, judge.Window{To: u.first.Complete}), judge.MovesReplicas)) > 0
	if damaged || c.Traits().MayLag || len(c.Run.Noise) > 0 || u.last.Invoke-u.first.Complete <= int64(bound) {
		return
	}
	elsewhere := func(f *history.Fault) bool {
		return chaos.KindOf(f.Kind).Away() && len(f.Nodes) > 0 && c.Run.Spares(f.Nodes) && !slices.Contains(f.Nodes, u.node) && c.alone(f)
	}
	end := u.last.Invoke
	for _, s := range c.Timeline().Log(u.partition) { // the node may be late to learn of its election
		if s.At > u.first.Invoke-viewLag && s.LedBy(u.node) {
			end = min(end, s.At)
		}
	}
	for _, w := range c.Calm(judge.ForBounds).Ignoring(elsewhere).Until(end) {
		if w.From = max(w.From, u.first.Complete); w.To-w.From > int64(bound) {
			sentence := fmt.Sprintf("%s had no leader for %s, although its only replica %s was healthy", u.partition, time.Duration(w.Length()).Round(time.Second), judge.NodeName(u.node))
			facts := judge.About(u.partition).Overdue(bound, w.Length())
			c.byKafkasRules(judge.Anomaly{Violation: judge.ShownBy(judge.KindLeaderless, []int32{u.node}, facts, sentence, u.first, u.last), During: w})
			return
		}
	}
}

// alone is false for a fault that may take the majority away together with another.
func (c *inSync) alone(f *history.Fault) bool {
	w := judge.Window{From: f.Asked, To: cmp.Or(f.Healed, judge.Never)}
	return !slices.ContainsFunc(c.ClusterFaults(), func(other *history.Fault) bool { return other != f && judge.Overlapping(other, w) })
}
