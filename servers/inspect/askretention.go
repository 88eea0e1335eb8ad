package inspect

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/request"
)

// The gaps of the checks of retention, and the permission that one of them needs.
const (
	offsetsGap    = "the offsets of groups"
	timestampsGap = "the timestamps of partitions"
	seeGroups     = "Describe on all groups"
)

const (
	partitionsAtOnce = 10_000 // in one ListOffsets: a response of some 300 kB
	groupsAtOnce     = 100
	// retentionWithin leaves the other checks their time, also where each group takes a request.
	retentionWithin = 20 * time.Second
)

// overtaken is a committed offset that retention has passed.
type overtaken struct {
	group            string
	at               history.TopicPartition
	committed, start int64
}

// askRetention learns where the logs start, how far the groups are, and which timestamps lie ahead.
func (l *looker) askRetention(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, retentionWithin)
	defer cancel()
	l.c.consumed, l.c.ahead = map[string]bool{}, map[history.TopicPartition]time.Time{}
	var asked sync.WaitGroup
	asked.Go(func() { l.askAhead(ctx) })
	asked.Go(func() { l.askGroups(ctx) })
	asked.Wait()
}

// listOffsets asks each leader about its partitions of some topics. It returns the partitions that
// have an offset for the timestamp.
func (l *looker) listOffsets(ctx context.Context, gap string, timestamp int64, of func(*topic) bool) map[history.TopicPartition]kmsg.ListOffsetsResponseTopicPartition {
	led := map[int32][]history.TopicPartition{}
	for i := range l.c.topics {
		if t := &l.c.topics[i]; of(t) {
			for _, p := range t.partitions {
				led[p.leader] = append(led[p.leader], t.at(p.id))
			}
		}
	}
	found := map[history.TopicPartition]kmsg.ListOffsetsResponseTopicPartition{}
	l.eachBroker(kmsg.ListOffsets, func(broker int32) {
		for some := range slices.Chunk(led[broker], partitionsAtOnce) {
			resp, err := l.ask(ctx, broker, request.ListOffsets(timestamp, some...))
			if err != nil {
				l.gapOf(gap, err, "")
				return
			}
			for _, p := range request.ReadListOffsets(resp) {
				err := kerr.ErrorForCode(p.Result.ErrorCode)
				if err == nil && p.Result.Offset >= 0 {
					l.mu.Lock()
					found[p.TopicPartition] = p.Result
					l.mu.Unlock()
				} else if err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) { // deleted meanwhile
					l.gapOf(gap, err, seeTopics)
				}
			}
		}
	})
	return found
}

// askAhead asks for the first record after a time that lies far ahead. A broker that has none knows
// that from memory, while it reads its disk for the largest timestamp.
func (l *looker) askAhead(ctx context.Context) {
	after := time.Now().Add(farAhead).UnixMilli()
	for at, found := range l.listOffsets(ctx, timestampsGap, after, func(t *topic) bool { return t.deletesBy(retentionTime) }) {
		if found.Timestamp > after { // some servers repeat the time that was asked for
			l.c.ahead[at] = time.UnixMilli(found.Timestamp)
		}
	}
}

func (l *looker) askGroups(ctx context.Context) {
	groups := map[int32][]string{}
	l.eachBroker(kmsg.ListGroups, func(broker int32) {
		resp, err := request.ListGroups().RequestWith(ctx, l.broker(broker))
		if err := request.Err(resp, err); err != nil {
			l.gapOf(offsetsGap, err, seeGroups)
			return
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, g := range resp.Groups {
			if g.GroupType != "share" { // those have no committed offsets
				groups[broker] = append(groups[broker], g.Group)
			}
		}
	})
	if len(groups) == 0 {
		return
	}
	// The starts come first, so that a group that keeps up meanwhile is not behind them.
	starts := l.listOffsets(ctx, offsetsGap, request.Earliest, func(*topic) bool { return true })
	l.eachBroker(kmsg.OffsetFetch, func(broker int32) {
		for _, g := range l.offsetsAt(ctx, broker, groups[broker]) {
			l.noteOffsets(g, starts)
		}
	})
	slices.SortFunc(l.c.overtaken, func(a, b overtaken) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.at.Topic, b.at.Topic), cmp.Compare(a.at.Partition, b.at.Partition))
	})
}

// offsetsAt asks a coordinator for all committed offsets of its groups.
func (l *looker) offsetsAt(ctx context.Context, broker int32, groups []string) (all []kmsg.OffsetFetchResponseGroup) {
	const severalSince = 8 // KIP-709
	atOnce := groupsAtOnce
	if newest, _ := l.Version(broker, kmsg.OffsetFetch); newest < severalSince {
		atOnce = 1
	}
	for len(groups) > 0 {
		some := groups[:min(atOnce, len(groups))]
		req := request.OffsetFetch(some[0], false)
		request.SetOffsetFetchGroups(req, some...)
		resp, err := l.ask(ctx, broker, clientprotocol.Limited(req))
		fetched, is := resp.(*kmsg.OffsetFetchResponse)
		if err != nil || !is {
			l.gapOf(offsetsGap, cmp.Or(err, errors.New("the response is of another kind")), seeGroups)
			return all
		}
		if len(fetched.Groups) == 0 { // the client is limited to an older version
			fetched.Groups, some = []kmsg.OffsetFetchResponseGroup{request.SoleGroup(some[0], fetched)}, some[:1]
		}
		all, groups = append(all, fetched.Groups...), groups[len(some):]
	}
	return all
}

func (l *looker) noteOffsets(g kmsg.OffsetFetchResponseGroup, starts map[history.TopicPartition]kmsg.ListOffsetsResponseTopicPartition) {
	if err := kerr.ErrorForCode(g.ErrorCode); err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		l.gapOf(offsetsGap, err, seeGroups)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range g.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 || p.Offset < 0 {
				continue
			}
			at := history.TopicPartition{Topic: t.Topic, Partition: p.Partition}
			l.c.consumed[t.Topic] = true
			if start := starts[at].Offset; p.Offset < start {
				l.c.overtaken = append(l.c.overtaken, overtaken{g.Group, at, p.Offset, start})
			}
		}
	}
}
