package extremes

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/internal/kafka/extreme"
	"soak/internal/kafka/request"
)

// mayLookUp is false where records may leave the log. Kafka then searches a segment that has lost
// its newest record, and finds nothing.
func (c *loadClient) mayLookUp(l *writtenTopic) bool { return !l.mayExpire && !c.mayCompact(l) }

func (c *loadClient) mayCompact(l *writtenTopic) bool {
	changesPolicy := func(v extreme.Value) bool { return v.Matches("*cleanup.policy") }
	return !l.keepsAll || slices.ContainsFunc(c.applying(), changesPolicy)
}

// lookUpTimes asks for the times of a few records that a consumer has read. It must then read each
// of them again. What lies before them may be a marker, or aborted.
func (c *loadClient) lookUpTimes(ctx context.Context, leader int32, l *writtenTopic, read []*kgo.Record) error {
	const count = 3
	for _, at := range c.random.Perm(len(read))[:min(count, len(read))] {
		millis := read[at].Timestamp.UnixMilli()
		first := read[slices.IndexFunc(read, func(r *kgo.Record) bool { return r.Timestamp.UnixMilli() >= millis })]
		resp, err := c.send(ctx, leader, request.ListOffsets(millis, l.TopicPartition))
		found, _ := request.ReadListOffsets(resp).Sole()
		switch {
		case mayFail(err) != nil && c.isLoadingTiers():
			return errTiersNotLoaded
		case err != nil:
			return mayFail(err) // a server need not look times up
		case found.Offset < 0 || found.Offset > first.Offset:
			return wrongData.seen("times", "ListOffsets for the time of a record leads past it").in("Offset")
		case found.Timestamp >= 0 && found.Timestamp < millis:
			return wrongData.seen("times", "ListOffsets finds a record before the time that it was given").in("Timestamp")
		}
	}
	return nil
}
