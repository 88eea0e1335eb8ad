package sim

import (
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/chaos/sim/internal/simclient"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/exchange"
	"soak/internal/kafka/request"
	"soak/internal/node/plainlog"
	"soak/servers"
)

// BlackBox has a simulation record only what a run on a profile can: the clients' traffic, the
// faults, the responses to Metadata, and the log lines that the profile has patterns for.
type BlackBox struct {
	Server   *history.Server
	Patterns []servers.LogPattern
	Logs     func(node int32) io.Writer // may be nil
}

// outsideView is the state of such a simulation. A nil one records no traffic.
type outsideView struct {
	s          *sim
	collectors []*servers.Collector // by node id
	line       []byte
	topics     []*servers.SightedTopic
	polls      []poll // by node id

	exchanges *exchange.Log
	conns     map[simclient.Conn]*exchange.Conn // for look-ups only
}

// poll is the Metadata request that a node was last sent.
type poll struct {
	conn clientConn
	open bool
}

// firstPollConn is above the ids of the clients' connections.
const firstPollConn = simclient.Conn(1) << 62

// lookFromOutside takes the recording of traffic from the nodes, and begins the polls.
func (s *sim) lookFromOutside() {
	v := &outsideView{s: s, polls: make([]poll, len(s.nodes)), exchanges: s.exchanges, conns: map[simclient.Conn]*exchange.Conn{}}
	s.outside, s.exchanges = v, nil
	for _, t := range s.o.Scenario.Topics {
		v.topics = append(v.topics, servers.NewSightedTopic(t.Name, v))
	}
	v.collectors = make([]*servers.Collector, len(s.nodes))
	for _, n := range s.nodes[1:] {
		v.collectors[n.id] = servers.NewCollector(n.id, s.o.BlackBox.Patterns, v)
		s.at(s.now+2*int64(s.mix.StartTime), func() { v.poll(n) })
	}
}

// asInProfile sets what the command of the profile black-box sets.
func asInProfile(c *core.Config) {
	c.ElectionInterval, c.RetentionCheck, c.SnapshotEntries = 500*time.Millisecond, 500*time.Millisecond, 100
	c.InitialLeader, c.CacheBytes = core.InitialLeaderBalanced, bytesInProfile
}

// bytesInProfile is that command's size of a replica's cache, and of a segment of the raft log.
const bytesInProfile = 4096

// log passes an audit event through its line of text.
func (v *outsideView) log(e *history.Event) {
	v.line = plainlog.Append(v.line[:0], e)
	_, _ = v.collectors[e.Node].Write(v.line) // it never fails
	if logs := v.s.o.BlackBox.Logs; logs != nil {
		_, _ = logs(e.Node).Write(v.line) // the owner of the log learns of an error when it flushes
	}
}

// Event implements servers.Sink.
func (v *outsideView) Event(e history.Event) {
	if e.Time = v.s.now; e.Node == 0 {
		v.s.observation(e.Body)
		return
	}
	v.s.event(&e)
}

// Stats implements servers.Sink. Nobody measures simulated nodes.
func (*outsideView) Stats(history.NodeMetric) {}

func (v *outsideView) poll(n *node) {
	s := v.s
	conn := clientConn{id: firstPollConn + simclient.Conn(s.order), node: n, life: n.life}
	v.polls[n.id] = poll{conn: conn, open: true}
	var topics []string
	for _, t := range s.o.Scenario.Topics {
		topics = append(topics, t.Name)
	}
	req := request.InVersion(12, request.Metadata(topics...))
	wait := servers.PollTimeout
	if l := s.link(0, n.id); n.core == nil {
		wait = 0 // the connection is refused
	} else if !s.taken(l) {
		s.carry(l, conn, &core.ClientRequest{Conn: core.ConnID(conn.id), Req: req})
	}
	s.at(s.now+int64(wait), func() { v.polled(conn.id, nil) })
}

// polled ends a poll, unless it has ended. resp is nil if none came.
func (v *outsideView) polled(conn simclient.Conn, resp *kmsg.MetadataResponse) {
	for id := range v.polls {
		p := &v.polls[id]
		if !p.open || p.conn.id != conn {
			continue
		}
		p.open = false
		for _, t := range v.topics {
			if resp == nil {
				t.Silent(int32(id), "no answer")
			} else {
				t.Answer(int32(id), resp)
			}
		}
		v.s.closed(p.conn, 1)
		v.s.at(v.s.now+int64(servers.PollEvery), func() { v.poll(p.conn.node) })
	}
}

func (v *outsideView) request(c clientConn, req *core.ClientRequest) {
	if v == nil || v.exchanges == nil {
		return
	}
	if v.conns[c.id] == nil {
		v.conns[c.id] = v.exchanges.Open(c.node.id)
	}
	v.conns[c.id].Request(v.s.now, req.Corr, "", req.Req)
}

// lost takes a request or a response that never arrives.
func (v *outsideView) lost(conn core.ConnID, correlation int32) {
	if v != nil && v.conns[simclient.Conn(conn)] != nil {
		v.conns[simclient.Conn(conn)].Lost(correlation)
	}
}

// response takes what reaches the clients' side, and reports whether it was for a poll.
func (v *outsideView) response(a *arrival) (polled bool) {
	if v == nil {
		return false
	}
	if a.conn >= firstPollConn {
		v.polled(a.conn, a.resp.(*kmsg.MetadataResponse))
		return true
	}
	if c := v.conns[a.conn]; c != nil {
		c.Response(v.s.now, a.corr, a.resp)
	}
	return false
}

func (v *outsideView) end(conn simclient.Conn, how traffic.Ending) {
	if v != nil && v.conns[conn] != nil {
		v.conns[conn].End(v.s.now, how)
		delete(v.conns, conn)
	}
}
