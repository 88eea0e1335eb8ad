package situation

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/history"
	"soak/internal/kafka/state"
	"soak/internal/text/english"
)

// electionGrace is how long a partition must stay without a leader, with a stale replica at hand,
// to show that the controller will not elect it. Kafka decides as soon as the broker is unfenced.
const electionGrace = 3 * time.Second

// survivor is the only replica of a partition that no fault keeps away, and what it did with
// writes.
type survivor struct {
	partition Partition
	node      int32
	others    []*history.Fault // that keep the other replicas away
	acked     bool
}

func (s survivor) String() string {
	if s.acked {
		return fmt.Sprintf("n%d acknowledged records of %s as its last replica", s.node, s.partition)
	}
	return fmt.Sprintf("n%d refused writes to %s as its last replica", s.node, s.partition)
}

// survivorAt finds the last replica of a partition at an instant. It counts only if clients have
// learned whether it acknowledges writes alone.
func (t *Timeline) survivorAt(p Partition, at int64) (survivor, bool) {
	s, alone := survivor{partition: p}, state.Window{To: t.Now}
	replicas := t.stateAt(p, at).replicas
	for _, id := range replicas {
		f := t.keptAway(id, at)
		if f == nil {
			s.node = id
			continue
		}
		w, _ := t.away(f)
		s.others, alone = append(s.others, f), alone.Within(w)
	}
	if len(s.others) == 0 || len(s.others) != len(replicas)-1 {
		return s, false
	}
	for _, f := range t.Faults {
		if w, ok := t.away(f); ok && w.From > at && slices.Contains(f.Nodes, s.node) {
			alone.To = min(alone.To, w.From)
		}
	}
	var refused bool
	s.acked, refused = t.answers(s, alone)
	return s, s.acked || refused && !t.writesIntercepted(alone)
}

// writesIntercepted reports whether Soak itself kept writes from being acknowledged in a window.
func (t *Timeline) writesIntercepted(w state.Window) bool {
	return slices.ContainsFunc(t.Faults, func(f *history.Fault) bool {
		hindersWrites := f.Request != "" && f.Hinders(history.PlainWrite()...)
		began := f.Asked != 0 && f.Asked < w.To
		lasted := f.Healed == 0 || f.Healed > w.From
		return hindersWrites && began && lasted
	})
}

// answers says what became of the writes that began and ended in a window.
func (t *Timeline) answers(s survivor, w state.Window) (acked, refused bool) {
	var asked, silent bool
	for op := range t.Writes(s.partition) {
		if !w.Has(op.Invoke) || !w.Has(op.Complete) {
			continue
		}
		if op.Outcome == history.OK {
			return true, false
		}
		asked = asked || op.Node == s.node // a write to a dead leader shows nothing of this replica
		silent = silent || t.Bounds.Silence > 0 && op.Complete-w.From >= int64(t.Bounds.Silence)
		refused = refused || strings.HasPrefix(op.Error, "NOT_ENOUGH_REPLICAS")
	}
	return false, refused || asked && silent
}

// inEveryTopic asks for one partition of each replicated topic under steady load, because topics
// differ in their settings: a safe one must not stand in for an unsafe one. It gives the sentence
// of the first.
func (t *Timeline) inEveryTopic(shown func(Partition) (string, bool)) (first string, ok bool) {
	for _, topic := range t.Topics {
		if topic.Idle > 0 || len(t.stateAt(Partition{topic.Name, 0}, t.Now).replicas) == 1 {
			continue
		}
		sentence, found := "", false
		for n := int32(0); n < topic.Partitions && !found; n++ {
			sentence, found = shown(Partition{topic.Name, n})
		}
		if !found {
			return "", false
		}
		if !ok {
			first, ok = sentence, true
		}
	}
	return first, ok
}

// lastReplica: f took the other replicas away.
func (t *Timeline) lastReplica(f *history.Fault) (string, bool) {
	return t.inEveryTopic(func(p Partition) (string, bool) {
		s, ok := t.survivorAt(p, f.Effective)
		return s.String(), ok && slices.Contains(s.others, f)
	})
}

// takenBy finds the last replica of a partition if f took it away.
func (t *Timeline) takenBy(f *history.Fault, p Partition) (survivor, bool) {
	if _, ok := t.away(f); !ok {
		return survivor{}, false
	}
	s, ok := t.survivorAt(p, f.Effective-1)
	return s, ok && slices.Contains(f.Nodes, s.node)
}

func (t *Timeline) lastReplicaDown(f *history.Fault) (string, bool) {
	return t.inEveryTopic(func(p Partition) (string, bool) {
		s, ok := t.takenBy(f, p)
		return s.String() + ", then went down", ok
	})
}

func (t *Timeline) staleReplicaFirst(f *history.Fault) (string, bool) {
	down, _ := t.away(f)
	return t.inEveryTopic(func(p Partition) (string, bool) {
		s, ok := t.takenBy(f, p)
		if !ok {
			return "", false
		}
		for _, other := range s.others {
			if !down.Has(other.Healed) {
				continue
			}
			if outcome, decided := t.elected(s, state.Window{From: other.Healed, To: down.To}); decided {
				return fmt.Sprintf("%s, then went down; %s came back first, and %s", s, english.Nodes(other.Nodes, ", "), outcome), true
			}
		}
		return "", false
	})
}

// elected says what the cluster has decided by the end of a window in which only stale replicas
// ran. Nothing is decided while it still takes the last replica for the leader.
func (t *Timeline) elected(s survivor, w state.Window) (outcome string, decided bool) {
	switch now := t.stateAt(s.partition, w.To); {
	case (now.leader == s.node || now.leader < 0) && s.acked && slices.Contains(t.Unclean, s.partition.Topic):
		return "", false
	case now.leader == s.node: // some servers name the former leader while none leads
		return "none was elected", t.Bounds.Silence > 0 && w.Length() >= int64(t.Bounds.Silence)
	case now.leader < 0:
		return "none was elected", w.To-max(w.From, now.since) >= int64(electionGrace)
	case t.reader.Newest == 0 && now.since < s.others[0].Effective: // no poll has had a response since
		return "", false
	default:
		return fmt.Sprintf("n%d was elected", now.leader), true
	}
}
