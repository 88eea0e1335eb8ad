package share

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

// olderNode has the limit of deliveries only among the broker's settings.
type olderNode struct {
	node
	code  int16
	limit *string
}

func (n *olderNode) Ask(_ int32, req kmsg.Request, _ time.Duration) (kmsg.Response, error) {
	describe, is := req.(*kmsg.DescribeConfigsRequest)
	if !is {
		return &kmsg.ApiVersionsResponse{ApiKeys: []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.DescribeConfigs), MinVersion: 1, MaxVersion: 4}}}, nil
	}
	r := kmsg.DescribeConfigsResponseResource{Configs: request.Configs{{Name: resetKey, Value: new(string(resetLatest))}, {Name: isolationKey, Value: new(readCommitted)}}}
	if describe.Resources[0].ResourceType == kmsg.ConfigResourceTypeBroker {
		r.ErrorCode, r.Configs = n.code, request.Configs{{Name: "group." + limitKey, Value: n.limit}}
	}
	return &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{r}}, nil
}

func TestTheLimitOfDeliveriesIsNeverGuessed(t *testing.T) {
	for name, c := range map[string]struct {
		node    olderNode
		want    int // after another node has shown 7
		retried bool
	}{
		"shown":     {olderNode{limit: new("3")}, 3, false},
		"not shown": {olderNode{}, 0, false},
		"forbidden": {olderNode{code: kerr.ClusterAuthorizationFailed.Code}, 0, false},
		"timed out": {olderNode{code: kerr.RequestTimedOut.Code}, 7, true},
	} {
		var err error
		team, g := &client.Team{Site: lane.Site{Nodes: []int32{1}}}, &group{config: settings{Reset: resetLatest}, limits: []int{7}}
		team.Lane("keeper", func(v *client.Client) { err = shareClient{v, g}.configured(1) }).Run(&c.node)
		if g.attempts() != c.want || (err != nil) != c.retried {
			t.Errorf("%s: %d attempts, error %v", name, g.attempts(), err)
		}
	}
}
