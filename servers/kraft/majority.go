package kraft

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/request"
)

const (
	describeEvery = 500 * time.Millisecond
	// notableLoss is longer than the pause between two fetches of a healthy follower.
	notableLoss = time.Second
)

// watchMajority asks each controller for the quorum until ctx ends, and reports the times in which
// one leads without a majority. Each is asked, as a leader that is cut off has a successor.
func watchMajority(ctx context.Context, c Config) {
	var polls sync.WaitGroup
	for _, addr := range c.Controllers {
		polls.Go(func() { pollQuorum(ctx, c, addr) })
	}
	polls.Wait()
}

func pollQuorum(ctx context.Context, c Config, addr string) {
	client, err := c.newClient(ctx, addr)
	if err != nil {
		c.Logf("the quorum cannot be watched at %s: %v", addr, err)
		return
	}
	defer client.Close()
	watch := majorityWatch{report: c.MajorityLost}
	for concurrent.Sleep(ctx, describeEvery) == nil {
		asked := time.Now()
		ask, cancel := context.WithTimeout(ctx, askTime)
		resp, err := request.DescribeQuorum().RequestWith(ask, client.SeedBrokers()[0])
		cancel()
		if ctx.Err() != nil {
			return
		}
		watch.take(asked, time.Now(), leaderView(resp, err))
	}
}

// quorumView is what a leader says of its majority. Its times are Unix ms on its own clock.
type quorumView struct {
	leader, epoch int32
	now           int64
	heard         int64   // when a majority had last fetched; -1: never
	silent        []int32 // the voters that have not fetched since
}

// leaderView reads a response. It is nil unless that comes from a leader that gives the times of
// fetches. Other controllers respond with an error.
func leaderView(resp *kmsg.DescribeQuorumResponse, err error) *quorumView {
	if request.Err(resp, err) != nil || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil
	}
	type voter = kmsg.DescribeQuorumResponseTopicPartitionReplicaState
	p := resp.Topics[0].Partitions[0]
	own := slices.IndexFunc(p.CurrentVoters, func(v voter) bool { return v.ReplicaID == p.LeaderID })
	if own < 0 || p.CurrentVoters[own].LastFetchTimestamp < 0 {
		return nil
	}
	newestFirst := slices.SortedFunc(slices.Values(p.CurrentVoters), func(a, b voter) int {
		return cmp.Compare(b.LastFetchTimestamp, a.LastFetchTimestamp)
	})
	view := &quorumView{
		leader: p.LeaderID,
		epoch:  p.LeaderEpoch,
		now:    p.CurrentVoters[own].LastFetchTimestamp,
		heard:  newestFirst[len(newestFirst)/2].LastFetchTimestamp,
	}
	for _, v := range p.CurrentVoters {
		if v.ReplicaID != p.LeaderID && v.LastFetchTimestamp <= view.heard {
			view.silent = append(view.silent, v.ReplicaID)
		}
	}
	slices.Sort(view.silent)
	return view
}

// majorityWatch follows the responses of one controller.
type majorityWatch struct {
	report func(*history.MajorityLostSeen)

	last  *quorumView
	since time.Time // the first response with the same last fetch of a majority
	// latest is how long the majority was lost at the last response, and lasted at the one before.
	// Only that one counts: a leader that resumes from a pause may respond once before it looks at
	// its timers.
	latest, lasted time.Duration
}

// take notes one request's outcome. view is nil if the controller did not respond as the leader.
func (w *majorityWatch) take(asked, answered time.Time, view *quorumView) {
	bothLead := view != nil && w.last != nil
	if bothLead && view.epoch == w.last.epoch && view.heard == w.last.heard {
		// Both clocks must agree, as a fault may have stepped the leader's.
		byLeader := time.Duration(view.now-view.heard) * time.Millisecond
		w.lasted, w.latest = w.latest, min(asked.Sub(w.since), byLeader)
		w.last = view
		return
	}
	if w.lasted >= notableLoss {
		w.report(&history.MajorityLostSeen{
			Of:     w.last.leader,
			Epoch:  w.last.epoch,
			Silent: w.last.silent,
			From:   w.since.UnixNano(),
			Nanos:  int64(w.lasted),
		})
	}
	*w = majorityWatch{report: w.report, last: view, since: answered}
}
