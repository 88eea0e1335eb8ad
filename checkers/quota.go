package checkers

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"soak/history"
)

// Throttling is Kafka's design, not a defect. It excuses the time that a broker asked a client to
// wait, and nothing else: no lost record, no error code, and no silence beyond the wait.

// codeThrottled is THROTTLING_QUOTA_EXCEEDED, the refusal of controller_mutation_rate.
const codeThrottled = 89

// errorCode matches the recorded name of a Kafka error code.
var errorCode = regexp.MustCompile(`[A-Z_]{4,} \(-?\d+\)`)

// failedByQuota reports whether a quota refused an operation, or used up most of its time-out.
func failedByQuota(op *history.Operation) bool {
	if op.Outcome == history.OK || op.Throttle <= 0 {
		return false
	}
	if op.Meta != nil {
		return op.Meta.Code == codeThrottled
	}
	took := op.Complete - op.Invoke
	timedOut := took >= nanosOfSecond && !errorCode.MatchString(op.Error)
	return timedOut && op.Throttle >= took/2
}

// waits are the times in which a quota held back the writes to one partition.
type waits []window

func (ws *waits) add(op *history.Operation) {
	if op.Throttle > 0 {
		*ws = append(*ws, window{op.Invoke, op.Invoke + op.Throttle})
	}
}

// deadline is when a bound ends whose clock stops during the waits. Overlaps count once.
func (ws waits) deadline(from int64, bound time.Duration) int64 {
	slices.SortFunc(ws, func(a, b window) int { return cmp.Compare(a.from, b.from) })
	end := from + int64(bound)
	for _, w := range ws {
		if w.from < end && w.to > from {
			end += w.to - max(w.from, from)
			from = w.to
		}
	}
	return end
}

// explain returns the grounds for a time that missed its bound only because of the waits, else nil.
func (ws waits) explain(p partition, w window, bound time.Duration) []grounds {
	if w.to > ws.deadline(w.from, bound) {
		return nil
	}
	held := time.Duration(w.to - w.from - lengthOf(without([]window{w}, ws))).Round(time.Millisecond)
	return []grounds{{excuseQuota, p.String(), w, fmt.Sprintf("a quota held writes back for %s", held)}}
}

// quotas counts throttled operations, so that the verdict can name the cause of a slow run.
type quotas struct {
	writes, fetches, topicChanges, others int64
	load                                  window // from the first write to the last
}

func (q *quotas) add(op *history.Operation) {
	if op.Produce != nil {
		q.load = window{min(cmp.Or(q.load.from, op.Invoke), op.Invoke), max(q.load.to, op.Complete)}
	}
	switch {
	case op.Throttle <= 0:
	case op.Produce != nil:
		q.writes++
	case op.Consume != nil, op.Drain != nil, op.Tagged != nil && op.Payload().PayloadKind() == history.KindTxnRead:
		q.fetches++
	case op.Meta != nil && op.Meta.Code == codeThrottled:
		q.topicChanges++
	default:
		q.others++
	}
}

// describe names the quotas by what was throttled, because answers do not name them.
func (q *quotas) describe() (names, counts []string) {
	for _, x := range []struct {
		n           int64
		what, quota string
	}{
		{q.writes, "write", "producer_byte_rate"},
		{q.fetches, "read", "consumer_byte_rate"},
		{q.topicChanges, "topic change", "controller_mutation_rate"},
		{q.others, "admin request", "request_percentage"},
	} {
		if x.n > 0 {
			names, counts = append(names, x.quota), append(counts, plural(x.n, x.what))
		}
	}
	return names, counts
}

// lighterLoad says how the user stays below the quotas.
func (s *shared) lighterLoad() string {
	q := &s.quotas
	switch seconds := time.Duration(q.load.to - q.load.from).Seconds(); {
	case !s.traits().loadByFlags:
		return "lower the scenario's rates"
	case q.writes > 0 && seconds >= 1:
		// Half of what got through: that includes the burst that a quota allows at first.
		return fmt.Sprintf("try --rate %d", max(1, int(float64(s.Operations().Records(history.OK))/seconds/2)))
	case q.writes+q.fetches == 0:
		return "leave out --metadata"
	}
	return "lower --rate"
}

// nameQuotas adds throttling to a report. Its note comes first, because terminals show only a few.
func (s *shared) nameQuotas(r *Report) {
	names, counts := s.quotas.describe()
	if len(names) == 0 {
		return
	}
	quota := strings.Join(names, " and ")
	if s.quotas.others == 0 && s.quotas.writes+s.quotas.fetches > 0 {
		quota += ", or request_percentage"
	}
	r.Notes = slices.Insert(r.Notes, 0, fmt.Sprintf("a quota throttled %s (%s): %s, or raise the quota", strings.Join(counts, " and "), quota, s.lighterLoad()))
	if r.Outcome != Violated { // there it would read as the cause
		r.Sentence += fmt.Sprintf("; throttled by a quota (%s): %s", strings.Join(names, ", "), s.lighterLoad())
	}
}
