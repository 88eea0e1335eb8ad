package responses

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history/traffic"
)

func TestARequestThatWasOvertakenMustGetItsResponse(t *testing.T) {
	type exchanges struct{ later, waiting *traffic.Exchange }
	joins := func(member string, rebalanceMillis int32) func(story, exchanges) {
		return func(_ story, x exchanges) {
			x.later.Request, x.waiting.Request = traffic.Request(kmsg.JoinGroup), traffic.Request(kmsg.JoinGroup)
			x.later.Group, x.later.Member = "other", "m"
			x.waiting.Group, x.waiting.Member, x.waiting.Timeout = "g", member, rebalanceMillis
		}
	}
	delayed := func(millis string) func(story, exchanges) {
		return func(s story, x exchanges) {
			joins("", 6000)(s, x)
			s.Run.Server.Settings = map[string]string{"group.initial.rebalance.delay.ms": millis}
		}
	}
	for name, c := range map[string]struct {
		change   func(story, exchanges)
		violated bool
	}{
		"its node is cut off":         {func(story, exchanges) {}, true},
		"another node is paused":      {func(s story, _ exchanges) { s.Faults[0].Kind, s.Faults[0].Nodes = chaos.Pause, []int32{2} }, true},
		"its node is paused":          {func(s story, _ exchanges) { s.Faults[0].Kind = chaos.Pause }, false},
		"clients are cut off":         {func(s story, _ exchanges) { s.Faults[0].Clients = true }, false},
		"the server is not exact":     {func(s story, _ exchanges) { s.Run.Server.Exact = false }, false},
		"another node has served":     {func(_ story, x exchanges) { x.later.Node = 2 }, false},
		"another type was served":     {func(_ story, x exchanges) { x.later.Request = traffic.Request(kmsg.ListGroups) }, false},
		"the other one was earlier":   {func(_ story, x exchanges) { x.later.Sent = x.waiting.Sent }, false},
		"it has only just served":     {func(_ story, x exchanges) { x.later.Ended = x.waiting.Ended - 9*second }, false},
		"its time-out has not passed": {func(_ story, x exchanges) { x.waiting.Timeout = 30_000 }, false},
		"a new member joins":          {joins("", 6000), true},
		"its rebalance may go on":     {joins("", 30_000), false},
		"a known member joins":        {joins("m", 6000), false},
		"first joins wait long":       {delayed("30000"), false},
		"first joins wait briefly":    {delayed("3000"), true},
		"commits may take longer": {func(s story, x exchanges) {
			x.later.Request, x.waiting.Request = traffic.Request(kmsg.OffsetCommit), traffic.Request(kmsg.OffsetCommit)
			s.Run.Server.Settings = map[string]string{"offsets.commit.timeout.ms": "60000"}
		}, false},
		"commits take the usual time": {func(_ story, x exchanges) {
			x.later.Request, x.waiting.Request = traffic.Request(kmsg.OffsetCommit), traffic.Request(kmsg.OffsetCommit)
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := blackBox()
			s.Run.Server.Exact = true
			s.fault(chaos.Partition, 1)
			sent := s.Tick()
			s.wait(10)
			s.asks(kmsg.DeleteRecords, nil, traffic.Exchange{Timeout: 3000})
			s.wait(20)
			s.asks(kmsg.DeleteRecords, nil, traffic.Exchange{Timeout: 3000, Ending: traffic.Abandoned})
			x := exchanges{s.Traffic[len(s.Traffic)-2].Exchange, s.Traffic[len(s.Traffic)-1].Exchange}
			x.waiting.Sent, x.waiting.Waited = sent, x.waiting.Ended-sent
			if c.change(s, x); c.violated {
				judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "had served a later request", KindNoResponse)
			} else {
				judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "")
			}
		})
	}
}
