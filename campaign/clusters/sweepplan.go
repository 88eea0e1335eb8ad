package clusters

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/node/nodedisk"
	"soak/run/launch"
	"soak/servers"
)

// sweptLoad makes a server create, roll, compact and delete files all the time, with little work.
const sweptLoad = `
name: crash-points
description: faults at the calls that a server makes on its files
nodes: 3
election_interval: 1s
session_timeout: 3s
intervals: 20
steady: 16   # errors-quiet leaves out the first 10 s, and then needs 100 writes of each producer
adapt: true
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 80, producers: 2, batch: 2, value_bytes: 128, idempotent: true}
  recreate: {topics: 1, life: 500ms}   # a fifth of the points wait for a creation or a deletion
  consume: {readers: 1}
  groups: {flavours: [eager], members: 2, change_every: 10s, optional: true}
  transactions: {producers: 2, partitions: 2, writes: 1, pause: 200ms, optional: true}
  keyed: {partitions: 1, every: 600ms, no_max_timestamp: true}   # KAFKA-16310 needs no fault
  retention: {every: 1500ms}
`

// SweptKinds are the kinds of fault that a sweep tries.
func SweptKinds() []string {
	return []string{chaos.DiskCrash, chaos.WriteError, chaos.SyncError, chaos.PowerLoss}
}

// sweptSource is the load of a named scenario, or the sweep's own, with one fault of each kind.
// Adapted to a server, it has the kinds that the server can have.
func sweptSource(named string) launch.Source {
	return func(d scenario.Defaults) (s *scenario.Scenario, err error) {
		if named != "" {
			s, err = scenario.LoadBy(named, d)
		} else if s, err = scenario.Parse("crash-points.yaml", []byte(sweptLoad)); err == nil {
			s = s.CopiesBy(d)
		}
		if err != nil {
			return nil, err
		}
		s = s.WithFaults(nil)
		s.MakeOptional()
		s.AvoidKnownBugs = false // that would leave out the very calls at which they show
		s.Mix, s.Search, s.Situations, s.LeftOut, s.Minimums = scenario.Mix{}, scenario.Search{}, nil, scenario.LeftOut{}, history.Minimums{}
		for _, kind := range SweptKinds() {
			s.Faults = append(s.Faults, scenario.Fault{Kind: kind, Target: "n1"})
		}
		return s, nil
	}
}

const (
	// learnFor is how long the server is watched after its restarts.
	learnFor = 45 * time.Second
	// faultTakes is an estimate: the wait for the call, a start, and the way back into the ISRs.
	faultTakes = 12 * time.Second
	// errorFor gives a server time to go on wrongly after its error.
	errorFor = 2 * time.Second
	downFor  = 200 * time.Millisecond
)

// sweptScenario has faults one after the other, each on the next node: so a node has time for its
// work in the background before it is hit again, and leads while the others are.
func sweptScenario(load *scenario.Scenario, server servers.Profile, faults []scenario.Fault, calm time.Duration) (*scenario.Scenario, time.Duration) {
	s := load.WithFaults(faults)
	at := time.Duration(s.Steady) * s.ElectionInterval
	for i := range s.Faults {
		f := &s.Faults[i]
		f.Target, f.At, f.Brief, f.For = cmp.Or(f.Target, fmt.Sprintf("n%d", i%s.Nodes+1)), scenario.Fixed(at), true, scenario.Fixed(downFor)
		if chaos.Does(f.Kind, chaos.Failing) {
			f.For = scenario.Fixed(errorFor)
		}
		if at += s.ElectionInterval; !f.Optional {
			s.Minimums.Faults++
		}
	}
	s.Duration, s.Intervals = 0, max(leastIntervals, int((at+calm)/s.ElectionInterval))
	s.Minimums.Intervals, s.Minimums.AckedRecords = s.Intervals, min(s.Workloads.Produce.Rate, 100)
	// All runs have the same small thresholds, or a call that one has shown would not come in another.
	s.Draw, s.ProfileThresholds = scenario.Draw{}, map[string]string{}
	for _, choice := range server.Settings.Thresholds {
		if value := choice.Values[0]; value != "" {
			s.ProfileThresholds[choice.Key] = value
		}
	}
	maps.Copy(s.ProfileThresholds, load.ProfileThresholds)
	return s, s.Expected() + time.Duration(len(faults))*faultTakes
}

// leastIntervals is what the checker of coverage asks of any run.
const leastIntervals = 10

// learning is the run that shows a server's calls: in a shutdown, a start, a recovery, and at work.
func (c *Campaign) learning() (*scenario.Scenario, time.Duration) {
	faults := []scenario.Fault{{Kind: chaos.Stop}, {Kind: chaos.DiskCrash}}
	return sweptScenario(c.named, c.server.Profile, append(faults, c.lastPowerLoss()...), learnFor)
}

// lastPowerLoss takes from all nodes at once what a server has not synced, if it promises to.
// That shows an ignored failure of a sync, and a loss which another replica would have hidden.
func (c *Campaign) lastPowerLoss() []scenario.Fault {
	if !c.server.Profile.Syncs() || !slices.Contains(c.named.FaultKinds(), chaos.PowerLoss) {
		return nil
	}
	if asked := c.request.CrashPoints.Kinds; !slices.Contains(asked, chaos.PowerLoss) && !slices.Contains(asked, chaos.SyncError) {
		return nil
	}
	f := scenario.Fault{Kind: chaos.PowerLoss, Target: scenario.TargetAll}
	f.Lose = string(nodedisk.LoseAll)
	return []scenario.Fault{f}
}

// lossesAlone is how often a power loss or a failed sync comes in a run of its own. What is
// unsynced then differs from one time to the next.
const lossesAlone = 6

// trying is the run of some trials. At its end the nodes stop in turn. So the node of the last
// trial must lead, and each must read its files again, which its memory may have stood in for.
func (c *Campaign) trying(trials []trial) (*scenario.Scenario, time.Duration) {
	loses := func(t trial) bool {
		return t.Kind == chaos.PowerLoss || t.Kind == chaos.SyncError && c.server.Profile.Syncs()
	}
	if len(trials) == 1 && loses(trials[0]) {
		trials = slices.Repeat(trials, lossesAlone)
	}
	var faults []scenario.Fault
	for _, t := range trials {
		f := scenario.Fault{Kind: t.Kind, Optional: true}
		f.Lose = t.Lose
		if f.Point = t.Point; t.Kind == chaos.SyncError { // it has no other call
			f.Point.Call = ""
		}
		faults = append(faults, f)
	}
	faults = append(faults, c.lastPowerLoss()...)
	for range c.named.Nodes {
		faults = append(faults, scenario.Fault{Kind: chaos.Stop})
	}
	return sweptScenario(c.named, c.server.Profile, faults, faultTakes)
}
