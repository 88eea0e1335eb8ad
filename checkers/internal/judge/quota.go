package judge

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

// CodeThrottled is THROTTLING_QUOTA_EXCEEDED, the refusal of controller_mutation_rate.
const CodeThrottled = 89

// errorCode matches the recorded name of a Kafka error code.
var errorCode = regexp.MustCompile(`[A-Z_]{4,} \(-?\d+\)`)

// FailedByQuota reports whether a quota refused an operation, or used up most of its time-out.
func FailedByQuota(op *history.Operation) bool {
	if op.Outcome == history.OK || op.Throttle <= 0 {
		return false
	}
	if op.Meta != nil {
		return op.Meta.Code == CodeThrottled
	}
	took := op.Complete - op.Invoke
	timedOut := took >= NanosOfSecond && !errorCode.MatchString(op.Error)
	return timedOut && op.Throttle >= took/2
}

// Waits are the times in which a quota held back the writes to one partition.
type Waits []Window

func (ws *Waits) Add(op *history.Operation) {
	if op.Throttle > 0 {
		*ws = append(*ws, Window{From: op.Invoke, To: op.Invoke + op.Throttle})
	}
}

// Deadline is when a bound ends whose clock stops during the waits. Overlaps count once.
func (ws Waits) Deadline(from int64, bound time.Duration) int64 {
	slices.SortFunc(ws, func(a, b Window) int { return cmp.Compare(a.From, b.From) })
	end := from + int64(bound)
	for _, w := range ws {
		if w.From < end && w.To > from {
			end += w.To - max(w.From, from)
			from = w.To
		}
	}
	return end
}

// Explain returns the grounds for a time that missed its bound only because of the waits, else nil.
func (ws Waits) Explain(p Partition, w Window, bound time.Duration) []Grounds {
	if w.To > ws.Deadline(w.From, bound) {
		return nil
	}
	held := time.Duration(w.To - w.From - LengthOf(Without([]Window{w}, ws))).Round(time.Millisecond)
	return []Grounds{{ExcuseQuota, p.String(), w, fmt.Sprintf("a quota held writes back for %s", held)}}
}

// quotas counts throttled operations, so that the verdict can name the cause of a slow run.
type quotas struct {
	writes, fetches, topicChanges, others int64
	load                                  Window // from the first write to the last
}

func (q *quotas) add(op *history.Operation) {
	if op.Produce != nil {
		q.load = Window{From: min(cmp.Or(q.load.From, op.Invoke), op.Invoke), To: max(q.load.To, op.Complete)}
	}
	switch {
	case op.Throttle <= 0:
	case op.Produce != nil:
		q.writes++
	case op.Consume != nil, op.Drain != nil, op.Tagged != nil && op.Payload().PayloadKind() == history.KindTxnRead:
		q.fetches++
	case op.Meta != nil && op.Meta.Code == CodeThrottled:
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
			names, counts = append(names, x.quota), append(counts, Plural(x.n, x.what))
		}
	}
	return names, counts
}

// lighterLoad says how the user stays below the quotas.
func (s *Shared) lighterLoad() string {
	q := &s.quotas
	switch seconds := time.Duration(q.load.To - q.load.From).Seconds(); {
	case !s.Traits().loadByFlags:
		return "lower the scenario's rates"
	case q.writes > 0 && seconds >= 1:
		// Half of what got through: that includes the burst that a quota allows at first.
		return fmt.Sprintf("try --rate %d", max(1, int(float64(s.Operations().Records(history.OK))/seconds/2)))
	case q.writes+q.fetches == 0:
		return "leave out --metadata"
	}
	return "lower --rate"
}

// Throttling says what quotas throttled, as a note and as a part of the run's sentence. Both are ""
// if they throttled nothing.
func (s *Shared) Throttling() (note, short string) {
	names, counts := s.quotas.describe()
	if len(names) == 0 {
		return "", ""
	}
	quota := strings.Join(names, " and ")
	if s.quotas.others == 0 && s.quotas.writes+s.quotas.fetches > 0 {
		quota += ", or request_percentage"
	}
	note = fmt.Sprintf("a quota throttled %s (%s): %s, or raise the quota", strings.Join(counts, " and "), quota, s.lighterLoad())
	return note, fmt.Sprintf("throttled by a quota (%s): %s", strings.Join(names, ", "), s.lighterLoad())
}
