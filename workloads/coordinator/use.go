package coordinator

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/request"
	"soak/internal/kafka/survey"
	"soak/internal/node/machine"
	"soak/internal/text/hinted"
	"soak/workloads/workload"
)

// Failure says that a feature does not work, although the server advertises it.
type Failure struct{ hinted.Problem }

// mostFatal is how often a feature is tried after errors that no client would retry.
const mostFatal = 3

// Use joins and leaves a group, or starts and aborts a transaction. Unlike Await, it is for a
// cluster of Soak's own. The error is a *Refusal if the server says that it lacks or forbids the
// feature, and a *Failure if that does not work within the time.
//
// A transaction is started with the offsets of a group, as it must leave no marker in a topic of
// the run. Without withGroups, only its producer id is asked for.
func (p Probe) Use(ctx context.Context, need workload.Feature, withGroups bool, within time.Duration) error {
	wait, cancel := context.WithTimeout(ctx, machine.Stretch(within))
	defer cancel()
	var last error
	for fatal := 0; fatal < mostFatal; {
		err := p.useOnce(wait, need, withGroups)
		code, answered := errors.AsType[*kerr.Error](err)
		switch {
		case err == nil:
			return nil
		case denied(err):
			return p.forbidden(need, code)
		case code == kerr.UnsupportedVersion:
			return switchedOff(need, code)
		case answered && !mayPass(code):
			fatal++
		}
		if answered || last == nil { // an answer says more than the end of the wait
			last = err
		}
		if concurrent.Sleep(wait, retryAfter) != nil {
			break
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return &Failure{hinted.Problem{Msg: fmt.Sprintf("the server advertises %s, but they do not work: %v", need, last), Hint: coordinatorHint(need)}}
}

func (p Probe) useOnce(ctx context.Context, need workload.Feature, withGroups bool) error {
	if need == workload.ShareGroups {
		return p.tryShares(ctx)
	}
	node, err := p.find(ctx, need, p.name())
	if err != nil {
		return fmt.Errorf("FindCoordinator: %w", err)
	}
	if need == workload.Groups {
		err = p.join(ctx, node)
	} else {
		err = p.transact(ctx, node, withGroups)
	}
	// Only a coordinator that works knows its limits. The load may keep them.
	if errors.Is(err, kerr.InvalidSessionTimeout) || errors.Is(err, kerr.InvalidTransactionTimeout) {
		return nil
	}
	return err
}

// ask returns the response even with an error code.
func ask[R kmsg.Response](ctx context.Context, p Probe, node int32, req kmsg.Request) (R, error) {
	resp, err := survey.ByClient(p.Client)(ctx, node, req)
	typed, _ := resp.(R)
	if err = request.Err(resp, err); err != nil {
		return typed, fmt.Errorf("%s: %w", kmsg.NameForKey(req.Key()), err)
	}
	return typed, nil
}

func (p Probe) join(ctx context.Context, node int32) error {
	// Kafka's first rebalance waits no longer than its timeout, whatever its initial delay is.
	const session, rebalance = 10 * time.Second, 5 * time.Second
	newMember := history.Membership{Group: p.name()}
	join := request.JoinGroup(newMember, session, rebalance, request.Subscribe("range", p.name()))
	joined, err := ask[*kmsg.JoinGroupResponse](ctx, p, node, join)
	if errors.Is(err, kerr.MemberIDRequired) {
		join.MemberID = joined.MemberID
		joined, err = ask[*kmsg.JoinGroupResponse](ctx, p, node, join)
	}
	if err != nil {
		return err
	}

	member := request.ReadJoinGroup(joined, p.name())
	nothing := request.Assign(member.Member, kmsg.ConsumerMemberAssignment{})
	_, err = ask[*kmsg.SyncGroupResponse](ctx, p, node, request.SyncGroup(member, new("range"), nothing))
	_, _ = ask[*kmsg.LeaveGroupResponse](ctx, p, node, request.LeaveGroup(member)) // or its session ends
	return err
}

func (p Probe) transact(ctx context.Context, node int32, withGroups bool) error {
	given, err := ask[*kmsg.InitProducerIDResponse](ctx, p, node, request.InitProducerID(p.name(), 10*time.Second))
	if err != nil || !withGroups {
		return err
	}
	producer := request.ReadInitProducerID(given)
	add := request.AddOffsetsToTxn(p.name(), producer, p.name())
	if _, err := ask[*kmsg.AddOffsetsToTxnResponse](ctx, p, node, add); err != nil {
		return err
	}
	abort := request.EndTxn(p.name(), producer, false)
	_, err = ask[*kmsg.EndTxnResponse](ctx, p, node, olderEndTxn{abort})
	return err
}
