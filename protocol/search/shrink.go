package search

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// shrinker proposes shorter sequences, many at a time: a real server plays them side by side. One
// round finds each cut that can be made alone, and the next tries those together. Cuts first take
// runs of steps, then single steps, and then items and fields. That may free further steps.
type shrinker struct {
	pass     pass
	cuts     [][]int // of the last round
	possible [][]int // each alone; nil: the next round asks that
	trials   int

	noStepCanGo bool // of the best sequence
	gaveUp      bool
	onlyOlder   bool // the last step shows the difference in its version, and not in a newer one
}

type pass int

const (
	ofRuns pass = iota
	ofSteps
	ofDetails
	ofFreedSteps
	ofVersions
	shrunk
)

func (k *shrinker) done() bool {
	const mostTrials = 600
	return k.pass == shrunk || k.gaveUp || k.trials > mostTrials
}

func (q sequence) without(drop func(i int) bool) (kept sequence) {
	for i, s := range q {
		if !drop(i) {
			kept = append(kept, s)
		}
	}
	return kept
}

// sent leaves out the steps that a play has skipped.
func (q sequence) sent(results []result) sequence {
	return q.without(func(i int) bool { return results[i].void && q[i].disruption == "" })
}

func (k *shrinker) candidates(q sequence, o *offer) (all []sequence) {
	const runs = 8
	if k.pass == ofRuns && len(q) <= 2*runs {
		k.pass = ofSteps
	}
	switch k.cuts = nil; {
	case k.done():
		return nil
	case k.pass == ofVersions:
		all = o.inNewerVersions(q)
		if all == nil {
			k.endPass()
		}
		return all
	case k.possible != nil:
		n := len(k.possible)
		for _, some := range [][][]int{k.possible, k.possible[:(3*n+3)/4], k.possible[n/4:], k.possible[:(n+1)/2], k.possible[n/2:], k.possible[:1]} {
			k.cuts = append(k.cuts, slices.Concat(some...))
		}
		k.cuts = slices.CompactFunc(k.cuts, slices.Equal)
	case k.pass == ofDetails:
		for i := range q.countDetails() {
			k.cuts = append(k.cuts, []int{i})
		}
	case k.pass == ofRuns:
		k.cuts = q.stepCuts(len(q) / runs)
	default:
		k.cuts = q.stepCuts(1)
	}
	for _, cut := range k.cuts {
		if k.pass == ofDetails {
			all = append(all, q.withoutDetails(cut))
		} else {
			all = append(all, q.without(func(i int) bool { return slices.Contains(cut, i) }))
		}
	}
	if k.trials += len(all); len(all) == 0 {
		k.endPass()
		return k.candidates(q, o)
	}
	return all
}

// stepCuts are runs of requests, without the last one. Disruptions go together, as each plot costs
// its own restarts. So do the steps of a member or producer, which depend on each other.
func (q sequence) stepCuts(length int) (cuts [][]int) {
	var requests, disrupting []int
	byActor := map[string][]int{}
	for i, s := range q[:max(len(q)-1, 0)] {
		if s.stopsOrStarts() {
			disrupting = append(disrupting, i)
			continue
		}
		// A topic's first life goes only as a whole.
		if s.is(kmsg.CreateTopics) && len(requests) > 1 && length == 1 {
			cuts = append(cuts, slices.Clone(requests))
		}
		if requests = append(requests, i); s.actor != "" {
			byActor[s.actor] = append(byActor[s.actor], i)
		}
	}
	if length == 1 {
		cuts = append(cuts, disrupting)
		for _, actor := range slices.Sorted(maps.Keys(byActor)) {
			cuts = append(cuts, byActor[actor])
		}
		cuts = slices.DeleteFunc(cuts, func(cut []int) bool { return len(cut) == 0 })
	}
	return slices.AppendSeq(cuts, slices.Chunk(requests, length))
}

