package scenario

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/servers"
	"soak/workloads/workload"
)

// leastSegment is the smallest segment that Kafka takes, from 4.0 on.
const leastSegment = 1 << 20

// outsideMetadata is the load on a foreign server's topics: every four seconds it deletes one and
// creates it again, also while a node is down. Then the topic is left alone for 36 s, in which each
// replica must get in sync.
var outsideMetadata = Metadata{Rate: 1, Clients: 2, Names: 10}

// A server that is not made for tests takes its time: a broker of Kafka starts in five to ten seconds,
// and a request that nobody answers is given up after thirty.
const (
	outsidePeriod  = 30 * time.Second
	outsideLasting = 40 * time.Second
)

// AdviceOnProfile is for a part that a server, its profile or the driver rules out.
const AdviceOnProfile = "complete the profile (docs/profiles.md), or choose another driver or scenario"

var unsynced = Cause{
	Why:    "the profile does not promise that the server syncs what it acknowledges",
	Advice: "if it does, write disk: {synced: true} into the profile",
}

// ForProfile is the scenario for a server that is only seen from outside, and notes of what it
// leaves out: the load that only the reference broker's metadata is made for, and faults that
// cannot be brought about. A node's session is at least as long as the server bears. Faults that
// wait for an event which such a server does not report come at their time.
func (s *Scenario) ForProfile(p servers.Profile, can chaos.Capabilities) (*Scenario, []string) {
	s = s.InLayout(p)
	c := s.clone()
	c.SessionTimeout = max(c.SessionTimeout, p.Session)
	c.Workloads.Autocreate, c.Workloads.Consume.StaleEpochs = Autocreate{}, false
	if c.Workloads.Metadata.Rate > 0 {
		c.Workloads.Metadata = outsideMetadata
	}
	for i := range c.Topics {
		if t := &c.Topics[i]; t.SegmentBytes > 0 {
			t.SegmentBytes = max(t.SegmentBytes, leastSegment)
		}
	}
	for _, w := range c.Workloads.Active() {
		if settings, compacts := w.Settings.(workload.Compacting); compacts && p.PromptCompaction {
			c.Workloads = c.Workloads.With(w.Name, settings.ExpectCompaction())
		}
	}
	if !p.Exact || p.Retention == 0 {
		c.doWithout(workload.SizeRetention)
	}
	var left []string
	cannot := func(kind string) bool {
		if can.Has(kind) && c.HasRoomFor(kind) {
			return false
		}
		if !slices.Contains(left, kind) {
			left = append(left, kind)
		}
		return true
	}
	for i := 1; c.Adapt && i < len(c.Faults); i++ { // what was to overlap a missing fault must not overlap an earlier one
		if before := c.Faults[i-1]; cannot(before.Kind) && c.Faults[i].When == "" {
			c.Faults[i].Overlap = c.Faults[i].Overlap && before.Overlap
		}
	}
	c.Faults = slices.DeleteFunc(c.Faults, func(f Fault) bool { return cannot(f.Kind) })
	c.Mix.Kinds = slices.DeleteFunc(slices.Clone(c.Mix.Kinds), cannot)
	if c.dropUnnamedFiles() {
		left = append(left, chaos.BitRot+" of other files than segments")
	}
	c.AddGaps(s, Cause{Why: "this server cannot have it", Advice: AdviceOnProfile, Can: can})
	unsafe := !p.Syncs() && c.dropPowerLosses()
	c.AddGaps(s, unsynced)
	if len(c.Mix.Kinds) == 0 {
		c.Mix = Mix{}
	} else {
		c.Mix.Moves, c.Mix.Watched = c.Mix.MovesBeside(), can.Has(chaos.DiskFull)
		c.Mix.Period = Fixed(max(c.Mix.Period.In(c.ElectionInterval), outsidePeriod))
		c.Mix.Lasting, c.Mix.Aimed = outsideLasting, 0 // the moments that are aimed at need a node's events
		c.Mix.LeakRounds = 0                           // too short for a server that keeps idle connections for minutes
	}
	notes := c.dropUnseenMoments()
	c.noteLeftOut(s)
	if left != nil {
		notes = append(notes, noteNoFaults+strings.Join(left, ", "))
	}
	if unsafe && c.Nodes == 1 {
		notes = append(notes, noteOnlyPower)
	} else if unsafe {
		notes = append(notes, notePowerLosses)
	}
	if note := c.fitMinimums(s); note != "" {
		notes = append(notes, note)
	}
	return c, notes
}

// dropUnseenMoments lets the faults that wait for an audit event come at their time, and says so.
func (s *Scenario) dropUnseenMoments() (notes []string) {
	for i := range s.Faults {
		f := &s.Faults[i]
		if f.When == "" || f.When == WhenISRShrunk || f.When == WhenLeaderChanged || f.Awaited() != "" || f.AimedAt() != "" {
			continue
		}
		note := fmt.Sprintf("faults do not wait for %s on this server: see \"Aimed faults\" in docs/faults.md", f.When)
		if !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
		f.When = ""
	}
	return notes
}

// Lengthen has the load last so long at least, and reports whether it did not already.
func (s *Scenario) Lengthen(least time.Duration) bool {
	intervals := int((least + s.ElectionInterval - 1) / s.ElectionInterval)
	switch {
	case s.OnlySearches():
		return false
	case s.Duration > 0 && s.Duration < least:
		s.Duration = least
	case s.Duration == 0 && s.Intervals < intervals:
		s.Intervals = intervals
	default:
		return false
	}
	return true
}
