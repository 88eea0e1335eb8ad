package inflight

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

// refuser is a node that gives one error code to every request.
type refuser struct {
	lane.Client
	code  int16
	asked int
}

func (*refuser) Now() int64          { return 1 }
func (*refuser) LoadOver() bool      { return false }
func (*refuser) Sleep(time.Duration) {}

func (r *refuser) Ask(int32, kmsg.Request, time.Duration) (kmsg.Response, error) {
	r.asked++
	return &kmsg.OffsetDeleteResponse{ErrorCode: r.code}, nil
}

func TestARequestIsRepeatedOnlyWhileTheNodeGivesUpOnIt(t *testing.T) {
	for refusal, want := range map[*kerr.Error]int{
		kerr.RequestTimedOut: mostRetries, kerr.CoordinatorNotAvailable: mostRetries, kerr.NotCoordinator: 1,
	} {
		node, w := &refuser{code: refusal.Code}, new(watch)
		c := &inflightClient{Client: &client.Client{Client: node, Team: new(client.Team), Rand: gen.NewRand(1)}}
		c.insist(w, new(kmsg.OffsetDeleteRequest))
		if node.asked != want || w.sent != 0 {
			t.Errorf("%s: sent %d times, want %d; still waiting: %v", refusal.Message, node.asked, want, w.sent != 0)
		}
	}
}
