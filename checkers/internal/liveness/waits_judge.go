package liveness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// unpromisedBound is from when on a wait is reported if the server promises no times.
const unpromisedBound = 20 * time.Second

// waitBound is the longest allowed wait without a fault. A leader or a coordinator may move at any
// time, and clients have to find the new one.
func (c *progress) waitBound() time.Duration {
	if judge.OutageBounds.In(c.Run) {
		return c.writeBound()
	}
	return max(c.writeBound(), unpromisedBound)
}

// faultFree is the time in which nothing that Soak did or saw keeps a kind of work waiting.
func (c *progress) faultFree(of *work, aftermath []judge.Window) []judge.Window {
	calm := c.Calm(judge.ForWork).Sending(of.requests...).Besides(aftermath...)
	if of == workWrites || of == workTopics { // the others may wait for a session or a transaction to expire
		return calm.Ignoring(c.hindersNoWrite).Until(c.LoadEnd())
	}
	return calm.Besides(c.StepsFelt()...).Until(c.LoadEnd())
}

// hindersNoWrite reports whether a fault is a step of a clock that costs one failover at most,
// which the bound allows for. Kafka measures its brokers' sessions by the monotonic clock.
func (c *progress) hindersNoWrite(f *history.Fault) bool {
	return slices.ContainsFunc(c.Steps(), func(s judge.Step) bool {
		return s.Fault == f && (c.Traits().KnownServer || !s.Repeated || s.By.Abs() < time.Duration(c.Run.SessionTimeout)/2)
	})
}

// aftermath are the disturbances that other checkers judge: an ISR that a fault left short, and a
// node that ended by itself. From a simulated fault of clocks on, no time can be trusted.
func (c *progress) aftermath() (out []judge.Window) {
	quiet := c.Calm(judge.ForWork).Ignoring(c.hindersNoWrite).Until(c.LoadEnd())
	isQuiet := func(at int64) bool { return judge.Inside(quiet, judge.Window{From: at, To: at}) }
	for p, states := range c.Timeline().Logs() {
		if c.work.partitions[p] == nil && !judge.IsCoordinatorLog(p.Topic) {
			continue
		}
		var since int64
		for _, s := range states {
			if s.Short() && since == 0 && !isQuiet(s.Time) {
				since = s.Time
			} else if !s.Short() && since != 0 {
				out, since = append(out, judge.Window{From: since, To: s.Time}), 0
			}
		}
		if since != 0 {
			out = append(out, judge.Window{From: since})
		}
	}
	for _, down := range c.Timeline().Down(c.Run.NodeIDs()...) {
		if !slices.ContainsFunc(c.Faults(), func(f *history.Fault) bool { return judge.Touches(f, down.From) }) {
			out = append(out, down)
		}
	}
	for _, f := range c.Faults() {
		if strings.HasPrefix(f.Kind, "clock") && f.Asked != 0 && !c.MayTrustClocks() {
			out = append(out, judge.Window{From: f.Asked})
		}
	}
	return out
}

// judgeWaits reports the waits that were too long in fault-free time. It returns how many lanes
// were watched for long enough to show one.
func (c *progress) judgeWaits() (watched int64) {
	aftermath, free := c.aftermath(), map[*work][]judge.Window{}
	for _, l := range c.work.lanes {
		if _, known := free[l.work]; !known {
			free[l.work] = c.faultFree(l.work, aftermath)
		}
		longEnough := func(w judge.Window) bool { return w.Length() >= 2*int64(c.waitBound()) }
		if !l.narrow && l.served != 0 && slices.ContainsFunc(free[l.work], longEnough) {
			watched++
		}
	}
	var violated, excused []judge.Window
	for _, w := range c.work.all() {
		overlaps := func(x judge.Window) bool { return x.Within(w.Window).Length() > 0 }
		if w.lane.narrow && slices.ContainsFunc(violated, overlaps) {
			continue
		}
		for _, a := range c.anomalies(w, free[w.lane.work]) {
			switch {
			case c.Unexcused(a):
				violated = append(violated, w.Window)
			case w.lane.narrow && slices.ContainsFunc(excused, overlaps):
				continue
			default:
				excused = append(excused, w.Window)
			}
			c.Suspect(a)
		}
	}
	return watched
}

