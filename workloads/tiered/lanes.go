package tiered

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	patience  = 5 * time.Second
	fetchWait = time.Second
	// watchEvery is short against the time in which new records hide an early deletion.
	watchEvery = 2 * time.Second
	// mostSpans keeps the history of a long run small. A reader goes on behind them.
	mostSpans = 32
)

// log is a tiered partition.
type log struct {
	history.TopicPartition
	remote bool // at the last look, some of it was only in the remote store
}

// Lanes are the readers, and a watcher for each tiered topic.
func (s *settings) Lanes(site lane.Site) (lanes []lane.Lane) {
	team := &client.Team{Site: site, Patience: patience}
	var all []*log
	for _, t := range site.Topics {
		if !t.Tiered {
			continue
		}
		var logs []*log
		for n := range t.Partitions {
			logs = append(logs, &log{TopicPartition: history.TopicPartition{Topic: t.Name, Partition: n}})
		}
		all = append(all, logs...)
		lanes = append(lanes, team.Lane("tiered-watcher-"+t.Name, func(c *client.Client) { watch(c, logs) }))
	}
	for n := 1; n <= s.Readers && all != nil; n++ {
		lanes = append(lanes, team.Lane(fmt.Sprintf("tiered-reader-%d", n), func(c *client.Client) { read(c, all, s.Every) }))
	}
	return lanes
}

func watch(c *client.Client, logs []*log) {
	leaders := router.Leaders(logs[0].Topic, int32(len(logs)))
	for going := true; going; { // the last look comes after the load
		going = c.Rest(watchEvery)
		for i, l := range logs {
			op := lane.Begin(c, c.Name, -1)
			if seen := look(c, leaders[i]); seen != nil {
				op.Node, l.remote = leaders[i].Node, seen.Start < seen.Local
				c.Succeed(op, seen)
			}
		}
	}
}

// look asks a partition's leader for the range of its log. It returns nil if that fails.
func look(c *client.Client, of *router.Leader) *history.TierRangeOp {
	if !c.FindLeader(of) {
		return nil
	}
	var offsets [3]int64
	for i, timestamp := range []int64{request.Earliest, request.EarliestLocal, request.Latest} {
		var err error
		if offsets[i], err = c.ListOffset(of.Node, of.TopicPartition, timestamp); err != nil {
			of.Known = false
			return nil
		}
	}
	return &history.TierRangeOp{TopicPartition: of.TopicPartition, Start: offsets[0], Local: offsets[1], High: offsets[2]}
}

// read returns to a random offset again and again, mostly to one that is only in the remote store.
// From there it reads on for a few fetches, and so crosses the ends of segments and of that store.
func read(c *client.Client, all []*log, every time.Duration) {
	for c.Rest(every) {
		from := slices.DeleteFunc(slices.Clone(all), func(l *log) bool { return !l.remote })
		if len(from) == 0 || c.Rand.OneIn(4) {
			from = all
		}
		leader := &router.Leader{TopicPartition: gen.Pick(c.Rand, from...).TopicPartition}
		seen := look(c, leader)
		if seen == nil || seen.Start >= seen.High {
			continue
		}
		end := seen.High
		if seen.Start < seen.Local {
			end = seen.Local
		}
		anywhere := seen.Start + int64(c.Rand.Intn(int(end-seen.Start)))
		next := history.TierReadOp{
			TopicPartition: seen.TopicPartition, From: gen.Pick(c.Rand, seen.Start, end-1, anywhere, anywhere, anywhere), Local: seen.Local,
			MaxBytes: gen.Pick[int32](c.Rand, 1, 4<<10, 4<<10, 64<<10, 1<<20), Committed: c.Rand.OneIn(2),
		}
		for left := c.Rand.Between(1, 3); left > 0; left-- {
			to := fetch(c, leader.Node, next)
			if to <= next.From || to >= seen.High || left > 1 && !c.Rest(every) {
				break
			}
			next.From = to
		}
	}
}

// fetch returns the next offset to read. It records neither an error nor an empty response: a
// broker gives both while it loads the metadata of its remote segments.
func fetch(c *client.Client, node int32, r history.TierReadOp) (to int64) {
	req := protocol.ConsumeRequest(fetchWait)
	protocol.AddPartition(req, r.Topic, r.Partition, -1, r.From)
	req.Version, req.MaxBytes, req.Topics[0].Partitions[0].PartitionMaxBytes = c.Version(kmsg.Fetch, 4, 12), r.MaxBytes, r.MaxBytes
	if r.Committed {
		req.IsolationLevel = 1
	}
	op := lane.Begin(c, c.Name, node)
	resp, _ := client.Send[kmsg.FetchResponse](c, node, req, patience) // an error leaves it empty
	answer := protocol.AnswerOf(resp, r.Topic, r.Partition)
	if answer == nil {
		return r.From
	}
	got := &history.Operation{Consume: &history.ConsumeOp{Topic: r.Topic, Partition: r.Partition, From: r.From}}
	protocol.ConsumeAnswer(got, answer, c.Values.RunHash)
	r.To, r.Spans, r.Bad = got.Consume.To, got.Consume.Spans, got.Consume.Bad
	if got.Outcome != history.OK && got.Consume.High >= 0 { // bytes that are no batch
		r.Bad = append(r.Bad, history.BadRecord{Offset: r.To, Why: protocol.BadCorrupt})
	}
	if len(r.Spans) > mostSpans {
		r.To, r.Spans = r.Spans[mostSpans].Offset, slices.Clone(r.Spans[:mostSpans])
	}
	if r.To > r.From || len(r.Bad) > 0 {
		c.Succeed(op, &r)
	}
	return r.To
}
