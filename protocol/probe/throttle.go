package probe

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/kafka/request"
)

// throttled is a passing finding if a quota has kept a request from being served. It has then
// waited as the response asks. After other responses, Kafka itself delays the next request.
func (t *trial) throttled(resp kmsg.Response) error {
	var millis int32
	if r, can := resp.(kmsg.ThrottleResponse); can {
		millis, _ = r.Throttle()
	}
	fetch, is := resp.(*kmsg.FetchResponse)
	empty, exceeded := is && fetch.ErrorCode == 0 && len(fetch.Topics) == 0, request.Code(resp) == kerr.ThrottlingQuotaExceeded.Code
	if millis <= 0 && !exceeded {
		if empty && fetch.Version == 0 { // which has no field for the wait
			return passing(otherPartition).about("Partitions")
		}
		return nil
	}
	if quota := "a quota throttles the probe: " + t.survey.QuotaWords(); t.patience.throttle(quota) {
		t.sayOnce(quota)
		t.note("%s", quota)
	}
	if !empty && !exceeded {
		return nil
	}
	if err := concurrent.Sleep(t.ctx, min(time.Duration(millis)*time.Millisecond, t.Timeout)); err != nil {
		return err
	}
	return passing("it asks the client to wait").about("ThrottleMillis")
}
