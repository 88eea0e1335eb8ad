package groupinfo

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soak/history"
	"soak/internal/kafka/request"
)

// StableHeartbeat is the version of ConsumerGroupHeartbeat from which franz-go uses KIP-848.
// Without it, the library silently makes a classic group.
const StableHeartbeat = 1

// LacksKIP848 says why the server cannot have such a group, "" if it can.
func LacksKIP848(ctx context.Context, client kmsg.Requestor, group string) (why string, err error) {
	var version int16
	_, err = Retry(ctx, func(ctx context.Context) (int16, error) {
		resp, err := request.APIVersions(0).RequestWith(ctx, client)
		if err != nil {
			return 0, err
		}
		version, _ = kversion.FromApiVersionsResponse(resp).LookupMaxKeyVersion(int16(kmsg.ConsumerGroupHeartbeat))
		return resp.ErrorCode, nil
	})
	if err != nil || version < StableHeartbeat {
		return "the server lacks this protocol, which came with Kafka 4.0", err
	}
	code, err := Retry(ctx, func(ctx context.Context) (int16, error) {
		leaving := history.Membership{Group: group, Member: Stranger, Generation: request.LeaveEpoch}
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
