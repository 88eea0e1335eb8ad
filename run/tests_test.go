package run

import (
	"testing"
	"time"

	"soak/chaos/scenario"
	"soak/servers"
)

func TestOnlyASmallTestBoundsAStopThatTheProfileLeavesOpen(t *testing.T) {
	cases := []struct{ timeLimit, stated, want time.Duration }{
		{0, 0, 0},
		{16 * time.Second, 0, smallStop},
		{16 * time.Second, time.Minute, time.Minute},
	}
	for _, c := range cases {
		o := Options{Plan: &scenario.Scenario{TimeLimit: c.timeLimit}, Server: &servers.Profile{StopWithin: c.stated}}
		if got := o.startedServer().StopWithin; got != c.want || o.Server.StopWithin != c.stated {
			t.Errorf("%+v: a node has %v to stop, and the profile now says %v", c, got, o.Server.StopWithin)
		}
	}
}
