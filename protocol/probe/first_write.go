package probe

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/kafka/request"
)

// Brokers learn of a new topic one after the other, and a write in between may leave its partition
// unusable. One check provokes that race. All others wait until it is over, so that such a bug has
// one name, and hides nothing.

var firstWrites = check{
	area: Write, name: "the first write to a new topic", key: kmsg.Produce,
	kafka: "no error, or one that ends once the replicas know the topic",
}

// checkFirstWrites has several clients race, as busy brokers lag further behind each other. It
// spares a running cluster, which may have little room for more partitions.
func (p *prober) checkFirstWrites() {
	hasFailedAlready := len(p.resultsOf(firstWrites)) > 0
	mayCreateMany := p.Disposable && !p.autoOnly
	if !mayCreateMany || hasFailedAlready || !p.works("acks-all") {
		return
	}
	p.once(firstWrites, func(t *trial) error {
		err := t.concurrently(t.topicNamesForClients(), (*trial).createAndWrite)
		found(err).noGoTest = true // it would seldom win the race
		return err
	})
}

func (t *trial) createAndWrite(name string) error {
	tp, err := t.createAndFind(name, nil)
	if err != nil {
		return needed("creating a topic", err)
	}
	err = t.produce(tp, t.newWrite(anonymous), allReplicas)
	if f := found(err); f.outcome == Wrong && f.lasted && t.overtake(tp) == nil {
		return untested("%s; the server may only be slow", f.why)
	}
	return err
}

// overtake shows that a topic is stuck, and not just late: a newer topic takes a write, and the
// older one then still refuses. It returns the newer topic's log, or nil if it shows no such thing.
func (p *prober) overtake(stuck *topic) *log {
	t := p.begin(check{}, anyVersion)
	newer, err := t.newTopic()
	if err != nil {
		return nil
	}
	written := &log{topic: newer}
	if written.write(t, allReplicas) != nil {
		return nil
	}
	leader, err := stuck.toLeader(t, true)
	if err != nil {
		return nil
	}
	resp, err := t.send(leader, t.produceRequest(stuck, t.newWrite(anonymous), allReplicas))
	if err != nil || request.Code(resp) == 0 {
		return nil
	}
	return written
}

// replaceStuckTopic gives a log another topic, if its own has refused each write and stays stuck.
// The results of the check that has met this become those of the first write, and the check can be
// made again.
func (p *prober) replaceStuckTopic(c check, l *log) (isReplaced bool) {
	results := p.resultsOf(c)
	refusal := slices.IndexFunc(results, func(x Result) bool { return x.isLastingRefusal })
	hasRefusedAll := refusal >= 0 && len(l.writes) == 0
	if !hasRefusedAll || p.frugal {
		return false
	}
	newer := p.overtake(l.topic)
	if newer == nil {
		return false
	}
	l.topic, l.writes = newer.topic, newer.writes
	stuck := results[refusal]
	stuck.Check, stuck.Kafka = firstWrites.name, firstWrites.kafka
	stuck.AnyVersion = true
	stuck.Facts.Title = strings.Replace(stuck.Facts.Title, c.name, firstWrites.name, 1)
	stuck.testCase = testCase{}
	p.forgetResults(c)
	p.record(stuck)
	return true
}

func (p *prober) forgetResults(c check) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.report.Results = slices.DeleteFunc(p.report.Results, func(x Result) bool { return x.Area == c.area && x.Check == c.name })
}

// awaitOtherBrokers gives each broker a moment to learn of a new topic. It blames none that does
// not, as the check that follows shows whether that does harm.
func (t *trial) awaitOtherBrokers(name string) {
	const longestWait, pause = time.Second, 10 * time.Millisecond
	countsEachRequest := t.flights.slots != nil || len(t.crashes) > 0
	if countsEachRequest {
		return
	}
	ctx, cancel := context.WithTimeout(t.ctx, longestWait)
	defer cancel()
	for _, addr := range t.flights.nodes.all() {
		for addr != t.seed && t.doesNotListYet(ctx, addr, name) {
			if concurrent.Sleep(ctx, pause) != nil {
				return
			}
		}
	}
}

// doesNotListYet is false if the broker gives no response, as no wait helps then. The request
// bypasses the trial, so that it appears in no result.
func (t *trial) doesNotListYet(ctx context.Context, addr, name string) bool {
	req := t.lookUpRequest(name)
	var err error
	if req.Version, err = t.choose(kmsg.Metadata); err != nil {
		return false
	}
	resp, _, err := t.conns.exchange(ctx, addr, req)
	if err != nil {
		return false
	}
	described := request.TopicMetadata(resp.(*kmsg.MetadataResponse), name)
	return described == nil || described.ErrorCode != 0
}
