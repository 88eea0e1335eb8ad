package inspect

import (
	"fmt"
	"maps"
	"slices"

	"soak/internal/text/english"
)

// These checks are about writes that stop without one rack. They go by where replicas are
// assigned, whichever of them are in sync now.

// crowded is the rack without which a partition has too few replicas for writes, "" if there is
// none. Other checks find a partition that is all in one rack, or can spare no replica at all.
func (c *cluster) crowded(t *topic, p *partition, racks racks) string {
	if _, known := c.minISR(t); racks == nil || !known || len(p.replicas) != p.target || p.target < 2 || racks.same(p.replicas) {
		return ""
	}
	need, held := c.needs(t, p), map[string]int{}
	for _, id := range p.replicas {
		if rack := racks[id]; rack != "" {
			if held[rack]++; len(p.replicas) > need && len(p.replicas)-held[rack] < need {
				return rack
			}
		}
	}
	return ""
}

func rackStops(c *cluster) *Finding {
	racks, byRack := c.racks(), map[string]int{}
	places, _ := c.partitionsWhere(func(t *topic, p *partition) bool {
		rack := c.crowded(t, p, racks)
		if rack != "" {
			byRack[rack]++
		}
		return rack != ""
	})
	if len(places) == 0 {
		return nil
	}
	f := &Finding{
		Title:      have(len(places), "partition", "falls", "fall") + " below " + minISR + " without one rack",
		Why:        "While that rack is unavailable, " + c.refusedWrites() + ". Records that only its replicas have acknowledged are lost with it.",
		Fix:        "Put brokers into a third rack, and one replica of each partition into each rack. With two racks it takes four replicas, two in each.",
		Partitions: places,
	}
	for _, rack := range slices.Sorted(maps.Keys(byRack)) {
		f.Details = append(f.Details, fmt.Sprintf("without rack %s: %s", rack, english.Count(byRack[rack], "partition")))
	}
	if racks.count() >= enoughReplicas {
		f.Fix, f.Commands = c.reassign("Spread the replicas of each over three racks.")
	}
	return f
}

// refusedWrites is what clients meet below min.insync.replicas. From 3.7 on the high watermark
// stands still there (KIP-966).
func (c *cluster) refusedWrites() string {
	if c.redpanda || c.release.before(3, 7) {
		return "producers with acks=all get NOT_ENOUGH_REPLICAS"
	}
	return "producers with acks=all get NOT_ENOUGH_REPLICAS, and consumers get no new records"
}

func rackQuorum(c *cluster) *Finding {
	if c.quorum == nil || len(c.quorum.Voters) < 3 { // few-controllers has those
		return nil
	}
	racks := c.racks()
	held := c.losesQuorum(func(id int32) string { return racks[id] }, nil)
	if len(held) == 0 {
		return nil
	}
	f := &Finding{
		Title: "the controllers lose their majority without one rack",
		Why:   "While that rack is unavailable, no partition gets a new leader. So all that were led there stop.",
		Fix:   "Spread the controllers over three racks.",
	}
	for _, rack := range slices.Sorted(maps.Keys(held)) {
		f.Details = append(f.Details, fmt.Sprintf("rack %s has %s (%s) of %d", rack, english.Count(len(held[rack]), "controller"), english.List(held[rack]), len(c.quorum.Voters)))
		f.Brokers = append(f.Brokers, held[rack]...)
	}
	return f
}

func (r racks) count() int { return len(slices.Compact(slices.Sorted(maps.Values(r)))) }

// spread takes a replica off a crowded rack, if another rack has none. The first one leads, and
// stays.
func (r racks) spread(replicas []int32, crowded string) []int32 {
	used := racks{}
	for _, id := range replicas {
		if r[id] != "" {
			used[id] = r[id]
		}
	}
	for i := len(replicas) - 1; i > 0 && used.count() < r.count(); i-- {
		if r[replicas[i]] == crowded {
			return slices.Delete(replicas, i, i+1)
		}
	}
	return replicas
}

// unknownRacks names the nodes that the checks of racks could not place.
func (l *looker) unknownRacks() {
	racks := l.c.racks()
	if racks == nil {
		return
	}
	var unknown []int32
	for _, b := range l.c.brokers {
		unknown = append(unknown, b.ID)
	}
	if l.c.quorum != nil {
		unknown = append(unknown, l.c.quorum.Voters...)
	}
	unknown = slices.DeleteFunc(sorted(append(unknown, l.c.away()...)), func(id int32) bool { return racks[id] != "" })
	if len(unknown) > 0 {
		l.gap("the racks of the nodes "+english.List(unknown), "only brokers that are up and have broker.rack tell theirs", "")
	}
}
