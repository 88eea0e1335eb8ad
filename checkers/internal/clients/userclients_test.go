package clients

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestAUsersProducerIsHeldToItsProperties(t *testing.T) {
	lost, repeated := history.ClientSecond{Records: 9, Lost: 2}, history.ClientSecond{Records: 9, Repeated: 1}
	for name, c := range map[string]struct {
		client       history.UserClientOp
		second       history.ClientSecond
		outcome      judge.Outcome
		reason, kind string
	}{
		"a loss with acks=all":        {history.UserClientOp{Acks: "all"}, lost, judge.Violated, "lacks 2 records", judge.KindClientLost},
		"a loss with acks=1":          {history.UserClientOp{Acks: "1"}, lost, judge.Holds, "", ""},
		"a repeat with idempotence":   {history.UserClientOp{Acks: "all", Idempotent: true}, repeated, judge.Violated, "more than once", judge.KindClientTwice},
		"a repeat without":            {history.UserClientOp{Acks: "all"}, repeated, judge.Holds, "", ""},
		"a consumer that stays short": {history.UserClientOp{Unjudged: "it has not got 3"}, repeated, judge.Inconclusive, "has not got 3", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := judgetest.NewStory()
			c.client.Client, c.client.Library, c.client.Topic, c.second.Start = "payments", "java", "t", s.Tick()
			c.client.Seconds = []history.ClientSecond{{Start: s.Now, Records: 1}, c.second}
			s.Op(history.Operation{Outcome: history.OK, Tagged: history.Tag(&c.client)})
			var kinds []string
			if c.kind != "" {
				kinds = []string{c.kind}
			}
			judgetest.Wants(t, s.Verdict(RealClients), c.outcome, c.reason, kinds...)
		})
	}
}
