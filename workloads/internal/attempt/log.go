// Package attempt turns each request about groups or transactions, with its answer, into an
// operation of the history. Real clients (package wire) and simulated ones share it, so that the
// checkers get the same records from both.
//
// It has no clock and no connection. It records, and must not judge.
package attempt

import (
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Site is what the clients of one workload share. Many goroutines may use it.
type Site struct {
	record func(*history.Operation)
	note   func(format string, args ...any)
	warned sync.Once // that late requests spoke the newer protocol

	mu     sync.Mutex
	topics map[[16]byte]string
}

// NewSite takes the functions Record and Note of a workload.Env.
func NewSite(record func(*history.Operation), note func(format string, args ...any)) *Site {
	return &Site{record: record, note: note, topics: map[[16]byte]string{}}
}

func (s *Site) learn(m *kmsg.MetadataResponse) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range m.Topics {
		if t.Topic != nil && t.TopicID != [16]byte{} {
			s.topics[t.TopicID] = *t.Topic
		}
	}
}

// topic is the name of a topic, which newer versions of a request give by its id.
func (s *Site) topic(name string, id [16]byte) string {
	if name != "" {
		return name
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if name, ok := s.topics[id]; ok {
		return name
	}
	return fmt.Sprintf("%x", id)
}

// Log records the attempts of one client process: a member, a producer, a reader.
type Log struct {
	// Library and Final are set before the first request.
	Library history.Library
	Final   bool // its fetches of offsets are final

	site *Site
	name string

	mu       sync.Mutex
	txn      *Txn
	assigned assignment
}

// Log makes the log of a client. Its name is Operation.Client, and must be unique in the run.
func (s *Site) Log(name string, library history.Library) *Log {
	return &Log{Library: library, site: s, name: name}
}

func (l *Log) forgotten() bool { return l.name == history.ForgottenClient }

// Name is the client's name in the history.
func (l *Log) Name() string { return l.name }
