package share

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

// busyNode shows no change before it has finished a long batch of metadata.
type busyNode struct {
	node
	busy   time.Duration
	marked bool
}

func (n *busyNode) Sleep(d time.Duration) { n.busy -= d }

func (n *busyNode) Ask(_ int32, req kmsg.Request, _ time.Duration) (kmsg.Response, error) {
	switch req.(type) {
	case *kmsg.IncrementalAlterConfigsRequest:
		n.marked = true
		return &kmsg.IncrementalAlterConfigsResponse{Resources: []kmsg.IncrementalAlterConfigsResponseResource{{}}}, nil
	case *kmsg.DescribeConfigsRequest:
		settings := request.Configs{{Name: markKey, Value: new("45000"), Source: kmsg.ConfigSourceDefaultConfig}}
		if n.marked && n.busy <= 0 {
			settings[0].Source = kmsg.ConfigSourceGroupConfig
		}
		return &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{{Configs: settings}}}, nil
	}
	return &kmsg.ApiVersionsResponse{ApiKeys: []kmsg.ApiVersionsResponseApiKey{
		{ApiKey: int16(kmsg.DescribeConfigs), MinVersion: 1, MaxVersion: 4}, {ApiKey: int16(kmsg.IncrementalAlterConfigs), MaxVersion: 1},
	}}, nil
}

func TestTheGroupBeginsOnceItsSettingsAreApplied(t *testing.T) {
	n, team := &busyNode{busy: 8 * time.Second}, &client.Team{Site: lane.Site{Nodes: []int32{1}}}
	team.Lane("keeper", func(v *client.Client) { shareClient{v, &group{}}.awaitApplied() }).Run(n)
	if n.busy > 0 || n.busy < -time.Second {
		t.Errorf("it begins %s before the node has applied them", n.busy)
	}
}
