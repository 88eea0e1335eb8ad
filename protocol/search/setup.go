package search

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// A server may need seconds until a new topic serves. Whether a test's next step meets that time is
// chance, and a fixed test must repeat. So the tests of a wave create their topics, and wait for
// all of them. The probe checks the first write to a new topic.

const (
	setupPatience = 10 * time.Second
	// After so many waits in vain, the server is taken to have topics that never serve.
	mostVainSetups = 2
)

// setupSteps counts the first steps, which create the test's topics.
func (c *testCase) setupSteps() int {
	count := slices.IndexFunc(c.steps, func(s *step) bool { return s.kind == nil || !s.is(kmsg.CreateTopics) })
	return max(count, 0)
}

func (c *testCase) testsCreation() bool { return c.area() == "topics" || c.area() == "configs" }

// setUp takes the plays through their setupSteps. If a topic does not serve in time, the next steps
// say what is wrong.
func (st *stage) setUp(ctx context.Context, plays []*play) {
	plays = slices.DeleteFunc(slices.Clone(plays), func(p *play) bool { return p.setupSteps == 0 })
	st.each(plays, func(_ int, p *play) { p.advance(ctx) })
	var topics []string
	for _, p := range plays {
		for name, t := range p.world.topics {
			if t.exists && !p.ended {
				topics = append(topics, p.world.fullName(name))
			}
		}
	}
	c := st.cluster
	for end := c.Now().Add(setupPatience); len(topics) > 0 && st.vainSetups < mostVainSetups; c.Sleep(ctx, readinessPause) {
		if ctx.Err() != nil || c.Crashed() != nil {
			return
		}
		if topics = st.withoutServing(ctx, topics); len(topics) > 0 && c.Now().After(end) {
			st.vainSetups++
			return
		}
	}
}

// withoutServing leaves out the topics whose leaders all give an offset.
func (st *stage) withoutServing(ctx context.Context, topics []string) (unready []string) {
	listed, _ := st.ask(ctx, st.cluster.Brokers()[0], request.Metadata(topics...), searching.lag).(*kmsg.MetadataResponse)
	if listed == nil {
		return topics
	}
	for _, t := range listed.Topics {
		name := request.Text(t.Topic)
		isLate := func(p kmsg.MetadataResponseTopicPartition) bool {
			if !slices.Contains(st.cluster.Brokers(), p.Leader) {
				return true
			}
			req := request.ListOffsets(request.Latest, history.TopicPartition{Topic: name, Partition: p.Partition})
			resp := st.ask(ctx, p.Leader, req, searching.lag)
			return resp != nil && request.Code(resp) != 0
		}
		if t.ErrorCode != 0 || slices.ContainsFunc(t.Partitions, isLate) {
			unready = append(unready, name)
		}
	}
	return unready
}
