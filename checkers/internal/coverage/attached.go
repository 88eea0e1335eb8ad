package coverage

import (
	"cmp"
	"fmt"
	"slices"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// Rows of its coverage that others ask for.
const (
	RowDisturbances = "disturbances"
	RowAcked        = "acknowledged records"
)

// Needed of every run on a cluster that is seen from outside, whatever its scenario asks for.
const (
	fewestAcked        = 1000
	fewestDisturbances = 1
)

// attachedCoverage is the coverage of runs on profiles and attached clusters. Their nodes report no
// leader checks, so intervals are counted by time.
type attachedCoverage struct {
	*coverage
	releases releases
}

func newAttachedCoverage(b judge.Base) judge.Checker {
	return &attachedCoverage{coverage: newCoverage(b)}
}

func (c *attachedCoverage) Operation(op *history.Operation) {
	c.coverage.Operation(op)
	if judge.Upgrades(c.Run) {
		c.releases.add(op)
	}
}

// spared reports whether a fault is left to the minimums: it never began, as a slow server was
// still busy with the one before. An upgrade must be complete, and no other fault stands in for
// one of requests.
func spared(f *history.Fault) bool {
	return f.Asked == 0 && f.Request == "" && chaos.KindOf(f.Kind).Release == chaos.SameRelease
}

func (c *attachedCoverage) Finish() judge.Verdict {
	var missing []string
	switch {
	case c.Run.HarnessError != "":
		missing = append(missing, "the harness failed: "+c.Run.HarnessError)
	case c.Run.Interrupted != "":
		missing = append(missing, "the run was interrupted before all records were read back: "+c.Run.Interrupted)
	case judge.Unfinished(c.Run):
		missing = append(missing, "the run did not come to its end")
	default:
		missing = c.undisturbed()
	}
	missing = append(decisiveObstacles(c.Run), missing...)
	found, rows := c.situations.search(), c.minimums()
	missing = append(missing, untestedSettings(c.Run)...)
	missing = append(missing, found.missing...)
	for _, m := range rows {
		if m.Seen < m.Needed && (m.Name != RowDisturbances || m.Seen > 0) { // that there was none is said above
			missing = append(missing, fmt.Sprintf("%s %d of %d", m.Label(), m.Seen, m.Needed))
		}
	}
	missing = append(missing, c.failedFaults()...)
	missing = append(missing, c.Shortfalls()...)
	read, wanted := c.Drains().Counts()
	rows = slices.Concat(rows, []judge.Measure{{Name: rowReplicas, Seen: read, Needed: wanted}}, found.rows, c.releases.rows(c.Faults(), c.Run.NodeIDs()))
	v := c.Verdict(int64(len(rows)), "minimums", found.holds(), missing)
	v.Situations = found.shown
	v.Measures = rows
	c.countPairs(&v)
	return v
}

// disturbances counts the faults that began: all, and Soak's own of brokers.
func (c *attachedCoverage) disturbances() (all, own int64) {
	for _, f := range c.Faults() {
		if f.Asked != 0 {
			all, own = all+1, own+int64(judge.Btoi(!f.Observed && f.Request == ""))
		}
	}
	return all, own
}

// undisturbed says why the run has shown nothing that a look at a quiet cluster does not.
func (c *attachedCoverage) undisturbed() []string {
	all, own := c.disturbances()
	t := c.Traits()
	switch {
	case all == 0 && t.OnlyWatched:
		return []string{"nothing was disturbed: restart a broker while Soak watches"}
	case all == 0:
		return []string{"nothing was disturbed"}
	case own == 0 && t.FaultsAwaitSync && !t.OnlyWatched:
		return []string{"Soak broke no broker, as it waits until all replicas are in sync: run for longer, while nobody else disturbs the cluster"}
	}
	return nil
}

// minimums are the two rows that every run has, and those that its scenario asks for.
func (c *attachedCoverage) minimums() []judge.Measure {
	m := c.Run.Minimums
	disturbed, _ := c.disturbances()
	leastAcked := fewestAcked
	if c.Run.TimeLimit > 0 { // a small test proves only what its scenario asks
		leastAcked = 1
	}
	rows := []judge.Measure{
		{Name: RowDisturbances, Seen: disturbed, Needed: int64(max(fewestDisturbances, m.Faults))},
		{Name: RowAcked, Seen: c.Operations().Records(history.OK), Needed: int64(max(leastAcked, m.AckedRecords))},
	}
	if c.Run.Version == judge.FirstOutside { // it left the other minimums as they are for the reference broker's load
		return rows
	}
	steady := c.Run.Phase("steady")
	for _, row := range c.measures(steady.Start, steady.Start != 0) {
		switch row.Name {
		case rowFaults, RowAcked, rowReplicas:
			continue
		case rowIntervals:
			load := max(0, cmp.Or(c.Run.Phase("faults").End, steady.End)-steady.Start)
			row.Seen, row.Needed = load/max(1, c.Run.ElectionInterval), int64(m.Intervals)
		}
		if row.Needed > 0 {
			rows = append(rows, row)
		}
	}
	return rows
}

// missedItsCall reports whether an optional fault of a profile's disk has met no call. It is
// recorded all the same, as it may have restarted its node.
func (c *attachedCoverage) missedItsCall(f *history.Fault) bool {
	waits := f.Point != "" || chaos.Needs(f.Kind, chaos.DiskCalls|chaos.CrashPoints)
	return waits && !f.Proven() && c.Run.Schedule != nil && slices.Contains(c.Run.Schedule.Optional, f.ID)
}

func (c *attachedCoverage) failedFaults() []string {
	// Those that somebody else caused are proven by their being seen.
	missing := unproven(slices.DeleteFunc(slices.Clone(c.Faults()), func(f *history.Fault) bool { return f.Observed || spared(f) || c.missedItsCall(f) }))
	return append(missing, unhealed(c.Faults())...)
}
