package share

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
	"soak/workloads/workload"
)

const (
	// firstRecords go to a partition before the group can have any of it.
	firstRecords = 10
	// closeLimit leaves a part of the two minutes in which a workload must finish.
	closeLimit = 90 * time.Second
)

// keep leads the group through its phases.
func (c shareClient) keep(started func()) {
	defer started()
	defer func() { c.phase = over }()
	if err := c.setUp(); err != nil {
		c.LeaveOut("", "the workload share has not started: %v", err)
		return
	}
	c.phase = consuming
	if c.awaitConsumption() && c.config.Idle {
		c.wakeIdle()
	}
	started()
	for n := int32(0); n < c.config.Added && c.Rest(c.config.AddEvery); n++ {
		c.grow()
	}
	for c.Rest(time.Second) {
	}
	c.close()
}

// awaitConsumption reports whether the group has consumed before the load was over. The faults
// must not wait for ever if ShareFetch or ShareAcknowledge never works.
func (c shareClient) awaitConsumption() bool {
	c.retrying(nil)
	return c.await(func() bool {
		if !slices.ContainsFunc(c.parts, func(p *part) bool { return p.stored }) {
			c.retrying(fmt.Errorf("%w: no record was acknowledged", workload.ErrNoProgress))
		}
		return c.consumed()
	})
}

// wakeIdle writes to the idle partitions while no member is there. Leaders forget a group then.
func (c shareClient) wakeIdle() {
	idle := c.parts[1:]
	if !c.await(func() bool { return !slices.ContainsFunc(idle, func(p *part) bool { return !p.idled }) }) {
		return
	}
	c.recess = true
	defer func() { c.recess = false }()
	c.await(func() bool { return !slices.ContainsFunc(c.members, func(m *membership) bool { return m.id != "" }) })
	c.Rest(2 * time.Second) // leaders must see the connections close
	for _, p := range idle {
		c.writeFirst(p)
	}
}

// grow adds a partition. Members take it up only after its first records, as slow ones would.
func (c shareClient) grow() {
	op, p := lane.Begin(c, c.Name, -1), c.addPart()
	p.held, p.hidden = true, true
	for asked := false; p.LeaderEpoch < 0; c.view() {
		if !c.Rest(poll) {
			return
		}
		asked = asked || c.createPartitions()
	}
	c.Succeed(op, c.step(history.ShareAdded, p.Partition))
	c.writeFirst(p)
}

func (c shareClient) createPartitions() bool {
	req := request.CreatePartitions(protocol.TimeoutMillis(c.ShortTimeout()), c.name, int32(len(c.parts)))
	req.Version = c.Version(kmsg.CreatePartitions, 0, 3)
	resp, _ := client.Send[kmsg.CreatePartitionsResponse](c.Client, c.AnyNode(), req, c.ShortTimeout())
	return len(resp.Topics) == 1 && (resp.Topics[0].ErrorCode == 0 || resp.Topics[0].ErrorCode == kerr.InvalidPartitions.Code)
}

func (c shareClient) writeFirst(p *part) {
	for !c.write(c.batch(p, firstRecords), nil, client.Plain) && c.Rest(poll) {
	}
	p.held, p.hidden = false, false
}

// close lets the members finish all records. A leader hands out its lowest offsets first. So if a
// later record arrives after all locks have ended, the missing ones will never come.
func (c shareClient) close() {
	c.phase = closing
	op := lane.Begin(c, c.Name, -1)
	c.dismissDead()
	for c.writers > 0 {
		c.Sleep(poll)
	}
	c.firstProbe = c.records + 1
	for waiting := true; waiting && c.Now()-op.Invoke < int64(closeLimit); {
		c.Sleep(time.Second)
		waiting = false
		for _, p := range c.parts {
			if len(p.open) > 0 && p.probed <= max(op.Invoke, p.stirred)+int64(c.lock+history.ShareGrace) {
				probe := c.batch(p, 1)
				probe.Probe, waiting = true, true
				c.write(probe, nil, client.Plain)
			}
		}
	}
	c.Succeed(op, c.step(history.ShareEnd, 0))
}
