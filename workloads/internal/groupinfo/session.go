// Package groupinfo asks a real cluster about consumer groups: which session timeouts it takes,
// where a group stands, and where its partitions end. The real clients of the workloads groups and
// transactions call it. It must not change any group, and records nothing.
//
//	taken, err := groupinfo.NearestSession(ctx, franz, prefix+groupinfo.TrialGroup, wanted, longest)
package groupinfo

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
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

// Retry repeats a request until it returns an error code that a retry would not change.
func Retry(ctx context.Context, ask func(context.Context) (code int16, err error)) (int16, error) {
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

// NearestSession returns the wanted session timeout if the coordinator takes it. Otherwise it
// returns the next longer one in whole seconds, else the next shorter one, else 0. Its only error
// is that of ctx. It asks by JoinGroup, as reading a broker's settings needs a further permission.
func NearestSession(ctx context.Context, client kmsg.Requestor, group string, wanted, longest time.Duration) (time.Duration, error) {
	sessions := []time.Duration{wanted}
	for s := wanted.Truncate(time.Second) + time.Second; s <= longest; s += time.Second {
		sessions = append(sessions, s)
	}
	for s := (wanted - 1).Truncate(time.Second); s > 0; s -= time.Second {
		sessions = append(sessions, s)
	}
	for _, session := range sessions {
		code, err := Retry(ctx, func(ctx context.Context) (int16, error) {
			stranger := history.Membership{Group: group, Member: Stranger}
			req := request.JoinGroup(stranger, session, rebalance, request.Subscribe("range"))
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

// AllSessionsRefused says why NearestSession has returned 0.
func AllSessionsRefused(longest time.Duration) string {
	return fmt.Sprintf("the cluster refuses every session of up to %s (group.min.session.timeout.ms, group.max.session.timeout.ms)", longest)
}
