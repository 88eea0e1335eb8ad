package responses

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/history/traffic"
)

func TestADeposedLeaderMayServeOldOffsetsOnlyForAWhile(t *testing.T) {
	tells := func(times int, between func(story, traffic.Item)) judge.Verdict {
		s := onKafka()
		end := traffic.Item{Topic: "orders", Asked: latest, Got: 3, Known: traffic.Known{Node: 1, Sent: s.Now, Ended: s.Now, Offset: 9}}
		s.repeats(3, kmsg.ListOffsets, nil, traffic.Exchange{Node: 2}, end)
		between(s, end)
		s.repeats(times-3, kmsg.ListOffsets, nil, traffic.Exchange{Node: 2}, end)
		return s.Verdict(Responses)
	}
	const excused = "wrong-response by unseen-state"
	idle := func(story, traffic.Item) {}
	judgetest.WantsExcused(t, tells(5, idle), judge.Holds, excused)
	judgetest.Wants(t, tells(6, idle), judge.Violated, "had responded like that for 30", judge.KindWrongResponse)
	judgetest.WantsExcused(t, tells(6, func(s story, end traffic.Item) {
		end.Got = 9
		s.asks(kmsg.ListOffsets, nil, traffic.Exchange{Node: 2}, end)
	}), judge.Holds, excused)
	judgetest.WantsExcused(t, tells(6, func(s story, _ traffic.Item) {
		s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: chaos.Pause, Nodes: []int32{2}, Asked: s.Tick(), Healed: s.Tick()})
	}), judge.Holds, excused)
}

func TestNoLagExplainsANegativeEndOffset(t *testing.T) {
	s := onKafka()
	s.asks(kmsg.ListOffsets, nil, traffic.Exchange{Node: 2}, traffic.Item{Topic: "orders", Asked: latest, Got: -1})
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "no log has a negative one", judge.KindWrongResponse)
}
