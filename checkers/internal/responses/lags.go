package responses

import (
	"fmt"

	"soak/checkers/internal/judge"
	"soak/internal/kafka/clientharm"
)

// A node may not have known better for a while. But a lag ends, and so does the reign of a deposed
// leader. This file ends the excuse unseen-state.

// lagKey is what one node says of one thing.
type lagKey struct {
	streakKey
	partition int32
}

// unlessLasting withdraws the plea of a finding that has repeated itself, without a fault and
// without another response between, for longer than a node may lag.
func (q *inquiry) unlessLasting(f finding) finding {
	// Clients get over such a code by trying again, which helps only if the code goes away.
	mustPass := f.doubt == clientsRecover && !clientharm.Transient(q.code)
	doubtful := f.ruling == doubted && (f.doubt == unseenState || mustPass)
	if !doubtful && len(q.lags) == 0 {
		return f
	}
	key := lagKey{q.streakKey(q.it), q.it.Partition}
	if !doubtful || !q.mustCatchUp(f) {
		delete(q.lags, key)
		return f
	}
	w, known := q.lags[key]
	if !known || q.x.Sent-w.To > termGap || !q.leftAlone(q.since(w.From)) {
		w.From = q.x.Ended
	}
	w.To = q.x.Ended
	if q.lags[key] = w; w.Length() < max(longestLag, int64(q.traits.Bounds.Failover)) {
		return f
	}
	f.ruling, f.doubt = lacksReason, doubt{}
	f.why += fmt.Sprintf(", and it had responded like that for %v without a fault", rounded(w.Length()))
	return f
}

// mustCatchUp is false where a node may differ for good: as a follower, on a cluster or a topic
// that others change, or after a fault that may have destroyed what the finding rests on.
func (q *inquiry) mustCatchUp(f finding) bool {
	switch {
	case q.x.Replica || q.x.Node < 0 || !q.traits.OwnCluster:
		return false
	case q.it.Topic != "" && !q.asCreated(q.it.Topic):
		return false
	}
	return f.written == 0 || !q.struck(q.since(f.written), q.destroys)
}

func (c *checker) leftAlone(w judge.Window) bool {
	return len(c.Run.Noise) == 0 && judge.Inside(c.faultless, w) && judge.StallIn(c.stalls, w) == nil && !c.starved(w)
}
