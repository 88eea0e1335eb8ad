// Package wire gives a workload's clients connections on which each attempt of a request about
// groups or transactions is recorded. It reads the requests off the wire, so it sees the retries
// that a library hides, and it works for kafka-go as for franz-go.
//
//	site := wire.NewSite(env)
//	line := site.Line("member-1")
//	client, err := line.Client(kgo.ConsumerGroup(…))
//
// It records, and must not judge.
package wire

import (
	"net"
	"strconv"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/internal/attempt"
	"soak/workloads/workload"
)

// Site is what the lines of one workload share: the names that brokers have given to addresses.
type Site struct {
	env  *workload.Env
	logs *attempt.Site

	mu    sync.Mutex
	nodes map[string]int32
}

// NewSite connects to nothing yet.
func NewSite(env *workload.Env) *Site {
	s := &Site{env: env, nodes: map[string]int32{}, logs: attempt.NewSite(env.Record, env.Note)}
	addrs, _ := env.Access()
	for id, addr := range addrs {
		s.nodes[addr] = id
	}
	return s
}

func (s *Site) learn(m *kmsg.MetadataResponse) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, b := range m.Brokers {
		s.nodes[net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))] = b.NodeID
	}
}

// node is the broker at an address, -1 if none is known.
func (s *Site) node(addr string) int32 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if id, ok := s.nodes[addr]; ok {
		return id
	}
	return -1
}
