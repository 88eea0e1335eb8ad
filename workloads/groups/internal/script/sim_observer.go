package script

import (
	"time"

	"soak/history"
)

// observe fetches the group's offsets from now on, as a monitor of lag does.
func (g *group) observe() {
	g.observer = g.env.Client(g.Flavour + "-observer")
	g.observer.Go(func() {
		for pause := ObserveEvery; ; {
			g.env.Sleep(pause)
			got, whole := g.observer.Committed(g.name, g.partitions)
			for _, p := range g.partitions {
				if offset, told := got[p]; told {
					g.highest.Raise(p, offset)
				}
			}
			if pause = retryAfter; whole {
				pause = ObserveEvery
			}
		}
	})
}

// drain waits for the group to commit the ends. If it does not, new members try.
func (g *group) drain(ends []history.PartitionOffset, deadline int64) {
	if g.await(ends, deadline, false) || ends == nil || g.env.Now() >= deadline {
		return
	}
	g.empty()
	g.fill()
	g.await(ends, deadline, true)
}

// await records one wait, and reports whether the group caught up. Members commit their position
// also when retention has moved it, so the logs' starts need not be read.
func (g *group) await(ends []history.PartitionOffset, deadline int64, replaced bool) bool {
	env := g.env
	wait := &history.GroupEndOp{Group: g.name, Ends: ends, Replaced: replaced}
	op := &history.Operation{Client: g.observer.Name(), Node: -1, Invoke: env.Now(), Tagged: history.Tag(wait)}
	env.Within(min(g.CatchUp(), time.Duration(deadline-env.Now())), func() {
		for len(g.highest.Behind(ends, nil)) > 0 {
			env.Sleep(retryAfter)
		}
	})
	wait.Behind, op.Complete = g.highest.Behind(ends, nil), env.Now()
	Settle(op, wait)
	caughtUp := op.Outcome == history.OK
	env.Record(op)
	return caughtUp
}

// fetchFinal asks with a new client, so that it finds today's coordinator.
func (g *group) fetchFinal() {
	g.observer.Cut()
	c := g.env.Client(g.Flavour + "-final")
	c.Final = true
	defer c.Cut()
	g.env.Within(FinalWithin, func() {
		for {
			if _, whole := c.Committed(g.name, g.partitions); whole {
				return
			}
			g.env.Sleep(retryAfter)
		}
	})
}
