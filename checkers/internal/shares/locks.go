package shares

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Locks is a line of the table of checkers.
var Locks = &judge.Entry{
	Info: judge.Info{
		ID: "share-locks", Family: family,
		Short: "a locked record has one member",
		What:  "no record goes to a second member of a share group while the first one's lock is valid",
	},
	Needs: needs,
	Kinds: judge.Kinds{judge.KindLockBroken: located},
	New:   func(b judge.Base) judge.Checker { return &locks{newChecker(b)} },
}

const (
	// tick allows for a broker's timers, which round to milliseconds, and for its clock's rate.
	tick = int64(50 * time.Millisecond)
	// noticed is how long clients may take to learn of a new leader epoch.
	noticed = int64(5 * time.Second)
	// underWay is above that, and above the time for which a member waits for a response.
	underWay = int64(time.Minute)
)

// forgetting are the errors with which a leader drops what it knows of a group's partition.
var forgetting = []int16{
	kerr.NotLeaderForPartition.Code, kerr.FencedLeaderEpoch.Code, kerr.FencedStateEpoch.Code,
	kerr.UnknownTopicOrPartition.Code, kerr.GroupIDNotFound.Code,
}

type locks struct{ checker }

// Finish implements judge.Checker.
func (c *locks) Finish() judge.Verdict {
	if c.start == nil {
		return c.unstarted()
	}
	if c.setup.Members < 2 {
		return judge.Verdict{Checker: c.ID(), Outcome: judge.NotApplicable, Reason: "the share group has one member"}
	}
	var contested int64
	for _, p := range c.all() {
		for offset, of := range p.courses() {
			for i, d := range of.deliveries {
				contested += int64(judge.Btoi(c.contested(p, of, d)))
				for _, earlier := range of.deliveries[:i] {
					c.judge(p, offset, of, earlier, d)
				}
			}
		}
	}
	c.Settle()
	c.EarliestFirst()
	holds := fmt.Sprintf("%s kept a record from another member who fetched meanwhile", judge.Plural(contested, "lock"))
	return c.verdict(contested, "locks", holds, unless(contested, "no member got records of a partition while another one held some"))
}

// holds reports whether a delivery's lock was surely valid until a fetch was over. The end of a
// session releases its records, so a later request must have found it alive.
func (c *locks) holds(of *course, d delivery, other fetch) bool {
	alive, until := c.served[d.Session], other.op.Complete
	if d.Member == other.Member || until >= lockedUntil(of, d) {
		return false
	}
	releases := func(a ack) bool {
		isMeanwhile := a.op.Complete >= d.op.Invoke && a.op.Invoke <= until
		return a.verb == released && a.Member == d.Member && isMeanwhile
	}
	hasLiveSession := alive != nil && alive.Invoke >= until
	return hasLiveSession && !slices.ContainsFunc(of.acks, releases)
}

// lockedUntil is when a delivery's lock ends at the earliest. A renewal counts if it was confirmed
// while the lock was surely held.
func lockedUntil(of *course, d delivery) int64 {
	until := d.op.Invoke + int64(d.Lock) - tick
	for _, a := range of.acks {
		isOwnRenewal := a.verb == renewed && a.Session == d.Session && a.op.Outcome == history.OK
		if isOwnRenewal && a.op.Invoke >= d.op.Complete && a.op.Complete < until {
			until = a.op.Invoke + int64(d.Lock) - tick
		}
	}
	return until
}

// contested reports whether another member got records of the partition while a lock mattered.
func (c *locks) contested(p *partition, of *course, d delivery) bool {
	from := sort.Search(len(p.fetches), func(i int) bool { return p.fetches[i].op.Complete > d.op.Complete })
	for _, f := range p.fetches[from:] {
		if f.op.Complete > d.op.Invoke+int64(d.Lock) || slices.ContainsFunc(of.acks, func(a ack) bool { return a.finishes() && a.op.Invoke < f.op.Complete }) {
			break
		}
		if f.op.Node == d.op.Node && c.holds(of, d, f) {
			return true
		}
	}
	return false
}

// judge takes two deliveries in the order of their responses. If the fetches overlap, the broker
// may have served the second one first.
func (c *locks) judge(p *partition, offset int64, of *course, a, b delivery) {
	if !c.holds(of, a, b.fetch) || b.op.Invoke <= a.op.Complete && !c.holds(of, b, a.fetch) {
		return
	}
	if c.cut != nil && c.cut.Complete-b.op.Complete < underWay { // what excuses it may be missing
		return
	}
	sentence := fmt.Sprintf("n%d gave offset %d of %s to member %d of the share group, while member %d had it locked for %s", b.op.Node, offset, p, b.Member, a.Member, a.Lock)
	x := c.anomaly(judge.KindLockBroken, p, offset, offset, sentence, a.op, b.op)
	if why := p.otherLeader(a, b); why != "" {
		x = x.Plead(p.grounds(judge.ExcuseOtherLeader, a.op, b.op, why))
	}
	if step := c.LargestStep(judge.Window{From: a.op.Invoke, To: b.op.Complete}); step.By != 0 && b.op.Complete+int64(step.By.Abs()) >= lockedUntil(of, a) {
		x = x.Plead(step.Grounds(p.String()))
	}
	c.Suspect(x)
}

// otherLeader says why the second fetch may have met a leader that knew nothing of the first.
func (p *partition) otherLeader(a, b delivery) string {
	if a.op.Node != b.op.Node {
		return fmt.Sprintf("n%d and n%d both acted as the leader", a.op.Node, b.op.Node)
	}
	from := sort.Search(len(p.requests), func(i int) bool { return p.requests[i].op.Complete >= min(a.op.Invoke, b.op.Invoke) })
	for _, r := range p.requests[from:] {
		switch {
		case r.op.Complete > b.op.Complete+noticed:
			return ""
		case r.LeaderEpoch > a.LeaderEpoch:
			return fmt.Sprintf("leader epoch %d had ended", a.LeaderEpoch)
		case r.op.Node == a.op.Node && r.op.Invoke <= b.op.Complete && slices.Contains(forgetting, r.Code):
			return fmt.Sprintf("n%d has dropped the partition's state, with %s", r.op.Node, r.op.Error)
		}
	}
	return ""
}
