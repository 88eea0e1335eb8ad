package app

import (
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/workloads/app/internal/traffic"
)

// parking follows the topics that get valid records only in trouble. An application that keeps a
// failed record there has not lost it, even if the user has not named the topic.
type parking struct {
	known   []string // topics that got valid records without faults, or were looked at since
	readers []*reader
}

var deadLetters = regexp.MustCompile(`(?i)(dlt|dlq|dead.?letters?)$`)

// followParking begins to read each such topic, unless the application reads it itself: a record
// that waits for a retry is still owed. Frameworks also read their dead letters, to log them.
func (r *trial) followParking() error {
	if !r.calmed {
		return nil
	}
	f := r.watch.Facts()
	for _, topic := range f.Carries[len(r.parking.known):] {
		topic = r.admin.topicName(r.ctx, topic) // some requests have only its id
		if r.readsItself(f, topic) && !deadLetters.MatchString(topic) || slices.Contains(r.c.Outputs, topic) || len(r.parking.readers) == maxTopics {
			continue
		}
		in, err := r.read([]string{topic}, r.park)
		if err != nil {
			return err
		}
		r.parking.readers = append(r.parking.readers, in)
	}
	r.parking.known = f.Carries
	return nil
}

func (r *trial) readsItself(f traffic.Facts, topic string) bool {
	return slices.ContainsFunc(f.Reads, func(p history.TopicPartition) bool { return r.admin.topicName(r.ctx, p.Topic) == topic })
}

func (r *trial) park(record *kgo.Record) {
	for _, n := range r.tokensOf(record) {
		if !r.ledger.Park(n) {
			continue
		}
		r.event(history.AppEventOp{Change: history.AppParked, Token: n, Detail: record.Topic})
		if r.counts != nil {
			r.counts.doubt(n)
		}
	}
}

func (p *parking) close() {
	for _, in := range p.readers {
		in.close()
	}
}
