package outside

import (
	"context"
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/servers"
)

// placement is a cluster with the run's topic and another one. Without brokers it does not answer.
type placement struct{ brokers, own, other []int32 }

func (p placement) Request(_ context.Context, req kmsg.Request) (kmsg.Response, error) {
	if p.brokers == nil {
		return nil, errors.New("unreachable")
	}
	resp := &kmsg.MetadataResponse{}
	for _, id := range p.brokers {
		resp.Brokers = append(resp.Brokers, kmsg.MetadataResponseBroker{NodeID: id})
	}
	for _, replicas := range [][]int32{p.own, p.other}[:2-len(req.(*kmsg.MetadataRequest).Topics)] {
		resp.Topics = append(resp.Topics, kmsg.MetadataResponseTopic{Partitions: []kmsg.MetadataResponseTopicPartition{{Replicas: replicas}}})
	}
	return resp, nil
}

type lastSeen struct {
	servers.Sink
	broker *history.BrokerSeen
}

func (l *lastSeen) Event(e history.Event) { l.broker = e.Body.(*history.BrokerSeen) }

func TestWhoIsRetiredAndWhoHasJoined(t *testing.T) {
	one, both := []int32{1}, []int32{1, 2}
	for name, c := range map[string]struct {
		placement
		retired bool
		joined  int
	}{
		"unlisted and empty":          {placement{one, one, one}, true, 0},
		"still listed":                {placement{both, one, one}, false, 0},
		"with a replica of the run":   {placement{one, both, one}, false, 0},
		"with another replica":        {placement{one, one, both}, false, 0},
		"no replicas are listed":      {placement{one, nil, nil}, false, 0},
		"3 is new, and 4 unreachable": {placement{[]int32{1, 3, 4}, both, both}, false, 1},
	} {
		last := &lastSeen{}
		m := &members{ids: both, seen: servers.NewSightedTopic("own", last)}
		m.seen.Silent(2, "refused")
		joined := m.look(t.Context(), c, func(id int32) kmsg.Requestor { return map[int32]placement{3: c.placement}[id] })
		if last.broker.Retired != c.retired || len(joined) != c.joined {
			t.Errorf("%s: %+v, joined %v", name, last.broker, joined)
		}
	}
}
