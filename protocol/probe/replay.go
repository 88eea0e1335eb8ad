package probe

import (
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/kafka/request"
	"soak/protocol/internal/gotest"
)

// dropPassingTests replays the Go test of each wrong result, and keeps only those that fail. A test
// has fewer requests than the probe has sent, so it may miss the cause. Like go test, it
// runs one at a time.
func (p *prober) dropPassingTests() {
	for i, x := range p.report.Results {
		if x.Outcome != Wrong || x.testCase.last == nil || p.Only != "" && x.Name != p.Only {
			continue
		}
		p.sayOnce("trying the Go tests")
		test, _ := x.testCase.test()
		if !p.fails(test) && p.ctx.Err() == nil {
			p.report.Results[i].testCase = testCase{}
		}
	}
}

func (p *prober) fails(test gotest.Test) bool {
	last := kmsg.Key(test.Steps[len(test.Steps)-1].Request.Key())
	wholeResponse := test.Expect.That == gotest.Field && test.Expect.Path == nil
	switch {
	case wholeResponse && (last == kmsg.Metadata || last == kmsg.FindCoordinator):
		return false // it compares addresses, which the server's next start changes
	case test.Expect.That == gotest.HeldBack:
		return true // the repetition of the check has sent just these requests
	}
	r := &replayer{prober: p, names: map[string]string{}, topics: map[string]*topic{}, groups: map[string]*member{}}
	sleep := func(d time.Duration) { _ = concurrent.Sleep(p.ctx, d) } // the next request looks at ctx
	return gotest.Fails(test, gotest.Server{Rename: r.rename, TopicID: r.topicID, Sleep: sleep, Send: r.send})
}

// replaying is no check: it reports nothing.
const replaying = "a Go test"

// replayer sends the steps of one test, with topics, groups and transactional ids of its own.
type replayer struct {
	*prober
	names  map[string]string // the new ones, by the old
	topics map[string]*topic
	groups map[string]*member
}

// rename also has the new thing removed at the end.
func (r *replayer) rename(old string) string {
	if name, known := r.names[old]; known {
		return name
	}
	switch kind := strings.TrimPrefix(old, r.Prefix); {
	case strings.HasPrefix(kind, "group-"):
		m := r.newGroup(nil)
		r.made.groups.add(m)
		r.names[old], r.groups[m.name] = m.name, m
	case kind == recordsID || kind == offsetsID:
		r.names[old] = r.newName(kind)
		r.made.open.add(r.names[old])
	default:
		r.names[old] = r.newTopicName()
	}
	return r.names[old]
}

// topic has no leader if it cannot be found.
func (r *replayer) topic(name string) *topic {
	if r.topics[name] == nil {
		r.topics[name], _ = r.begin(check{}, anyVersion).await(name) // the step then gets no response
	}
	return r.topics[name]
}

func (r *replayer) topicID(name string) [16]byte { return r.topic(name).id }

func (r *replayer) send(s *gotest.Step, req kmsg.Request, codes []int16) (resp kmsg.Response) {
	var final []*kerr.Error
	for _, code := range codes {
		if code != 0 {
			final = append(final, kerr.TypedErrorForCode(code))
		}
	}
	t := r.begin(check{name: replaying, key: kmsg.Key(req.Key()), aside: true}, req.GetVersion())
	_ = t.run(func(t *trial) (err error) { // a failure leaves no response
		resp, err = ask[kmsg.Response](t, r.route(s, req), req, final...)
		return err
	})
	if joined, is := resp.(*kmsg.JoinGroupResponse); is && request.Code(resp) == 0 {
		r.groups[req.(*kmsg.JoinGroupRequest).Group].id = joined.MemberID
	}
	return resp
}

func (r *replayer) route(s *gotest.Step, req kmsg.Request) route {
	switch s.To {
	case gotest.Controller:
		return toController
	case gotest.GivenBroker:
		ids := r.brokerIDs()
		return to(r.address(ids[s.Broker%len(ids)]))
	case gotest.Leader:
		return r.topic(gotest.FirstName(req, "Topic")).toLeader
	case gotest.GroupCoordinator:
		return coordinated{gotest.FirstName(req, "Group", "Groups"), request.OfGroup}.route
	case gotest.TransactionCoordinator:
		return coordinated{gotest.FirstName(req, "TransactionalID"), request.OfTransaction}.route
	}
	return to(r.seed)
}
