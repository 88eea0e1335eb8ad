package share

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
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

// muteNode describes no group. Its load lasts a minute.
type muteNode struct {
	node
	isUnlisted bool                                  // ApiVersions lacks DescribeConfigs
	isSlow     bool                                  // it responds to its first request only
	described  *kmsg.DescribeConfigsResponseResource // nil: the request hangs
	requests   int
	elapsed    time.Duration
}

func (n *muteNode) Sleep(d time.Duration) { n.elapsed += d }
func (n *muteNode) LoadOver() bool        { return n.elapsed > time.Minute }
func (*muteNode) Note(string, ...any)     {}

func (n *muteNode) Ask(_ int32, req kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	n.requests++
	_, isDescribe := req.(*kmsg.DescribeConfigsRequest)
	switch {
	case n.isSlow && n.requests > 1, isDescribe && n.described == nil:
		n.elapsed += timeout
		return nil, errors.New("no response")
	case isDescribe:
		return &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{*n.described}}, nil
	case n.isUnlisted:
		return new(kmsg.ApiVersionsResponse), nil
	}
	return &kmsg.ApiVersionsResponse{ApiKeys: []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.DescribeConfigs), MinVersion: 1, MaxVersion: 4}}}, nil
}

func TestTheGroupBeginsWithoutDescribeConfigs(t *testing.T) {
	type resource = kmsg.DescribeConfigsResponseResource
	old := request.Configs{{Name: resetKey, Value: new("latest")}, {Name: isolationKey, Value: new("read_uncommitted")}}
	for name, c := range map[string]struct {
		node   muteNode
		begins bool
	}{
		"not served":       {muteNode{isUnlisted: true}, true},
		"refused":          {muteNode{described: &resource{ErrorCode: kerr.InvalidRequest.Code}}, true},
		"empty":            {muteNode{described: &resource{}}, true},
		"hangs":            {muteNode{}, true},
		"a slow node":      {muteNode{isSlow: true}, false},
		"the old settings": {muteNode{described: &resource{Configs: old}}, false},
	} {
		var err error
		team := &client.Team{Site: lane.Site{Nodes: []int32{1}}}
		g := &group{config: settings{Reset: resetEarliest}, limits: []int{7}, retrying: func(error) {}}
		team.Lane("keeper", func(v *client.Client) { err = shareClient{v, g}.awaitSettings() }).Run(&c.node)
		if (err == nil) != c.begins || c.node.elapsed < undescribedWait {
			t.Errorf("%s: after %v, the error is %v", name, c.node.elapsed, err)
		}
		if c.begins && g.attempts() != 0 {
			t.Errorf("%s: the limit of deliveries is guessed", name)
		}
	}
}
