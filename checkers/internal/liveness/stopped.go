package liveness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/operror"
	"soak/internal/text/english"
)

const (
	// triggerReach is how long before the end of service a request may have caused it.
	triggerReach = 10 * judge.NanosOfSecond
	// triggersNamed keeps the sentence short.
	triggersNamed = 3
	// A request is rare if it comes at most once in this time. Any other precedes a stop by chance.
	rareEvery = 5 * triggerReach
	// allService is the symptom of a stop that leaves no function.
	allService = "all"
)

// judgeStop reports a cluster that has stopped serving. The run loop waited for it, and recorded
// what failed. The traffic shows what came before, and what was still answered.
func (c *progress) judgeStop() {
	stop := c.Run.Stopped
	if stop == nil || len(stop.Stopped) == 0 {
		return
	}
	calm := judge.Window{From: stop.From, To: stop.Confirmed}
	around := c.trafficAround(stop)
	facts := judge.Facts{}.Overdue(time.Duration(stop.Bound), calm.Length())
	facts.Stop = &judge.StopFacts{Works: worksWords(stop, around.answered), Restart: c.restartWords(stop), Threads: c.threadsOf(stop)}
	facts.Symptom = string(stop.Stopped[0])
	subject := namesOf(stop.Stopped)
	if len(stop.Working) == 0 && len(stop.Stopped) > 1 {
		facts.Symptom, subject = allService, "all service"
	}
	held := c.heldUpBy(stop.Stopped[0], calm)
	if len(held) > 0 && len(stop.Stopped) == 1 && allOf(held, held[0].lane.work) {
		subject = held[0].lane.work.name // rebalances may stop while stable groups go on
	}
	sentence := fmt.Sprintf("%s stopped at %s", subject, c.Clock(stop.Ended))
	triggers := around.triggers(stop.Ended - c.Run.Phase("steady").Start)
	var names, evidence []string
	for _, x := range triggers {
		names = append(names, triggerWords(x))
		evidence = append(evidence, string((&traffic.Record{Exchange: x}).Line()))
	}
	if len(names) > 0 {
		sentence += ", after " + strings.Join(names, ", ")
	}
	sentence += fmt.Sprintf("; clients then failed for %s without a fault", time.Duration(calm.Length()).Round(time.Second))
	v := judge.Violation{Kind: judge.KindStopped, Time: stop.Ended, Sentence: sentence, Facts: facts, Evidence: evidence}
	found := judge.Anomaly{Violation: v, During: calm}
	if !nameRefusal(&found, held) && stop.Error != "" {
		found.Sentence += ": " + stop.Error
	}
	c.Suspect(found.Plead(c.lostLogs(stop.Ended)...).Plead(c.stalledThrough(calm)...))
}

// heldUpBy are the waits of a stopped function that took half of a time or more. Work that has
// never made progress has not stopped, so it stands for the function only if there is no other.
func (c *progress) heldUpBy(f history.Function, calm judge.Window) (held []wait) {
	for _, w := range c.work.all() {
		if !w.lane.narrow && w.lane.work.function == f && 2*w.Within(calm).Length() >= calm.Length() {
			held = append(held, w)
		}
	}
	neverBegan := func(w wait) bool { return w.after == 0 }
	if stopped := slices.DeleteFunc(slices.Clone(held), neverBegan); len(stopped) > 0 {
		return stopped
	}
	return held
}

func allOf(held []wait, of *work) bool {
	return !slices.ContainsFunc(held, func(w wait) bool { return w.lane.work != of })
}

