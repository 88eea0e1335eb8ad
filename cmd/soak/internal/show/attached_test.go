package show

import (
	"testing"

	"soak/history"
)

func TestDisturbed(t *testing.T) {
	const s = int64(1e9)
	away := func(broker int32, from, back int64) history.Fault {
		return history.Fault{Kind: history.BrokerAway, Observed: true, Nodes: []int32{broker}, Asked: from * s, Effective: from * s, HealAsked: back * s, Healed: back * s}
	}
	moved := history.Fault{Kind: history.LeadersMoved, Observed: true, Asked: 90 * s, Effective: 90 * s, HealAsked: 91 * s, Healed: 91 * s}
	for _, c := range []struct {
		faults []history.Fault
		want   string
	}{
		{nil, "not at all"},
		{[]history.Fault{moved}, "leaders moved once, no broker unavailable"},
		{[]history.Fault{away(1, 5, 9)}, "once, one broker unavailable (4.0 s)"},
		{[]history.Fault{away(1, 5, 9), away(2, 9, 15), away(3, 20, 22), moved, moved}, "3 times, one broker unavailable each time (4.0 s, 6.0 s, 2.0 s); leaders moved 2 times besides"},
		{[]history.Fault{away(1, 5, 9), away(2, 7, 0)}, "2 times, up to 2 brokers unavailable at once (4.0 s, not back)"},
	} {
		if got := disturbed(c.faults); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}
