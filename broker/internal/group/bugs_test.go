package group

import (
	"testing"

	"soak/broker/bugs"
)

func TestEachInjectedBugShows(t *testing.T) {
	for bug, shows := range map[bugs.Bug]func(w *world, a, b *client) bool{
		bugs.CommitAckedUnreplicated: func(w *world, a, _ *client) bool {
			w.host.Lagging = true
			commit := send(w, w.Commit, a.commitRequest(1))
			w.failover(0)
			return firstCode(commit.get()) == errNone && w.fetch(true) == noOffset
		},
		bugs.StaleAssignmentSynced: func(_ *world, a, b *client) bool {
			a.join()
			b.join()
			second := b.sync()
			a.sync(a)
			return len(second.get().MemberAssignment) > 0
		},
		bugs.UnknownMemberCommits: func(w *world, a, b *client) bool {
			w.pass(session, b)
			return a.commit(1) == errNone
		},
		bugs.ResumeOffByOne: func(w *world, a, _ *client) bool {
			a.commit(1)
			return w.fetch(true).offset == 2
		},
		bugs.ExpiredMemberAwaited: func(w *world, _, b *client) bool {
			w.pass(session, b)
			waiting := b.join()
			w.pass(2 * rebalanceTimeout)
			return !waiting.answered
		},
	} {
		t.Run(bug.Name(), func(t *testing.T) {
			for _, injected := range []bugs.Set{bugs.Set{}, bugs.Set{}.With(bug)} {
				w := newWorld(t)
				w.host.Bugs = injected
				a, b := w.dynamic(), w.dynamic()
				w.stable(a, b)
				equal(t, "hits before its trigger", w.host.Hits, bugs.Set{})
				old := w.host
				equal(t, "shows", shows(w, a, b), injected != (bugs.Set{}))
				equal(t, "hits", old.Hits, injected)
			}
		})
	}
}
