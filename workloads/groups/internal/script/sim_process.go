package script

import (
	"fmt"
	"time"

	"soak/history"
	"soak/workloads/internal/actor"
	"soak/workloads/internal/member"
)

// process is an application around one member.
type process struct {
	*member.Member
	group  *group
	client *actor.Client
	task   *actor.Task

	quit    actor.Event
	stalled bool

	// Of its last commit.
	as      history.Membership
	offsets []history.PartitionOffset
}

func (g *group) start(name, instance string) *process {
	p := &process{group: g, client: g.env.Client(name)}
	p.Member = member.Start(g.env, p.client, member.Config{
		Group: g.name, Instance: instance, Protocol: g.Protocol, Topics: g.Topics,
		Session: g.Session, Heartbeat: g.Heartbeat(), RebalanceTimeout: g.RebalanceTimeout(),
	})
	p.task = p.client.Go(p.run)
	return p
}

// run processes and commits in turn. A stalled member goes straight to its commit. The frozen
// client holds that, and the coordinator gets it when its generation is over.
func (p *process) run() {
	env := p.group.env
	for quit := false; !quit; quit = env.WaitFor(&p.quit, CommitEvery) {
		if !p.stalled {
			env.Until(&p.quit, func() { p.Poll() })
			p.probe()
		}
		p.commit()
	}
	p.Leave()
}

// commit also repeats offsets that have not moved, as Java's consumer does. That makes up for
// commits that failed, and for late ones that took the group back.
func (p *process) commit() {
	if offsets := p.Positions(); len(offsets) > 0 {
		p.as, p.offsets = p.Membership(), offsets
		if p.Commit(p.as, offsets, p.metadata()) {
			p.group.working.Set()
		}
	}
}

// probe repeats the last commit after a rebalance, as an asynchronous commit does that was queued
// before it. A stalled member is refused for its id. This one is known, so only its generation can
// fence it.
func (p *process) probe() {
	if now := p.Membership(); now.Member != "" && p.as.Member == now.Member && p.as.Generation < now.Generation {
		p.Commit(p.as, p.offsets, p.metadata())
		p.as = history.Membership{}
	}
}

// metadata tells commits apart. kafka-go's Reader sends none.
func (p *process) metadata() string {
	g := p.group
	if g.KafkaGo {
		return ""
	}
	g.commits++
	return fmt.Sprintf("%s #%d", p.client.Name(), g.commits)
}

// leave closes the client. One that takes too long is cut, as a supervisor would kill it.
func (p *process) leave() {
	p.quit.Set()
	if p.group.env.WaitFor(&p.task.Done, LeaveWithin) {
		p.end(history.MemberLeft)
	} else {
		p.end(history.MemberCrashed)
	}
}

func (p *process) end(how history.MemberChange) {
	p.client.Cut()
	p.Changed(how)
}

// stall freezes the member for so long, or until the load is over.
func (p *process) stall(d time.Duration) {
	env := p.group.env
	p.stalled = true
	p.client.Freeze()
	p.Changed(history.MemberStalled)
	env.WaitFor(env.LoadOver, d)
	p.Changed(history.MemberResumed)
	p.stalled = false
	p.client.Thaw()
}