// nameRefusal adds the request that kept being refused at once, its error, and who got it. It
// returns false if there is none.
func nameRefusal(stop *judge.Anomaly, held []wait) bool {
	var symptom string
	var places []string
	for _, w := range held {
		if w.refusal == nil {
			continue
		}
		code, during := judge.ErrorCodeOf(w.refusal), w.Within(stop.During)
		if code == 0 || !w.pace.RefusedAtOnce(during) && !w.pace.KeptGetting(during, code) {
			continue
		}
		if symptom == "" {
			symptom, stop.Pace, stop.Facts.Group = symptomOf(w.refusal), &w.pace, w.lane.facts.Group
			stop.Evidence = append(stop.Evidence, judge.OperationLine(w.refusal))
		}
		if symptomOf(w.refusal) == symptom && !slices.Contains(places, w.lane.place) {
			places = append(places, w.lane.place)
		}
	}
	if symptom == "" {
		return false
	}
	// The symptom is a part of the failure's name, and other errors differ from run to run.
	if stop.Facts.Symptom != allService && stop.Pace.RefusedOutright(stop.During) {
		stop.Facts.FormerSymptom, stop.Facts.Symptom = stop.Facts.Symptom, symptom
	}
	request, code, _ := strings.Cut(symptom, " ")
	slices.Sort(places)
	stop.Sentence += fmt.Sprintf(": %s got %s at once, for %s", request, code, strings.Join(english.Abridge(places, triggersNamed), ", "))
	return true
}

// symptomOf is the request of a refused operation, and its error: "JoinGroup
// REBALANCE_IN_PROGRESS".
func symptomOf(op *history.Operation) string {
	var request string
	switch {
	case op.Attempt() != nil:
		request = string(op.Attempt().Request)
	case strings.HasSuffix(op.Error, operror.IDRefused):
		request = string(history.RequestInitProducerID)
	case op.Meta == nil:
		request = kmsg.Produce.Name()
	case op.Meta.Kind == history.MetaCreate:
		request = kmsg.CreateTopics.Name()
	case op.Meta.Kind == history.MetaDelete:
		request = kmsg.DeleteTopics.Name()
	default:
		request = kmsg.IncrementalAlterConfigs.Name()
	}
	return request + " " + clientharm.CodeName(judge.ErrorCodeOf(op))
}

func namesOf(functions []history.Function) string {
	var names []string
	for _, f := range functions {
		names = append(names, string(f))
	}
	return strings.Join(names, ", ")
}

// lostLogs pleads for an outage that began when faults left a partition without any copy. A correct
// server may then wait for its operator for ever. A later outage has another cause.
func (c *progress) lostLogs(began int64) []judge.Grounds {
	for p, x := range c.Exempt() {
		lost := judge.Window{From: x.From, To: cmp.Or(x.Until, judge.Never)}
		isNear := began-permanentWait <= lost.To && lost.From <= began+permanentWait
		if isNear && !strings.HasSuffix(p.Topic, history.SingleReplicaTopic) {
			return []judge.Grounds{{Excuse: judge.ExcuseDiskLoss, Place: "the cluster", Window: judge.Window{From: began}, Why: "faults had destroyed every copy of a partition"}}
		}
	}
	return nil
}

// stalledThrough pleads one stall that took half of a time. The run loop cannot know of a disk's
// before it has ended.
func (c *progress) stalledThrough(calm judge.Window) []judge.Grounds {
	for _, stall := range c.Stalls() {
		if g := c.StallGrounds(stall); 2*g.Within(calm).Length() >= calm.Length() {
			return []judge.Grounds{g}
		}
	}
	return nil
}

// stopTraffic is what the clients' requests show of a stop.
type stopTraffic struct {
	sent     map[traffic.Request]int               // before it, of the types that change something
	last     map[traffic.Request]*traffic.Exchange // of those, just before it
	answered map[traffic.Request]bool              // in the second half of the wait
}

func (c *progress) trafficAround(stop *history.StoppedServing) stopTraffic {
	t := stopTraffic{map[traffic.Request]int{}, map[traffic.Request]*traffic.Exchange{}, map[traffic.Request]bool{}}
	late := judge.Window{From: stop.From + stop.Bound/2, To: stop.Confirmed}
	isLate := func(at int64) bool { return late.From <= at && at <= late.To }
	var tallied int64
	_, _ = c.WalkTraffic(func(r *traffic.Record) { // the checker responses reports a damaged file
		switch x := r.Exchange; {
		case r.Tally != nil:
			tallied = r.Tally.Time
		case r.Count != nil && r.Count.Succeeded > 0 && isLate(tallied):
			t.answered[r.Count.Request] = true
		case x == nil:
		case x.OK() && isLate(x.Ended):
			t.answered[x.Request] = true
		case x.Sent <= stop.Ended && isUnusual(x):
			t.sent[x.Request]++
			if before := t.last[x.Request]; x.Sent >= stop.Ended-triggerReach && (before == nil || x.Sent > before.Sent) {
				t.last[x.Request] = x
			}
		}
	})
	return t
}