// anomalies judges each fault-free part of a wait.
func (c *progress) anomalies(w wait, free []judge.Window) (found []judge.Anomaly) {
	bound := max(c.waitBound(), w.least)
	var parts []judge.Window
	for _, calm := range free {
		lost := w.lostIn(calm)
		if parts = append(parts, lost...); judge.LengthOf(lost) > int64(bound) {
			found = append(found, c.anomaly(w, lost, bound))
		}
	}
	if found == nil && judge.LengthOf(parts) <= int64(bound) {
		parts = c.hiddenByFaults(w, parts, bound)
	}
	if found == nil && judge.LengthOf(parts) > int64(bound) {
		a := c.anomaly(w, parts, bound)
		why := "faults came between, and each may have made the clients begin anew"
		found = append(found, a.Plead(judge.Grounds{Excuse: judge.ExcuseLittleCalm, Place: w.lane.place, Window: w.Window, Why: why}))
	}
	return found
}

// hiddenByFaults is the time that a wait took outside the faults themselves, if half its bound was
// over in fault-free time. So the margin behind a short fault does not hide a stall that had begun
// before. Rebalances may take that long by themselves.
func (c *progress) hiddenByFaults(w wait, faultFree []judge.Window, bound time.Duration) []judge.Window {
	if w.least > 0 || judge.LengthOf(faultFree) <= int64(bound/2) {
		return nil
	}
	outside := c.Calm(judge.ForBounds).Sending(w.lane.work.requests...).Until(c.LoadEnd())
	all := []judge.Window{{From: faultFree[0].From, To: min(w.To, c.LoadEnd())}}
	return judge.Without(all, judge.Without(all, outside))
}

// lostIn is the time that a wait took of a fault-free time. Only tries that began there count: a
// request may hang in a connection that a fault has broken. Between few tries, the cluster may have
// worked unseen.
func (w *wait) lostIn(calm judge.Window) []judge.Window {
	within := w.Within(calm)
	if within.Length() == 0 {
		return nil
	}
	var tries []judge.Window
	var span judge.Window
	for _, t := range w.tries {
		if part := t.Within(within); t.From >= calm.From && part.From <= part.To {
			tries, span = append(tries, part), span.Span(part)
		}
	}
	all := []judge.Window{span}
	if len(tries) < standstillTries {
		return judge.Without(all, judge.Without(all, tries))
	}
	return all
}

// anomaly words a wait that has lost too much time. It has no During, as any short stall in that
// time would excuse all of it.
func (c *progress) anomaly(w wait, lost []judge.Window, bound time.Duration) judge.Anomaly {
	span, took := lost[0].Span(lost[len(lost)-1]), judge.LengthOf(lost)
	nodes := slices.DeleteFunc(slices.Sorted(slices.Values(w.nodes)), func(id int32) bool { return !c.Run.IsNode(id) })
	facts := w.lane.facts.Missed(bound, took)
	facts.Symptom, facts.Unfinished = w.lane.work.name, !w.ended
	sentence := fmt.Sprintf("%s: %s for %s without a fault, above %s, from %s to %s; %s", w.lane.place, w.lane.work.lack,
		time.Duration(took).Round(time.Millisecond), bound, c.Clock(span.From), c.Clock(span.To), w.answers(nodes))
	if step := c.LargestStep(span); step.By != 0 {
		sentence = strings.Replace(sentence, "without a fault", fmt.Sprintf("with no fault but a step of a clock by %s", step.By), 1)
		facts.Cause = new(step.Fault.ID)
	}
	v := judge.Evidenced(judge.Violation{Kind: judge.KindNoProgress, Nodes: nodes, Facts: facts, Sentence: sentence},
		slices.Compact([]*history.Operation{w.first, cmp.Or(w.refusal, w.first), w.last})...)
	v.Time = span.From + int64(bound)
	return judge.Anomaly{Violation: v}.Plead(c.ownTimes(w, lost, bound)...).Plead(c.unknowns(w, span)...)
}

// answers says what the clients got.
func (w *wait) answers(nodes []int32) string {
	where := "the cluster"
	if len(nodes) > 0 {
		where = judge.NodeNames(nodes)
	}
	if w.lane.work == workReads {
		return fmt.Sprintf("%s had committed records, and no fetch returned them", where)
	}
	asked := judge.Plural(w.count, "request") + " to " + where
	if w.refusal == nil {
		return asked + " took that long"
	}
	if a := w.refusal.Attempt(); a != nil {
		return fmt.Sprintf("%s waited or failed: %s, for %s", asked, w.refusal.Error, a.Request)
	}
	return asked + " waited or failed: " + w.refusal.Error
}

