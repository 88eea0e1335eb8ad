package search

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/internal/kafka/clientharm"
)

// Servers make much on first use, such as their coordinators' topics, and may forget the request
// that waits for it. Fresh objects cannot repeat that: it takes fresh nodes.

// lookIntoColdStart reports a first request that three new clusters in a row leave without a
// response, although each responds to its retry.
func (s *searcher) lookIntoColdStart(ctx context.Context) error {
	st := s.server
	req := st.ignored
	if req == nil {
		return nil
	}
	name := kindOf(kmsg.Key(req.Key())).name()
	signature := name + ":first-unanswered"
	s.doing("confirming " + signature)
	defer s.doing("")
	st.firstPatience = meeting
	defer func() { st.firstPatience = searching.response }()
	wasStarved := s.watchStarvation()
	for range 2 {
		st.hangUp()
		st.ignored = nil
		if err := st.cluster.Renew(ctx); err != nil {
			return fmt.Errorf("starting new nodes: %w", err)
		}
		if err := st.meet(ctx); err != nil {
			return err
		}
		if st.ignored == nil || st.ignored.Key() != req.Key() {
			s.fickle[signature]++
			return nil
		}
	}
	consequence := clientharm.OfSilence(kmsg.Key(req.Key()))
	s.record(&Finding{
		Harm: Unanswered, Request: name, Versions: []int16{req.GetVersion()}, Signature: signature, Seen: 1,
		Sentence: fmt.Sprintf("the first %s to new nodes gets no response within %v, and its retry gets one", name, meeting),
		Got:      string(silent), Wanted: "a response",
		Starved: wasStarved(), Impact: consequence.Harm, Consequence: consequence.Sentence,
		Facts: failure.Facts{Request: name, Title: "The first " + name + " to new nodes gets no response"},
	})
	return nil
}

// askFirst is ask for new nodes. It notes a request that they ignore only once.
func (st *stage) askFirst(ctx context.Context, broker int32, req kmsg.Request) kmsg.Response {
	began := st.cluster.Now()
	resp := st.ask(ctx, broker, req, st.firstPatience)
	if resp != nil || st.cluster.Now().Sub(began) < st.firstPatience {
		return resp
	}
	if resp = st.ask(ctx, broker, req, searching.lag); resp != nil && st.ignored == nil {
		st.ignored = req
	}
	return resp
}
