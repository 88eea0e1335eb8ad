package sticky

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/lane"
)

// agreeable acknowledges every creation and deletion, and notes their kinds.
type agreeable struct {
	lane.Client
	kinds []string
}

func (*agreeable) Now() int64 { return 1 }

func (c *agreeable) Record(op *history.Operation) { c.kinds = append(c.kinds, op.Meta.Kind) }

func (*agreeable) Ask(_ int32, req kmsg.Request, _ time.Duration) (kmsg.Response, error) {
	if r, is := req.(*kmsg.DeleteTopicsRequest); is {
		return &kmsg.DeleteTopicsResponse{Topics: []kmsg.DeleteTopicsResponseTopic{{Topic: r.Topics[0].Topic}}}, nil
	}
	return &kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{{Topic: req.(*kmsg.CreateTopicsRequest).Topics[0].Topic}}}, nil
}

// Each change is repeated once, to confirm it.
func TestOnAnotherServerItLooksAtATopicBeforeItDeletesIt(t *testing.T) {
	a, c := &admin{client: client{Site: lane.Site{Nodes: []int32{1}, Foreign: true}}}, &agreeable{}
	a.change(c)
	a.change(c)
	if got := strings.Join(c.kinds, " "); got != "create create create delete delete" {
		t.Errorf("it sent %s", got)
	}
}
