package responses

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/history/traffic"
)

func TestAJoinWithNewsStartsARebalance(t *testing.T) {
	type offer = []traffic.Protocol
	old, changed, other := traffic.Protocol{Name: "range", Metadata: 1}, traffic.Protocol{Name: "range", Metadata: 2}, traffic.Protocol{Name: "sticky"}
	onKafka := func(s story) {
		s.Run.Driver, s.Run.Server, s.Events = "process", &history.Server{Software: "Kafka"}, nil
	}
	const news, leader = "has changed its subscription", "leads the stable generation 4"
	// Member m is in generation 4, and joins again.
	for name, c := range map[string]struct {
		leads, unsynced, restarts bool
		between                   func(story)
		first, then               offer
		gets                      int32
		wrong                     string
	}{
		"another subscription":     {first: offer{old}, then: offer{changed}, gets: 4, wrong: news},
		"before its sync":          {unsynced: true, first: offer{old}, then: offer{changed}, gets: 4, wrong: news},
		"another assignor":         {first: offer{old}, then: offer{old, other}, gets: 4, wrong: news},
		"an assignor less":         {first: offer{old, other}, then: offer{old}, gets: 4, wrong: news},
		"a rebalance":              {first: offer{old}, then: offer{changed}, gets: 5},
		"no news":                  {first: offer{old}, then: offer{old}, gets: 4},
		"a static member restarts": {restarts: true, first: offer{old}, then: offer{changed}, gets: 4},
		"the leader":               {leads: true, first: offer{old}, then: offer{old}, gets: 4, wrong: leader},
		"the leader repeats":       {leads: true, unsynced: true, first: offer{old}, then: offer{old}, gets: 4},

		"Kafka":                      {between: onKafka, first: offer{old}, then: offer{changed}, gets: 4, wrong: news},
		"Kafka has not stored it":    {between: onKafka, unsynced: true, first: offer{old}, then: offer{changed}, gets: 4},
		"Kafka has stored one of it": {between: onKafka, first: offer{old, other}, then: offer{old}, gets: 4},
		"Kafka in a fault":           {between: func(s story) { onKafka(s); s.fault("kill", 1) }, first: offer{old}, then: offer{changed}, gets: 4},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStory()
			s.wait(60)
			first := traffic.Exchange{Group: "g", Protocols: c.first, Joined: &traffic.Joined{Member: "m", Generation: 4}}
			if c.leads {
				first.Joined.Members = []string{"m"}
			}
			if s.asks(kmsg.JoinGroup, nil, first); !c.unsynced {
				s.asks(kmsg.SyncGroup, nil, fromM)
			}
			if c.between != nil {
				c.between(s)
			}
			again := traffic.Exchange{Group: "g", Member: "m", Protocols: c.then, Joined: &traffic.Joined{Member: "m", Generation: c.gets}}
			if c.restarts {
				again.Member, again.Instance, again.Joined.Member = "", "i", "m2"
			}
			if s.asks(kmsg.JoinGroup, nil, again); c.wrong == "" {
				judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "matched their requests")
			} else {
				judgetest.Wants(t, s.Verdict(Responses), judge.Violated, c.wrong, judge.KindWrongResponse)
			}
		})
	}
}

func TestASecondSyncReplacesOneThatWaits(t *testing.T) {
	for name, c := range map[string]struct {
		member   string
		overlaps bool
		want     judge.Outcome
	}{
		"its own":          {"m", true, judge.Holds},
		"its own, later":   {"m", false, judge.Violated},
		"another member's": {"other", true, judge.Violated},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStory()
			s.asks(kmsg.JoinGroup, nil, traffic.Exchange{Group: "g", Session: 6000, Timeout: 60_000, Joined: &traffic.Joined{Member: "m", Generation: 4, Members: []string{"m"}}})
			waiting := fromM
			waiting.Waited = second
			if s.asks(kmsg.SyncGroup, kerr.RebalanceInProgress, waiting); c.overlaps {
				s.Now -= second / 2
			}
			s.asks(kmsg.SyncGroup, nil, traffic.Exchange{Group: "g", Conn: 2, Member: c.member, Generation: 4, Waited: second})
			if got := s.Verdict(Responses); got.Outcome != c.want {
				t.Errorf("got %+v", got)
			}
		})
	}
}