// isUnusual is true for a request that creates, changes or deletes something, and was not refused.
// The requests of producers and consumers come all the time, so they say little.
func isUnusual(x *traffic.Exchange) bool {
	name := x.Request.String()
	changes := slices.ContainsFunc([]string{"Create", "Delete", "Alter", "Elect", "Update"}, func(verb string) bool { return strings.Contains(name, verb) })
	return changes && (x.OK() || x.Ending != "")
}

// triggers are the last requests before the stop that were rare or got no response, in their order.
// The latter count first, then deletions, as they free what others may still use. The load had run
// for the given time.
func (t stopTraffic) triggers(load int64) []*traffic.Exchange {
	deletes := func(x *traffic.Exchange) bool { return x.Is(kmsg.DeleteTopics, kmsg.DeleteRecords) }
	all := slices.SortedFunc(maps.Values(t.last), func(a, b *traffic.Exchange) int {
		return cmp.Or(
			judge.Btoi(b.Ending != "")-judge.Btoi(a.Ending != ""), judge.Btoi(deletes(b))-judge.Btoi(deletes(a)),
			cmp.Compare(t.sent[a.Request], t.sent[b.Request]), cmp.Compare(a.Request, b.Request),
		)
	})
	isRoutine := func(x *traffic.Exchange) bool {
		return x.Ending == "" && int64(t.sent[x.Request]) > 1+load/rareEvery
	}
	all = slices.DeleteFunc(all, isRoutine)
	all = all[:min(len(all), triggersNamed)]
	slices.SortStableFunc(all, func(a, b *traffic.Exchange) int { return cmp.Compare(a.Sent, b.Sent) })
	return all
}

func triggerWords(x *traffic.Exchange) string {
	if x.Ending != "" {
		return x.Request.String() + " (no response)"
	}
	return x.Request.String()
}

// worksWords falls back on types of request, where no whole function works.
func worksWords(stop *history.StoppedServing, answered map[traffic.Request]bool) string {
	if len(stop.Working) > 0 {
		return namesOf(stop.Working)
	}
	var names []string
	for _, request := range slices.Sorted(maps.Keys(answered)) {
		names = append(names, request.String())
	}
	if names == nil {
		return "no request succeeds"
	}
	return "only " + strings.Join(names, ", ")
}

func (c *progress) restartOf(stop *history.StoppedServing) *history.Fault {
	if i := slices.IndexFunc(c.Faults(), func(f *history.Fault) bool { return f.ID == stop.Restart }); i >= 0 {
		return c.Faults()[i]
	}
	return nil
}

func (c *progress) restartWords(stop *history.StoppedServing) string {
	f := c.restartOf(stop)
	switch {
	case f == nil:
		return "the run ended before it"
	case !f.Proven() || f.Healed == 0:
		return "it failed: " + f.Error
	case stop.Resumed == 0:
		return "restarting all nodes does not help"
	}
	return fmt.Sprintf("restarting all nodes helps: they served again after %s", time.Duration(stop.Resumed-f.HealAsked).Round(time.Second))
}

// threadsOf says where each node's threads were blocked.
func (c *progress) threadsOf(stop *history.StoppedServing) (lines []string) {
	if f := c.restartOf(stop); f != nil {
		for _, e := range f.Evidence {
			if line, is := strings.CutPrefix(e.What, chaos.ThreadsEvidence); is {
				lines = append(lines, line)
			}
		}
	}
	slices.Sort(lines)
	return lines
}
