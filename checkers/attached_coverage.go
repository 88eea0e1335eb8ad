package checkers

import (
	"fmt"
	"slices"

	"soak/chaos"
	"soak/history"
)

// Rows of its coverage that others ask for.
const (
	RowDisturbances = "disturbances"
	RowAcked        = "acknowledged records"
)

// Needed of every run on an attached cluster.
const (
	fewestAcked        = 1000
	fewestDisturbances = 1
)

// attachedCoverage is the coverage of runs on attached clusters: the run must have seen the cluster disturbed, or it has shown nothing that a
// quiet look does not show.
type attachedCoverage struct {
	violations
}

func newAttachedCoverage(s *shared) *attachedCoverage {
	return &attachedCoverage{violations{shared: s, id: Coverage}}
}

// spared reports whether a run can do without a fault: it never began, as a slow server was still busy with
// the one before. An upgrade must be whole.
func spared(f *history.Fault) bool {
	return f.Asked == 0 && chaos.KindOf(f.Kind).Release == chaos.SameRelease
}

func (c *attachedCoverage) Finish() Verdict {
	acked := c.ops.records[history.OK]
	var missing []string
	switch {
	case c.run.HarnessError != "":
		missing = append(missing, "the harness failed: "+c.run.HarnessError)
	case c.run.Interrupted != "":
		missing = append(missing, "the run was interrupted before all records were read back: "+c.run.Interrupted)
	case unfinished(c.run):
		missing = append(missing, "the run did not come to its end")
	}
	disturbed := int64(0)
	for _, f := range c.faults {
		if f.Asked != 0 { // else it never began
			disturbed++
		}
	}
	if disturbed == 0 && len(missing) == 0 {
		missing = append(missing, "nothing was disturbed")
		if c.run.Attached != nil && c.run.Attached.BrokenBy == "" {
			missing[0] += ": restart a broker while Soak watches"
		}
	}
	if acked < fewestAcked {
		missing = append(missing, fmt.Sprintf("acknowledged records %d of %d", acked, fewestAcked))
	}
	// Those that somebody else caused are proven by their being seen.
	missing = append(missing, unproven(slices.DeleteFunc(slices.Clone(c.faults), func(f *history.Fault) bool { return f.Observed || spared(f) }))...)
	for _, f := range c.faults {
		// No other checker sees the topics of others, which may be what never got well.
		if c.run.Attached != nil && !f.Observed && f.Proven() && f.Healed == 0 && f.Error != "" {
			missing = append(missing, fmt.Sprintf("the cluster did not recover from fault %d, %s: %s", f.ID, f.Plain(), f.Error))
		}
	}
	missing = append(missing, c.drains.shortfalls()...)
	v := c.verdict(3, "minimums", "the run saw enough", missing)
	read, wanted := c.drains.counts()
	v.Measures = []Measure{
		{Name: RowDisturbances, Seen: disturbed, Needed: fewestDisturbances},
		{Name: RowAcked, Seen: acked, Needed: fewestAcked},
		{Name: "replicas read to their end", Seen: read, Needed: wanted},
	}
	return v
}