// ownTimes are the grounds that excuse only the time which they took. They add up, and the last
// one that is needed to keep the bound is named. Those that tolerate come first.
func (c *progress) ownTimes(w wait, lost []judge.Window, bound time.Duration) []judge.Grounds {
	span := lost[0].Span(lost[len(lost)-1])
	keepsBound := func(without ...judge.Window) bool {
		lost = judge.Without(lost, without)
		return judge.LengthOf(lost) <= int64(bound)
	}
	grounds := func(e judge.Excuse, why string) []judge.Grounds {
		return []judge.Grounds{{Excuse: e, Place: w.lane.place, Window: span, Why: why}}
	}
	quota := w.lane.work
	if quota == workTransactions { // their own waits are not recorded
		quota = workWrites
	}
	var elsewhere []judge.Window
	for _, node := range slices.Sorted(maps.Keys(c.work.throttled[quota])) {
		times := c.work.throttled[quota][node]
		if ofOneNode := w.lane.work == workWrites || w.lane.work == workReads; ofOneNode && !slices.Contains(w.nodes, node) {
			elsewhere = append(elsewhere, times...)
		} else if keepsBound(times...) {
			return grounds(judge.ExcuseQuota, "a quota held the clients back")
		}
	}
	if keepsBound(elsewhere...) {
		return grounds(judge.ExcuseUnknownCause, "another node's quota may have held the clients back")
	}
	mayBeCold := c.Traits().MayWarmUp && !w.pace.RefusedOutright(span)
	if start := c.Run.Phase("steady").Start; mayBeCold && keepsBound(judge.Window{From: start, To: start + warmUp}) {
		return grounds(judge.ExcuseWarmUp, "the server was cold")
	}
	for _, stall := range c.Stalls() {
		if w.pace.HasConstantError(span) { // the server answered, so it did not stand still
			break
		}
		g := c.StallGrounds(stall)
		backlog := min(g.Length(), judge.NanosOfSecond) // what piled up meanwhile is worked off
		if g.Within(span).Length() > 0 && c.Stalled(g.From, g.To) != nil && keepsBound(judge.Window{From: g.From, To: g.To + backlog}) {
			return []judge.Grounds{g}
		}
	}
	if g, locked := c.LockedOut(span); locked && keepsBound(g.Window) {
		return []judge.Grounds{g}
	}
	if g, starved := c.StarvedWork(span, &w.pace); starved {
		return []judge.Grounds{g}
	}
	return nil
}

const unseenCause = "Soak saw no disturbance, but cannot know what others did to this cluster"

// permanentWait is from when on a wait that never ends is a violation on any server.
const permanentWait = 45 * judge.NanosOfSecond

// neverEnds reports whether clients still failed when the load ended, long after the last fault.
func (c *progress) neverEnds(w wait, faultFree judge.Window) bool {
	toTheEnd := !w.ended && faultFree.To >= c.LoadEnd()-patience
	outlasted := faultFree.Length() >= max(permanentWait, int64(w.least))+int64(c.Traits().Bounds.Client)
	rested := !slices.ContainsFunc(c.Faults(), func(f *history.Fault) bool { return judge.Overlapping(f, faultFree) })
	return toTheEnd && outlasted && rested && c.Traits().OwnCluster && c.lostLogs(w.From) == nil
}

// unknowns are the causes of a wait that Soak cannot rule out.
func (c *progress) unknowns(w wait, span judge.Window) (pleas []judge.Grounds) {
	t := c.Traits()
	plead := func(e judge.Excuse, why string) {
		pleas = append(pleas, judge.Grounds{Excuse: e, Place: w.lane.place, Window: span, Why: why})
	}
	switch {
	case t.OtherClients && w.least > 0: // only a rebalance waits for them
		plead(judge.ExcuseOtherClients, "other clients may have held the group up")
	case !t.OtherClients && !t.OwnCluster:
		plead(judge.ExcuseUnknownCause, unseenCause)
	case !judge.OutageBounds.In(c.Run) && !c.neverEnds(w, span):
		plead(judge.ExcuseUnknownCause, "how fast this cluster must be is not known")
	}
	if w.refusal != nil {
		if why := t.SettingBehind(codeOf(w.refusal), w.after != 0); why != "" {
			plead(judge.ExcuseSetting, why)
		}
	}
	if u := c.Run.Unrecovered; u != nil && u.Because != "" && !w.ended {
		plead(judge.ExcuseUnhealed, u.Because)
	}
	return pleas
}
