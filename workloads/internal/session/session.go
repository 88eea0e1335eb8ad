// Package session finds a session timeout that a cluster takes for the members of classic groups.
// The workloads with real consumers call it before they start one. It asks by JoinGroup, because
// reading a broker's settings needs a further permission. It must not change any group.
//
//	taken, err := session.Nearest(ctx, client, prefix+session.TrialGroup, 6*time.Second, time.Minute)
package session

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/workload"
)

const (
	// Stranger is a member id that no group knows, so a request with it changes nothing.
	Stranger = "soak-probe"
	// TrialGroup is no group of the load. A server may keep something of a request that it refuses,
	// such as its protocol, and would then refuse the real members.
	TrialGroup = "trial"

	retryAfter = 200 * time.Millisecond
	rebalance  = 3 * time.Second // bounds the wait at a server that lets the stranger in
)

// Insist repeats a question until it returns an error code that a retry would not change.
func Insist(ctx context.Context, ask func(context.Context) (code int16, err error)) (int16, error) {
	for {
		code, err := ask(ctx)
		if err == nil && !kerr.IsRetriable(kerr.ErrorForCode(code)) {
			return code, nil
		}
		if !workload.Sleep(ctx, retryAfter) {
			return 0, ctx.Err()
		}
	}
}

// Nearest returns the wanted session if the coordinator takes it. Otherwise it returns the next
// longer one in whole seconds, else the next shorter one, else 0. Its only error is that of ctx.
func Nearest(ctx context.Context, client kmsg.Requestor, group string, wanted, longest time.Duration) (time.Duration, error) {
	sessions := []time.Duration{wanted}
	for s := wanted.Truncate(time.Second) + time.Second; s <= longest; s += time.Second {
		sessions = append(sessions, s)
	}
	for s := (wanted - 1).Truncate(time.Second); s > 0; s -= time.Second {
		sessions = append(sessions, s)
	}
	for _, session := range sessions {
		code, err := Insist(ctx, func(ctx context.Context) (int16, error) {
			req := kmsg.NewPtrJoinGroupRequest()
			req.Group, req.MemberID, req.ProtocolType = group, Stranger, "consumer"
			req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = int32(session.Milliseconds()), int32(rebalance.Milliseconds())
			req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: new(kmsg.ConsumerMemberMetadata).AppendTo(nil)}}
			resp, err := req.RequestWith(ctx, client)
			if err != nil {
				return 0, err
			}
			return resp.ErrorCode, nil
		})
		if err != nil || code != kerr.InvalidSessionTimeout.Code {
			return session, err
		}
	}
	return 0, nil
}

// AllRefused says why Nearest has returned 0.
func AllRefused(longest time.Duration) string {
	return fmt.Sprintf("the cluster refuses every session of up to %s (group.min.session.timeout.ms, group.max.session.timeout.ms)", longest)
}
