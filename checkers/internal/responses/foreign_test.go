package responses

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/history/traffic"
)

// onServer is a story on a server that Soak has started, after it has warmed up.
func onServer(server history.Server) story {
	s := newStory()
	if s.Run.Driver, s.Run.Server = "process", &server; !server.MetadataLog {
		s.Events = nil
	}
	s.wait(60)
	s.asks(kmsg.Produce, nil, write, orders)
	return s
}

func onKafka() story { return onServer(history.Server{MetadataLog: true}) }

func (s story) mismatches(key kmsg.Key, kind traffic.MismatchKind) {
	s.asks(key, nil, traffic.Exchange{Mismatches: []traffic.Mismatch{{Kind: kind, Topic: "orders", What: "is odd"}}})
}

const oneUntold = "the evidence cannot tell for 1 more"

func TestOnlyTheReferenceBrokerShowsTheMarksOfItsRead(t *testing.T) {
	s := newStory()
	s.mismatches(kmsg.Fetch, traffic.BeyondMarks)
	s.mismatches(kmsg.Fetch, traffic.Uncommitted)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "is odd", judge.KindWrongResponse)

	for _, s := range []story{onKafka(), onServer(history.Server{}), onServer(history.Server{Gateway: true})} {
		s.mismatches(kmsg.Fetch, traffic.BeyondMarks)
		judgetest.Wants(t, s.Verdict(Responses), judge.Holds, oneUntold)
		s.mismatches(kmsg.Fetch, traffic.Uncommitted)
		judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "is odd", judge.KindWrongResponse)
	}
}