// learn takes the trials of the last candidates. It returns a shorter sighting, if there is one.
func (k *shrinker) learn(trials []*trial) (shortest *sighting) {
	if k.pass == ofVersions {
		return k.learnVersions(trials)
	}
	var possible [][]int
	for i, t := range trials {
		if t.shown == nil {
			continue
		}
		possible = append(possible, k.cuts[i])
		if shortest == nil || t.shown.steps.size() < shortest.steps.size() {
			shortest = t.shown
		}
	}
	allPlayed := !slices.ContainsFunc(trials, func(t *trial) bool { return !t.inTime })
	if allPlayed && k.possible == nil && len(possible) > 1 {
		k.possible = possible
		return nil
	}
	if shortest != nil {
		k.noStepCanGo = false
	}
	// After the only possible cut of a run or a detail, a further round would rarely find another.
	onlyCut := k.possible == nil && (k.pass == ofRuns || k.pass == ofDetails)
	if allPlayed && (shortest == nil || onlyCut) {
		k.endPass()
	}
	k.possible = nil
	return shortest
}

func (k *shrinker) endPass() {
	if k.pass == ofSteps || k.pass == ofFreedSteps {
		k.noStepCanGo = true
	}
	k.pass++
	if k.pass == ofFreedSteps && k.noStepCanGo {
		k.pass++
	}
}

func (q sequence) size() int { return 1000*len(q) + q.countDetails() }

// essential are fields without which a request would be about something else.
var essential = []string{"Partition", "Name", "Value", "Op", "NumPartitions", "ReplicationFactor", "ResourceType", "Count", "ProtocolType",
	"MemberEpoch", "Transactional", "Offset", "Timestamp", "Key", "Metadata", "MaxWaitMillis", "MinBytes", "ClientSoftwareName", "ClientSoftwareVersion"}

// detailCutter numbers the items and fields that a request can do without.
type detailCutter struct {
	next int
	drop []int
}

func (c *detailCutter) drops() bool {
	c.next++
	return slices.Contains(c.drop, c.next-1)
}

func (c *detailCutter) cut(value any) any {
	switch v := value.(type) {
	case object:
		out := object{}
		for _, f := range v {
			inner := c.cut(f.value)
			if !f.optional() || !c.drops() {
				out = append(out, &field{f.name, inner})
			}
		}
		if plain := plainForm(v, out); plain != nil && c.drops() {
			return plain
		}
		return out
	case list:
		out := list{}
		for i, item := range v {
			inner := c.cut(item)
			_, isBroker := item.(symbol)
			isBroker = isBroker && item.(symbol).name == "broker"
			if len(v) == 1 || isBroker || !c.drops() || i == len(v)-1 && len(out) == 0 {
				out = append(out, inner)
			}
		}
		return out
	}
	return value
}

// plainForm lacks fields that can only go together; nil if the original has none. A topic then
// has no replica assignment, a batch no producer, and a commit no member.
func plainForm(original, cut object) object {
	without := func(names ...string) object {
		return slices.DeleteFunc(slices.Clone(cut), func(f *field) bool { return slices.Contains(names, f.name) })
	}
	switch assigned := original.list("ReplicaAssignment"); {
	case len(assigned) > 0:
		first, _ := assigned[0].(object)
		return without("ReplicaAssignment").with("NumPartitions", int64(len(assigned))).with("ReplicationFactor", int64(len(first.list("Replicas"))))
	case original.find("Sequence") != nil && original.find("Transactional") == nil:
		return without("ProducerID", "ProducerEpoch", "Sequence")
	case original.find("Generation") != nil && original.find("Topics") != nil:
		return without("Generation", "MemberID", "InstanceID")
	}
	return nil
}

func (f *field) optional() bool {
	switch f.value.(type) {
	case bool, int64, string:
		return !slices.Contains(essential, f.name)
	}
	return slices.Contains([]string{"Configs", "ConfigNames", "CurrentLeaderEpoch", "LastFetchedEpoch", "StateFilters", "StatesFilter", "TypesFilter"}, f.name)
}

func (q sequence) cutDetails(c *detailCutter) (out sequence) {
	for _, s := range q {
		copied := *s
		if s.disruption == "" {
			copied.fields = c.cut(s.fields).(object)
		}
		out = append(out, &copied)
	}
	return out
}

func (q sequence) countDetails() int {
	var c detailCutter
	q.cutDetails(&c)
	return c.next
}

func (q sequence) withoutDetails(drop []int) sequence { return q.cutDetails(&detailCutter{drop: drop}) }
