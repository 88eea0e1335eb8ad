package lineage

import (
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/results/words"
)

// What did not happen leaves no event. So a lineage ends with what had come to a halt by the time
// of the violation: replicas outside the ISR, nodes behind the metadata log, open transactions.

// progress is the last entry of the metadata log that a node has applied, and when.
type progress struct {
	index uint64
	at    int64
}

// applied takes the news that a node has applied an entry. Entries are too many to be decoded.
func (l *Lineage) applied(node int32, index uint64, at int64) {
	if at <= l.until && index > l.progress[node].index {
		l.progress[node] = progress{index, at}
	}
}

// seeksTransaction reports whether an open transaction, which the violation does not name, may be
// what holds its partition back.
func (l *Lineage) seeksTransaction() bool { return l.overdue && l.txnID == "" && len(l.partitions) > 0 }

func (l *Lineage) transaction(e *history.Event, state *history.TxnState) {
	open := state.Phase == history.PhaseOngoing || state.Phase == history.PhasePrepareCommit || state.Phase == history.PhasePrepareAbort
	if open && slices.ContainsFunc(state.Partitions, l.has) {
		l.open[state.ID] = e
	} else {
		delete(l.open, state.ID)
	}
}

// halt is how long something must have stood still to be told, in ns.
const halt = 2e9

func (l *Lineage) standing() (links []Link) {
	if l.until == unknown {
		return nil
	}
	w := useful
	if l.overdue {
		w = decisive + 2
	}
	add := func(at int64, text string) {
		links = append(links, Link{At: at, Text: text, weight: w, nth: l.noted + 1 + len(links)})
	}
	for _, id := range slices.Sorted(maps.Keys(l.open)) {
		if e := l.open[id]; l.until-e.Time >= halt {
			add(e.Time, words.Event(e)+". It stays so")
		}
	}
	var front progress
	for _, p := range l.progress {
		if p.index > front.index {
			front = p
		}
	}
	for _, node := range slices.Sorted(maps.Keys(l.progress)) {
		p := l.progress[node]
		standsStill := p.index < front.index && front.at-p.at >= halt
		if l.overdue && !l.cluster.IsDown(node) && standsStill {
			add(p.at, fmt.Sprintf("n%d applies raft entry %d%s, and none after it. The others reach entry %d", node, p.index, l.struck(node, p.at, hindering), front.index))
		}
	}
	for _, p := range l.partitions {
		at := l.places[p]
		if at == nil || at.state == nil {
			continue
		}
		for _, id := range at.state.Replicas {
			r, in := at.requests[id], slices.Contains(at.state.ISR, id)
			switch {
			case r != nil && r.Joins != in && l.until-at.askedAt[id][0] >= halt:
				add(at.askedAt[id][0], at.vainRequest(r, at.askedAt[id]))
			case !in && l.overdue && !l.cluster.IsDown(id):
				add(l.until, fmt.Sprintf("n%d is missing from the ISR of %s%s", id, p, at.lag(id)))
			}
		}
	}
	return links
}

// vainRequest tells of a leader's request that the ISR never followed.
func (at *place) vainRequest(r *history.ISRRequest, asked []int64) string {
	text := fmt.Sprintf("n%d %s. The ISR does not change. ", at.state.Leader, r.Words())
	if again := asked[1] - asked[0]; again > 0 {
		text += "It asks again for " + words.Length(again)
	} else {
		text += "It does not ask again"
	}
	if at.refusal != nil {
		text += ". The last response is " + kerr.TypedErrorForCode(at.refusal.Body.(*history.ISRRefusal).Code).Message
	}
	return text
}

// lag compares what a replica and its leader have last reported.
func (at *place) lag(id int32) string {
	own, leader := at.replicas[id], at.replicas[at.state.Leader]
	if own == nil || leader == nil {
		return ""
	}
	return fmt.Sprintf(". It last reported %s in leader epoch %d, and its leader n%d %s in epoch %d. The leader has not asked that it join",
		logWords(own), own.LeaderEpoch, at.state.Leader, logWords(leader), leader.LeaderEpoch)
}
