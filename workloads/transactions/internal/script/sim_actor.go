package script

import (
	"soak/history"
	"soak/workloads/internal/actor"
	"soak/workloads/workload"
)

// cast is all clients of the workload.
type cast struct {
	*Config
	env   *actor.Env
	admin *actor.Client

	topics     []history.TopicInfo // that transactions write to
	partitions []history.TopicPartition
	created    bool
	identities []*identity
	stable     stableWatch
	pipeline   *pipeline // nil: none
}

// Simulate makes the simulated clients.
func Simulate(env *actor.Env, s *Config) actor.Actor {
	c := &cast{Config: s, env: env, admin: env.Client(Admin)}
	c.stable.last = map[history.TopicPartition]int64{}
	if s.Producers > 0 {
		c.topics = append(c.topics, history.TopicInfo{Name: actor.Prefix + TxnName, Partitions: s.Partitions})
	}
	if c.pipeline = newPipeline(c); c.pipeline != nil {
		c.topics = append(c.topics, history.TopicInfo{Name: c.pipeline.output, Partitions: c.pipeline.input.Partitions})
	}
	c.partitions = workload.Partitions(c.topics...)
	return c
}

// Run implements actor.Actor. Readers and pipeline go on until Finish.
func (c *cast) Run() {
	if c.created = c.env.Until(c.env.LoadOver, c.createTopics); !c.created {
		c.env.LeaveOut("", "the topics of the workload transactions could not be created while the load lasted")
		return
	}
	if c.Aged > 0 {
		c.env.LeaveOut("aged", "the simulator ages no transactional ids; use a real cluster")
	}
	c.env.Go(c.learnAbortInterval)
	c.env.Go(c.watchStable)
	for n := range c.Readers {
		c.startReader(n + 1)
	}
	var producers []*actor.Task
	for range c.Producers {
		p := &producer{identity: c.newIdentity(TxnName), topic: c.topics[0].Name, givenUp: -1}
		producers = append(producers, c.env.Go(p.run))
	}
	if c.pipeline != nil {
		c.pipeline.start()
	}
	c.env.Wait(c.env.LoadOver)
	c.stop(producers)
}

// stop gives tasks a moment to end, and then kills them.
func (c *cast) stop(tasks []*actor.Task) {
	await := func() {
		for _, t := range tasks {
			c.env.Wait(&t.Done)
		}
	}
	c.env.Within(EndGrace, await)
	for _, t := range tasks {
		t.Kill()
	}
	await()
}

// Finish implements actor.Actor. What it cannot do in time is missing from the history, and makes
// the run inconclusive.
func (c *cast) Finish() {
	if !c.created {
		return
	}
	if c.pipeline != nil {
		c.pipeline.finish()
	}
	c.endAll()
	last := c.awaitStable()
	if c.pipeline != nil {
		c.pipeline.finalFetch()
	}
	c.finalRead(last)
}
