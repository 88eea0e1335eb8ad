package admin

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/kafka/request"
)

const (
	lateAfter       = 10 * time.Second // voters fetch from their leader several times a second
	firstFetchAfter = 2 * time.Second  // a new leader may not have heard from a voter for this long
	goneAfter       = 2 * time.Second  // the leader lists a retired broker as an observer for minutes
)

// Quorum is the state of the controllers.
type Quorum struct {
	Leader int32
	Voters []int32
	Late   []int32 // voters that have stopped fetching from the leader

	Observers []int32 // brokers, and controllers without a vote, that fetch from the leader
}

// Spare is how many more voters can fail before elections stop.
func (q *Quorum) Spare() int { return (len(q.Voters)-1)/2 - len(q.Late) }

// DescribeQuorum asks for the KRaft controllers.
func DescribeQuorum(ctx context.Context, of kmsg.Requestor) (*Quorum, error) {
	p, err := metadataPartition(ctx, of)
	if err != nil {
		return nil, err
	}
	q, unheard := quorumOf(p)
	if !unheard {
		return q, nil
	}
	_ = concurrent.Sleep(ctx, firstFetchAfter) // if ctx has ended, the request fails
	if p, err = metadataPartition(ctx, of); err != nil {
		return nil, err
	}
	q, _ = quorumOf(p)
	return q, nil
}

var errNoVoters = errors.New("the answer names no controllers")

func metadataPartition(ctx context.Context, of kmsg.Requestor) (*kmsg.DescribeQuorumResponseTopicPartition, error) {
	resp, err := request.DescribeQuorum().RequestWith(ctx, of)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, errNoVoters
	}
	p := &resp.Topics[0].Partitions[0]
	if p.ErrorCode == 0 && len(p.CurrentVoters) == 0 {
		return nil, errNoVoters
	}
	return p, kerr.ErrorForCode(p.ErrorCode)
}

// quorumOf also reports whether there is a voter that this leader has never heard from.
func quorumOf(p *kmsg.DescribeQuorumResponseTopicPartition) (q *Quorum, unheard bool) {
	q = &Quorum{Leader: p.LeaderID}
	newest := int64(-1) // the leader's own clock
	for _, v := range p.CurrentVoters {
		q.Voters, newest = append(q.Voters, v.ReplicaID), max(newest, v.LastFetchTimestamp)
	}
	for _, v := range p.CurrentVoters {
		if newest >= 0 && v.ReplicaID != p.LeaderID && newest-v.LastFetchTimestamp > lateAfter.Milliseconds() {
			q.Late, unheard = append(q.Late, v.ReplicaID), unheard || v.LastFetchTimestamp < 0
		}
	}
	for _, o := range p.Observers {
		if newest < 0 || newest-o.LastFetchTimestamp <= goneAfter.Milliseconds() {
			q.Observers = append(q.Observers, o.ReplicaID)
		}
	}
	slices.Sort(q.Voters)
	slices.Sort(q.Late)
	return q, unheard
}
