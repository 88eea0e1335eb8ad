package liveness

import (
	"testing"
	"time"

	"soak/chaos/situation"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// Else a fault would end before the checker that it is meant for can judge.
func TestSituationsLastAsLongAsCheckersNeed(t *testing.T) {
	const interval = 2 * time.Second
	for _, session := range []time.Duration{500 * time.Millisecond, 3 * time.Second, 9 * time.Second, 18 * time.Second} {
		for _, server := range []*history.Server{
			nil,
			{MetadataLog: true, Failover: 10e9, InSync: 15e9, ReplicaLag: 5e9},
			{MetadataLog: true, Failover: 10e9, InSync: 15e9, ReplicaLag: 30e9},
		} {
			c := Progress.Make(judgetest.NewShared(&history.Run{SessionTimeout: int64(session), ElectionInterval: int64(interval), Server: server}, nil)).(*progress)
			b := situation.BoundsOf(session, interval, server)
			if server == nil && b.Rest < c.failoverBound() || b.Outage < c.bound() || b.InSync < c.ISRBound() {
				t.Errorf("session %s, %+v: %+v; checkers need %s, %s, %s", session, server, b, c.failoverBound(), c.bound(), c.ISRBound())
			}
		}
	}
}
