package groups

import (
	"context"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soak/internal/kafka/request"
	"soak/workloads/internal/groupinfo"
)

const (
	// usualSession is Kafka's default for KIP-848.
	usualSession = 45 * time.Second
	retryAfter   = 200 * time.Millisecond
	// trialWithin ends franz-go's own retries, which would hide a request that hangs.
	trialWithin = 10 * time.Second
)

// trials sends the requests that precede the load, and reports their results.
type trials struct{ of *actor }

// Request implements kmsg.Requestor.
func (t trials) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, trialWithin)
	defer cancel()
	resp, err := t.of.admin.Request(ctx, req)
	failure := request.Err(resp, err)
	if err == nil && !kerr.IsRetriable(failure) { // a trial expects to be refused
		failure = nil
	}
	t.of.env.Retrying(failure)
	return resp, err
}

// limited reports whether the client's own limit of versions rules KIP-848 out.
func limited(client *kgo.Client) bool {
	limit, _ := client.OptValue(kgo.MaxVersions).(*kversion.Versions)
	if limit == nil {
		return false
	}
	version, ok := limit.LookupMaxKeyVersion(int16(kmsg.ConsumerGroupHeartbeat))
	return !ok || version < groupinfo.StableHeartbeat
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
