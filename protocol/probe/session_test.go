package probe

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
)

// onHeartbeats passes each heartbeat to handle, with the time since its member's first one.
func onHeartbeats(handle func(age time.Duration, forward func() (kmsg.Response, error)) (kmsg.Response, error)) foreign.Quirk {
	var firstSent sync.Map
	return func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		heartbeat, isHeartbeat := req.(*kmsg.HeartbeatRequest)
		if !isHeartbeat {
			return next(req)
		}
		first, _ := firstSent.LoadOrStore(heartbeat.MemberID, time.Now())
		resp, err := handle(time.Since(first.(time.Time)), func() (kmsg.Response, error) { return next(req) })
		if resp != nil {
			resp.SetVersion(req.GetVersion())
		}
		return resp, err
	}
}

func TestHeartbeatsMustKeepAMemberInItsGroup(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	const expired = shortestSession + expiryLag/2
	forgetsHeartbeats := onHeartbeats(func(age time.Duration, forward func() (kmsg.Response, error)) (kmsg.Response, error) {
		if age < expired {
			return new(kmsg.HeartbeatResponse), nil
		}
		return forward()
	})
	stalls := onHeartbeats(func(age time.Duration, forward func() (kmsg.Response, error)) (kmsg.Response, error) {
		if age > shortestSession/4 {
			<-time.After(expired)
		}
		return forward()
	})
	for name, c := range map[string]struct {
		quirk foreign.Quirk
		want  Outcome
		why   string
	}{
		"heartbeats renew nothing": {forgetsHeartbeats, Wrong, "UNKNOWN_MEMBER_ID"},
		"a heartbeat comes late":   {stalls, NotTested, "outlasted a timeout"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := start(t, 1, c.quirk)
			cluster.Waits, cluster.Only = true, "live-member"
			if got := cluster.full(t).Results[0]; got.Outcome != c.want || !strings.Contains(got.Why, c.why) {
				t.Errorf("%s: %s", got.Outcome, got.Why)
			}
		})
	}
}

func TestATransactionIsCheckedOnASecondLeader(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	forgetsAborts := fetchedPartitions(func(_ int16, p *kmsg.FetchResponseTopicPartition) {
		if p.Partition == 1 {
			p.AbortedTransactions = nil
		}
	})
	wrong := lines(start(t, 3, forgetsAborts).full(t), Wrong)
	if len(wrong) != 1 || !strings.Contains(wrong[0], twoLeaders) || !strings.Contains(wrong[0], "an aborted transaction") {
		t.Errorf("wrong results: %q", wrong)
	}
}
