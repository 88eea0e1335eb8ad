package probe

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/node/machine"
)

// This file checks that heartbeats keep a member in its group. Under load, commits and rebalances
// renew a session too, so only an idle cluster shows whether heartbeats alone do.

const liveMember = "a member that only sends heartbeats"

const (
	// shortestSession leaves a busy machine the time for a heartbeat.
	shortestSession = 2 * time.Second
	// longestSession bounds the wait for a server that takes only long sessions.
	longestSession = 10 * time.Second
	// expiryLag allows for a server that looks for expired members only now and then.
	expiryLag = 2 * time.Second

	heartbeatsPerSession = 6
)

// checkLiveMember must run while no other check does.
func (p *prober) checkLiveMember(main *topic) {
	if !p.Waits || !p.works("sync-group") || !p.works("heartbeat") {
		return
	}
	c := check{area: Groups, name: liveMember, key: kmsg.Heartbeat, kafka: "no error; the member outlasts its session timeout"}
	p.once(c, func(t *trial) error {
		m, err := t.joinFor(main, t.shortSessions())
		if err == nil {
			err = t.sync(m)
		}
		if has(err, sessions.refusal) {
			return unoffered("it takes no session timeout of %v or less", longestSession)
		}
		if err != nil {
			return needed("joining a group", err)
		}
		return t.outlastSession(m)
	})
}

// shortSessions lists the session timeouts to try, in milliseconds and the shortest first.
func (t *trial) shortSessions() []int64 {
	const kafkasLeast = 6 * time.Second
	timeouts := []int64{shortestSession.Milliseconds(), kafkasLeast.Milliseconds(), longestSession.Milliseconds()}
	least, _ := t.survey.Highest(sessions.least)
	tooShort := func(millis int64) bool { return millis < min(least.Number, longestSession.Milliseconds()) }
	return slices.DeleteFunc(timeouts, tooShort)
}

// outlastSession sends heartbeats until the member's first session is long over. Each one that
// succeeds renews the lease from when it was sent, so a stall of either side accuses nobody.
func (t *trial) outlastSession(m *member) error {
	until := time.Now().Add(m.session.length + machine.Stretch(expiryLag))
	for time.Now().Before(until) {
		sent := time.Now()
		err := t.heartbeat(m)
		if err != nil {
			return err
		}
		m.session.from = sent
		if err := concurrent.Sleep(t.ctx, m.session.length/heartbeatsPerSession); err != nil {
			return err
		}
	}
	return nil
}
