package search

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// journal remembers what real nodes have got lately. It explains a stop of their service.
type journal struct {
	mu        sync.Mutex
	began     time.Time // when the nodes were new
	served    map[brokerRequest]time.Time
	unusual   []*sentRequest // the oldest first
	sequences []sequence     // likewise
	symptoms  []string       // of the plays that a stop has ended
}

type brokerRequest struct {
	broker int32
	key    kmsg.Key
}

type sentRequest struct {
	key        kmsg.Key
	at         time.Time
	isAnswered bool
}

// everyday requests come all the time, so their last one says nothing of a stop's cause.
var everyday = in(
	kmsg.ApiVersions, kmsg.Metadata, kmsg.CreateTopics, kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.FindCoordinator,
	kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.OffsetCommit, kmsg.OffsetFetch,
	kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.EndTxn,
)

// reset takes nil too.
func (j *journal) reset() {
	if j == nil {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.began, j.served = time.Now(), map[brokerRequest]time.Time{}
	j.unusual, j.sequences, j.symptoms = nil, nil, nil
}

type journalledConn struct {
	Conn
	journal *journal
	broker  int32
	last    *sentRequest // nil: it is an everyday one
}

func (c *journalledConn) Send(req kmsg.Request) error {
	c.last = nil
	if key := kmsg.Key(req.Key()); !slices.Contains(everyday, key) {
		c.last = &sentRequest{key: key, at: time.Now()}
		c.journal.noteUnusual(c.last)
	}
	return c.Conn.Send(req)
}

func (c *journalledConn) Await(ctx context.Context, patience time.Duration) (kmsg.Response, error) {
	resp, err := c.Conn.Await(ctx, patience)
	if err == nil && request.Code(resp) == 0 {
		c.journal.noteServed(brokerRequest{c.broker, kmsg.Key(resp.Key())})
	}
	if c.last != nil {
		c.journal.mu.Lock()
		defer c.journal.mu.Unlock()
		c.last.isAnswered = !errors.Is(err, ErrWaiting)
	}
	return resp, err
}

func (j *journal) noteServed(r brokerRequest) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.served[r] = time.Now()
}

func (j *journal) noteUnusual(r *sentRequest) {
	const memory = 2 * time.Minute // a stop is noticed well within it
	j.mu.Lock()
	defer j.mu.Unlock()
	j.unusual = append(j.unusual, r)
	for time.Since(j.unusual[0].at) > memory {
		j.unusual = j.unusual[1:]
	}
}

// noteSequence takes the steps that a play has sent, and the differences that a stop has caused.
func (j *journal) noteSequence(steps sequence, symptoms []string) {
	const memory = 2 * mostUnderWay
	j.mu.Lock()
	defer j.mu.Unlock()
	j.sequences = append(j.sequences, steps)
	j.sequences = j.sequences[max(0, len(j.sequences)-memory):]
	for _, symptom := range symptoms {
		if !slices.Contains(j.symptoms, symptom) {
			j.symptoms = append(j.symptoms, symptom)
		}
	}
}

// The methods below are for a time in which no play runs.

// lastServed is when the first of the failing requests last succeeded, at the broker that fails it;
// a cache may serve others for longer. A look-up may fail for some topics only, so the main request
// of its probe counts then, at any broker.
func (j *journal) lastServed(failures []probeFailure) time.Time {
	if failures[0].probe.key == kmsg.Metadata { // the others follow from it
		failures = failures[:1]
	}
	earliest := time.Now()
	for _, f := range failures {
		latest := j.began
		for served, at := range j.served {
			counts := served == f.brokerRequest
			if f.key == kmsg.Metadata && f.probe.key != kmsg.Metadata {
				counts = served.key == f.probe.key
			}
			if counts && at.After(latest) {
				latest = at
			}
		}
		if latest.Before(earliest) {
			earliest = latest
		}
	}
	return earliest
}

// unusualAround lists the unusual requests near the end of service, the likeliest cause first. That
// is the first change without a response. Other changes follow, and then reads, the nearest first.
func (j *journal) unusualAround(end time.Time) (keys []kmsg.Key) {
	const before, after = 15 * time.Second, checkEvery + 2*time.Second // that end is known only roughly
	near := slices.DeleteFunc(slices.Clone(j.unusual), func(r *sentRequest) bool {
		return r.at.Before(end.Add(-before)) || r.at.After(end.Add(after)) || kindOf(r.key) == nil
	})
	if i := slices.IndexFunc(near, func(r *sentRequest) bool { return !r.isAnswered && kindOf(r.key).changes }); i >= 0 {
		keys = append(keys, near[i].key)
	}
	slices.SortStableFunc(near, func(a, b *sentRequest) int {
		changeFirst := compareBools(kindOf(b.key).changes, kindOf(a.key).changes)
		return cmp.Or(changeFirst, cmp.Compare(a.at.Sub(end).Abs(), b.at.Sub(end).Abs()))
	})
	for _, r := range near {
		if !slices.Contains(keys, r.key) {
			keys = append(keys, r.key)
		}
	}
	return keys
}
