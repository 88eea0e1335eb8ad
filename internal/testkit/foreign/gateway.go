package foreign

import (
	"errors"
	"net"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// gatewayID is the one broker that a gateway shows. No node has it.
const gatewayID = 77

// backendTime is how long a gateway waits for a broker.
const backendTime = 1500 * time.Millisecond

// Gateway shows the brokers as one, at the address that it advertises, until l is closed. It has
// no coordinators, and so no idempotence.
func Gateway(l net.Listener, advertised string, brokers []string) {
	for {
		client, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			g := &gateway{advertised: advertised, brokers: brokers, conns: map[string]net.Conn{}}
			defer g.close()
			serve(client, func(req kmsg.Request, _ string) (kmsg.Response, error) { return g.handle(req) }, []Quirk{
				Without(kmsg.InitProducerID, kmsg.FindCoordinator),
			})
		}()
	}
}

// gateway serves one connection.
type gateway struct {
	advertised string
	brokers    []string
	conns      map[string]net.Conn
	turn       int // the broker that has last served
}

func (g *gateway) close() {
	for _, c := range g.conns {
		c.Close()
	}
}

func (g *gateway) handle(req kmsg.Request) (kmsg.Response, error) {
	switch req := req.(type) {
	case *kmsg.ProduceRequest:
		return g.produce(req)
	case *kmsg.FetchRequest:
		return g.fetch(req)
	}
	resp, err := g.first(req, func(resp kmsg.Response) bool {
		list, is := resp.(*kmsg.ListOffsetsResponse)
		return !is || len(list.Topics) == 0 || list.Topics[0].Partitions[0].ErrorCode == 0
	})
	if m, is := resp.(*kmsg.MetadataResponse); is {
		g.hide(m)
	}
	return resp, err
}

// first asks the brokers in turn until one serves a request. If none does, the last response
// counts.
func (g *gateway) first(req kmsg.Request, served func(kmsg.Response) bool) (last kmsg.Response, err error) {
	for range g.brokers {
		resp, sent, err := g.ask(g.brokers[g.turn], req)
		if err == nil && (resp == nil || served(resp)) {
			return resp, nil
		}
		g.turn = (g.turn + 1) % len(g.brokers)
		switch key := kmsg.Key(req.Key()); {
		case err == nil:
			last = resp
		case sent && (key == kmsg.Produce || key == kmsg.CreateTopics || key == kmsg.DeleteTopics):
			return nil, err // it may have taken effect
		}
	}
	if last == nil {
		return nil, errors.New("no broker responds")
	}
	return last, nil
}

func (g *gateway) ask(addr string, req kmsg.Request) (resp kmsg.Response, sent bool, err error) {
	c := g.conns[addr]
	if c == nil {
		if c, err = net.DialTimeout("tcp", addr, backendTime); err != nil {
			return nil, false, err
		}
		g.conns[addr] = c
	}
	c.SetDeadline(time.Now().Add(backendTime)) // if this fails, so does the request
	if resp, err = forward(c, req, "gateway"); err != nil {
		c.Close()
		delete(g.conns, addr)
	}
	return resp, true, err
}

func (g *gateway) produce(req *kmsg.ProduceRequest) (kmsg.Response, error) {
	all := req.ResponseKind().(*kmsg.ProduceResponse)
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			one, only := *req, t
			only.Partitions = []kmsg.ProduceRequestTopicPartition{p}
			one.Topics = []kmsg.ProduceRequestTopic{only}
			resp, err := g.first(&one, func(resp kmsg.Response) bool {
				return resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode != kerr.NotLeaderForPartition.Code
			})
			if resp == nil {
				return nil, err
			}
			all.Topics = append(all.Topics, resp.(*kmsg.ProduceResponse).Topics...)
		}
	}
	return all, nil
}

// fetch reads from leaders only, whatever replica id the request has.
func (g *gateway) fetch(req *kmsg.FetchRequest) (kmsg.Response, error) {
	all := req.ResponseKind().(*kmsg.FetchResponse)
	for _, t := range req.Topics {
		answered := kmsg.FetchResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			one, only := *req, t
			only.Partitions = []kmsg.FetchRequestTopicPartition{p}
			one.Topics, one.ReplicaID, one.MaxWaitMillis = []kmsg.FetchRequestTopic{only}, -1, min(req.MaxWaitMillis, 100)
			resp, err := g.first(&one, func(resp kmsg.Response) bool {
				topics := resp.(*kmsg.FetchResponse).Topics
				return len(topics) == 0 || topics[0].Partitions[0].ErrorCode != kerr.NotLeaderForPartition.Code
			})
			if err != nil {
				return nil, err
			}
			for _, got := range resp.(*kmsg.FetchResponse).Topics {
				answered.Partitions = append(answered.Partitions, got.Partitions...)
			}
		}
		all.Topics = append(all.Topics, answered)
	}
	return all, nil
}

func (g *gateway) hide(m *kmsg.MetadataResponse) {
	host, port, _ := net.SplitHostPort(g.advertised) // clients notice an address that is none
	number, _ := strconv.Atoi(port)
	m.Brokers, m.ControllerID = []kmsg.MetadataResponseBroker{{NodeID: gatewayID, Host: host, Port: int32(number)}}, gatewayID
	for _, t := range m.Topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			p.Replicas, p.ISR, p.OfflineReplicas = []int32{gatewayID}, []int32{gatewayID}, nil
			if p.Leader >= 0 {
				p.Leader = gatewayID
			}
		}
	}
}
