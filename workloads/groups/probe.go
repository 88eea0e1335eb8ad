package groups

import (
	"context"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/internal/groupinfo"
)

const (
	// usualSession is Kafka's default for KIP-848.
	usualSession = 45 * time.Second
	retryAfter   = 200 * time.Millisecond
)

// stableHeartbeat is the version of ConsumerGroupHeartbeat from which franz-go uses KIP-848.
// Without it, the library silently makes a classic group.
const stableHeartbeat = 1

// limited reports whether the client's own limit of versions rules KIP-848 out.
func limited(client *kgo.Client) bool {
	limit, _ := client.OptValue(kgo.MaxVersions).(*kversion.Versions)
	if limit == nil {
		return false
	}
	version, ok := limit.LookupMaxKeyVersion(int16(kmsg.ConsumerGroupHeartbeat))
	return !ok || version < stableHeartbeat
}

// lacksKIP848 says why the server cannot have such a group, "" if it can.
func lacksKIP848(ctx context.Context, client kmsg.Requestor, group string) (why string, err error) {
	var version int16
	_, err = groupinfo.Retry(ctx, func(ctx context.Context) (int16, error) {
		resp, err := request.APIVersions(0).RequestWith(ctx, client)
		if err != nil {
			return 0, err
		}
		version, _ = kversion.FromApiVersionsResponse(resp).LookupMaxKeyVersion(int16(kmsg.ConsumerGroupHeartbeat))
		return resp.ErrorCode, nil
	})
	if err != nil || version < stableHeartbeat {
		return "the server lacks this protocol, which came with Kafka 4.0", err
	}
	code, err := groupinfo.Retry(ctx, func(ctx context.Context) (int16, error) {
		leaving := history.Membership{Group: group, Member: groupinfo.Stranger, Generation: request.LeaveEpoch}
		req := request.ConsumerGroupHeartbeat(leaving)
		resp, err := req.RequestWith(ctx, client)
		if err != nil {
			return 0, err
		}
		return resp.ErrorCode, nil
	})
	if code == kerr.UnsupportedVersion.Code {
		return "the server has switched this protocol off, by group.version or group.coordinator.rebalance.protocols", nil
	}
	return "", err
}

// serverSession reads the session of a KIP-848 group. Without permission it is not known.
func serverSession(ctx context.Context, client kmsg.Requestor, group string) (_ time.Duration, known bool) {
	const name = "consumer.session.timeout.ms"
	resp, err := client.Request(ctx, request.DescribeConfigs(kmsg.ConfigResourceTypeGroupConfig, []string{name}, group))
	if ms, bad := strconv.ParseInt(request.ConfigsOf(resp).Value(name), 10, 32); err == nil && bad == nil && ms >= 1000 {
		return time.Duration(ms) * time.Millisecond, true
	}
	return usualSession, false
}
