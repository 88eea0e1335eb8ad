package families

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// failedHeartbeats are the breaches of a server that fails such heartbeats of KIP-848.
func failedHeartbeats(t *testing.T, fails func(*kmsg.ConsumerGroupHeartbeatRequest) bool) []Breach {
	server := &forgetful{change: func(_ int32, req kmsg.Request, resp kmsg.Response) (kmsg.Response, error) {
		if heartbeat, is := req.(*kmsg.ConsumerGroupHeartbeatRequest); is && fails(heartbeat) {
			resp.(*kmsg.ConsumerGroupHeartbeatResponse).ErrorCode = kerr.UnknownServerError.Code
		}
		return resp, nil
	}}
	s := open(t, "stray-members", server, 1)
	for range 10_000 {
		s.step(t.Context(), s.Brokers(), false)
	}
	return s.Breaches()
}

func TestAValueThatClientsSendIsNotOdd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The odd group keeps each failure from going with its repeat.
		var all string
		for _, b := range failedHeartbeats(t, func(r *kmsg.ConsumerGroupHeartbeatRequest) bool { return !strings.HasPrefix(r.Group, topic) }) {
			all += b.Facts.Odd + "\n"
		}
		for oddity, isOdd := range map[string]bool{
			"odd Topics ([])": false, "odd InstanceID (null)": false, "odd RackID (null)": false, "odd ServerAssignor (null)": false,
			"odd SubscribedTopicNames ([])": true, `odd RackID ("`: true, "odd MemberEpoch (2147483647)": true,
		} {
			if strings.Contains(all, oddity) != isOdd {
				t.Errorf("%q is among the oddities: %v", oddity, !isOdd)
			}
		}
	})
}

func TestAFailureNeedsOddFieldsOnlyIfItGoesAwayWithoutThem(t *testing.T) {
	// namesOtherField is true for a failure that is blamed only on fields that it does not need.
	namesOtherField := func(b Breach) bool {
		return b.Subject != "ConsumerGroupHeartbeat" && !strings.Contains(b.Facts.Odd, "odd InstanceID")
	}
	synctest.Test(t, func(t *testing.T) {
		isStatic := func(r *kmsg.ConsumerGroupHeartbeatRequest) bool { return r.InstanceID != nil && *r.InstanceID == "i1" }
		breaches := failedHeartbeats(t, isStatic)
		if at := slices.IndexFunc(breaches, namesOtherField); at >= 0 || len(breaches) == 0 {
			t.Errorf("of %d breaches, this one is odd: %+v", len(breaches), breaches[max(at, 0):][:1])
		}
	})
	synctest.Test(t, func(t *testing.T) {
		hasBlankID := func(r *kmsg.ConsumerGroupHeartbeatRequest) bool { return r.InstanceID != nil && *r.InstanceID == " " }
		breaches := failedHeartbeats(t, hasBlankID)
		isOrdinary := func(b Breach) bool { return b.Facts.Odd == "" }
		if len(breaches) == 0 || slices.ContainsFunc(breaches, isOrdinary) {
			t.Errorf("a blank instance id gives %+v", breaches)
		}
	})
}
