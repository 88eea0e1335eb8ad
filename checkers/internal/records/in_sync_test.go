package records

import (
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// polledCluster has timeouts of 3 s. Its n1 leads orders-0, and its times are seconds of the run.
type polledCluster struct {
	*judgetest.Story
	epoch int32
}

var polledPartition = history.TopicPartition{Topic: "orders"}

// newPolledCluster has shown by second 8 that n2 has the 10 committed records.
func newPolledCluster() *polledCluster {
	s, _ := judgetest.ForeignRun()
	s.Run.SessionTimeout, s.Run.Server = 3e9, &history.Server{Exact: true, Synced: true, ReplicaLag: 3e9, Failover: 5e9, InSync: 5e9}
	c := &polledCluster{Story: s, epoch: 1}
	c.lists(1, 10, 1, 2, 3)
	c.endsAt(2, 10)
	c.lists(8, 10, 1, 2, 3)
	return c
}

func (c *polledCluster) at(seconds float64) int64 { return c.Run.Phases[0].Start + int64(seconds*1e9) }

func (c *polledCluster) says(seconds float64, node int32, r *history.ReplicasOp) {
	c.Now = c.at(seconds)
	c.Op(history.Operation{Node: node, Tagged: history.Tag(r)})
}

func (c *polledCluster) lists(seconds float64, high int64, isr ...int32) {
	c.says(seconds, 1, &history.ReplicasOp{Led: []history.LedPartition{{TopicPartition: polledPartition, LeaderEpoch: c.epoch, High: high, ISR: isr}}})
}

func (c *polledCluster) endsAt(seconds float64, end int64) {
	c.says(seconds, 2, &history.ReplicasOp{Ends: []history.LogEnd{{TopicPartition: polledPartition, End: end}}})
}

func (c *polledCluster) fault(kind string, node int32, from, to float64) {
	c.Faults = append(c.Faults, &history.Fault{
		ID: len(c.Faults) + 1, Kind: kind, Nodes: []int32{node}, Asked: c.at(from), Effective: c.at(from), HealAsked: c.at(to), Healed: c.at(to),
	})
}

type polledCases map[string]struct {
	change func(*polledCluster)
	want   judge.Outcome
}

// run changes the story after it is told.
func (cases polledCases) run(t *testing.T, kind string, tell func(*polledCluster)) {
	for name, x := range cases {
		t.Run(name, func(t *testing.T) {
			c := newPolledCluster()
			tell(c)
			x.change(c)
			if x.want == judge.Violated {
				judgetest.Wants(t, c.Verdict(InSync), x.want, "n2", kind)
			} else {
				judgetest.Wants(t, c.Verdict(InSync), x.want, "")
			}
		})
	}
}

func asTold(*polledCluster) {}

func TestAReplicaJoinsTheISROnlyWithAllCommittedRecords(t *testing.T) {
	logged := func(seconds float64, isr string) func(*polledCluster) {
		return func(c *polledCluster) {
			c.Run.Server.MetadataLog = true
			c.Place(c.at(14), judgetest.Placement{Leader: 1, Replicas: "123", ISR: "13"})
			c.Place(c.at(20), judgetest.Placement{Leader: 1, Replicas: "123", ISR: "123"})
			c.Place(c.at(seconds), judgetest.Placement{Leader: 1, Replicas: "123", ISR: isr})
		}
	}
	polledCases{
		"it stays":                    {asTold, judge.Violated},
		"it is soon listed as out":    {func(c *polledCluster) { c.lists(25, 30, 1, 3) }, judge.Holds},
		"it leaves much later":        {func(c *polledCluster) { c.lists(27, 30, 1, 3) }, judge.Violated},
		"the leader says no more":     {func(c *polledCluster) { c.Ops = c.Ops[:len(c.Ops)-1] }, judge.Holds},
		"it has just lost its disk":   {func(c *polledCluster) { c.fault(chaos.DiskLoss, 2, 20.6, 20.9) }, judge.Holds},
		"it had lost its disk before": {func(c *polledCluster) { c.fault(chaos.DiskLoss, 2, 12, 20.9) }, judge.Violated},
		"the metadata log has it out": {logged(22, "13"), judge.Holds},
		"the metadata log has it in":  {logged(22, "12"), judge.Violated},
		"the server is not exact":     {func(c *polledCluster) { c.Run.Server.Exact = false }, judge.NotApplicable},
		"it may commit by a majority": {func(c *polledCluster) { c.Run.Server.ReplicaLag = 0 }, judge.NotApplicable},
	}.run(t, judge.KindMemberBehind, func(c *polledCluster) {
		c.fault(chaos.Delay, 2, 10, 30)
		c.lists(20, 20, 1, 3)
		c.lists(20.5, 20, 1, 2, 3)
		c.endsAt(21, 19)
		c.lists(23, 20, 1, 2, 3)
	})
}

func TestTheHighWatermarkWaitsForEachMemberOfTheISR(t *testing.T) {
	polledCases{
		"no fault":                       {asTold, judge.Violated},
		"a fault has just begun":         {func(c *polledCluster) { c.fault(chaos.Partition, 2, 19.9, 30) }, judge.Violated},
		"the leader may have dropped it": {func(c *polledCluster) { c.fault(chaos.Partition, 2, 17, 30) }, judge.Holds},
		"a fault of another follower":    {func(c *polledCluster) { c.fault(chaos.Kill, 3, 17, 30) }, judge.Violated},
		"that fault is long over":        {func(c *polledCluster) { c.fault(chaos.Partition, 2, 9, 12) }, judge.Violated},
		"it was asked before the leader": {func(c *polledCluster) { c.Ops[len(c.Ops)-2].Invoke = c.at(19) }, judge.Holds},
	}.run(t, judge.KindMemberBehind, func(c *polledCluster) {
		c.lists(20, 20, 1, 2, 3)
		c.endsAt(20.5, 19)
		c.lists(23, 20, 1, 2, 3)
	})
}

func TestAReplicaTruncatesNoCommittedRecord(t *testing.T) {
	polledCases{
		"it was killed":                   {asTold, judge.Violated},
		"it need not sync":                {func(c *polledCluster) { c.Run.Server.Synced = false }, judge.Holds},
		"it lost power":                   {func(c *polledCluster) { c.Faults[0].Kind = chaos.PowerLoss }, judge.Holds},
		"another node lost its disk":      {func(c *polledCluster) { c.fault(chaos.DiskLoss, 3, 12, 13) }, judge.Violated},
		"it lost power earlier":           {func(c *polledCluster) { c.fault(chaos.PowerLoss, 2, 4, 5) }, judge.Violated},
		"it was moved away and back":      {func(c *polledCluster) { c.fault(chaos.Reassign, 3, 12, 13) }, judge.Holds},
		"elections may be unclean":        {func(c *polledCluster) { c.Run.Contract.Unclean = true }, judge.Holds},
		"it may have been out of the ISR": {func(c *polledCluster) { c.Ops[2].Invoke = c.at(6) }, judge.Holds},
		"only uncommitted records go": {func(c *polledCluster) {
			c.Ops = c.Ops[:len(c.Ops)-1]
			c.endsAt(21, 10)
		}, judge.Holds},
	}.run(t, judge.KindCommittedCut, func(c *polledCluster) {
		c.endsAt(9, 12)
		c.fault(chaos.Kill, 2, 10, 20)
		c.lists(14, 12, 1, 3)
		c.endsAt(21, 9)
	})
}

func TestAHealthyReplicaStaysInTheISR(t *testing.T) {
	again := func(epochs int32, seconds ...float64) func(*polledCluster) {
		return func(c *polledCluster) {
			for _, at := range seconds {
				c.lists(at, 10, 1, 2, 3)
				c.epoch += epochs
				c.lists(at+0.25, 10, 1, 3)
			}
		}
	}
	polledCases{
		"it leaves twice":          {again(0, 30), judge.Holds},
		"three times":              {again(0, 30, 40), judge.Violated},
		"in over a minute":         {again(0, 30, 90), judge.Holds},
		"with elections":           {again(1, 30, 40), judge.Holds},
		"it has just been cut off": {func(c *polledCluster) { c.fault(chaos.Partition, 2, 19.5, 30) }, judge.Violated},
		"a third node has been":    {func(c *polledCluster) { c.fault(chaos.Partition, 3, 19.5, 30) }, judge.Holds},
		"that was a while ago":     {func(c *polledCluster) { c.fault(chaos.Partition, 2, 19, 30) }, judge.Holds},
		"it has just been stopped": {func(c *polledCluster) { c.fault(chaos.Stop, 2, 19.5, 30) }, judge.Holds},
	}.run(t, judge.KindLeftEarly, again(0, 20))
}

func TestASingleReplicaLeadsAgain(t *testing.T) {
	polledCases{
		"it was paused":                 {asTold, judge.Violated},
		"it is back only later":         {func(c *polledCluster) { c.Faults[0].Healed = c.at(25) }, judge.Holds},
		"it lost its disk":              {func(c *polledCluster) { c.Faults[0].Kind = chaos.DiskLoss }, judge.Holds},
		"another node is unavailable":   {func(c *polledCluster) { c.fault(chaos.Kill, 3, 25, 35) }, judge.Violated},
		"the profile has no time":       {func(c *polledCluster) { c.Run.Server.InSync = 0 }, judge.Holds},
		"others were reassigned":        {func(c *polledCluster) { c.fault(chaos.Reassign, 3, 5, 6) }, judge.Violated},
		"the metadata log has a leader": {func(c *polledCluster) { c.ISR(c.at(22), "single", "elect", 2, 2) }, judge.Holds},
		"it has one only late":          {func(c *polledCluster) { c.ISR(c.at(39), "single", "elect", 2, 2) }, judge.Violated},
		"both others are unavailable": {func(c *polledCluster) {
			c.fault(chaos.Kill, 3, 25, 35)
			c.fault(chaos.Kill, 1, 26, 35)
		}, judge.Holds},
	}.run(t, judge.KindLeaderless, func(c *polledCluster) {
		c.fault(chaos.Pause, 2, 10, 20)
		for second := 20.0; second <= 40; second++ {
			c.says(second, 2, &history.ReplicasOp{Unled: []history.TopicPartition{{Topic: "single"}}})
		}
	})
}
