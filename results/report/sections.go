package report

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers"
	"soak/results/internal/timing"
	"soak/results/words"
)

// measured is one thing that a checker counted.
type measured struct {
	checkers.Measure
	Checker string
}

func (m measured) Missed() bool { return m.Seen < m.Needed }

// Share is how much of a bar is filled, whose middle is the minimum.
func (m measured) Share() percent {
	return percent(min(float64(m.Seen)/float64(m.Needed), 2) * 50)
}

// Coverage is what must have been seen at least.
func (c *collected) Coverage() []measured {
	var out []measured
	for _, m := range c.measures(true) {
		if !slices.ContainsFunc(out, func(o measured) bool { return o.Measure == m.Measure }) { // two checkers may count the same
			out = append(out, m)
		}
	}
	return out
}

// Counted is all else that was counted.
func (c *collected) Counted() []measured { return c.measures(false) }

func (c *collected) measures(needed bool) []measured {
	var out []measured
	for _, v := range c.verdicts() {
		for _, m := range v.Measures {
			if (m.Needed != 0) == needed {
				m.Name = m.Label()
				out = append(out, measured{m, v.Checker})
			}
		}
	}
	return out
}

// matrix counts confirmed faults by kind and by the role of whom they hit.
type matrix struct {
	Roles []string
	Rows  [][]string // the kind, and a count for each role
}

func (c *collected) Matrix() matrix {
	var m matrix
	if c.Run.Attached != nil && c.Run.Attached.BrokenBy == "" {
		return m // nobody aimed at anything
	}
	asked, proven := map[[2]string]int{}, map[[2]string]int{}
	var kinds []string
	for i := range c.faults {
		f := &c.faults[i]
		kind, role := f.Kind, cmp.Or(f.Role, "role unknown")
		kinds, m.Roles = append(kinds, kind), append(m.Roles, role)
		asked[[2]string{kind, role}]++
		if f.Proven() {
			proven[[2]string{kind, role}]++
		}
	}
	slices.Sort(m.Roles)
	m.Roles = slices.Compact(m.Roles)
	slices.Sort(kinds)
	for _, kind := range slices.Compact(kinds) {
		row := []string{kind}
		for _, role := range m.Roles {
			cell, k := "–", [2]string{kind, role}
			if asked[k] > 0 {
				cell = fmt.Sprint(proven[k])
			}
			if asked[k] > proven[k] {
				cell += fmt.Sprintf(" of %d confirmed", asked[k])
			}
			row = append(row, cell)
		}
		m.Rows = append(m.Rows, row)
	}
	return m
}

// recovery is how long writes were not to be had during the faults of one kind, and after them.
type recovery struct {
	Kind          string
	Outages, Back gaps // by length
}

type gaps []Gap

func (g gaps) Median() int64 { return g[len(g)/2].Length() }
func (g gaps) Longest() Gap  { return g[len(g)-1] }

func (c *collected) Recovery() []recovery {
	var out []recovery
	worst, back := c.outages.worst(), map[int]Gap{}
	for _, r := range c.back.Recoveries(cmp.Or(c.outages.to, c.outages.lastSeen)) {
		if c.outages.sent {
			back[r.Fault] = Gap{r.Slowest.String(), r.From, r.To, r.Fault}
		}
	}
	for _, f := range c.outages.faults {
		i := slices.IndexFunc(out, func(r recovery) bool { return r.Kind == f.Kind })
		if i < 0 {
			i = len(out)
			out = append(out, recovery{Kind: f.Kind})
		}
		out[i].Outages = append(out[i].Outages, worst[f.ID])
		if g := back[f.ID]; g.Length() > 0 {
			out[i].Back = append(out[i].Back, g)
		}
	}
	byLength := func(a, b Gap) int { return cmp.Or(cmp.Compare(a.Length(), b.Length()), cmp.Compare(b.Fault, a.Fault)) }
	for _, r := range out {
		slices.SortFunc(r.Outages, byLength)
		slices.SortFunc(r.Back, byLength)
	}
	slices.SortFunc(out, func(a, b recovery) int { return cmp.Compare(a.Kind, b.Kind) })
	return out
}

// Longest is the longest time without an acknowledged write, and Without that without a fault.
func (c *collected) Longest() Gap { return c.outages.longest() }

func (c *collected) Without() Gap { return c.outages.worst()[0] }

// Latency compares that of writes outside and inside of the faults' time, by quantile.
func (c *collected) Latency() [][3]string {
	if c.quiet.N+c.faulty.N == 0 {
		return nil
	}
	out := [][3]string{{"writes", words.Count(c.quiet.N), words.Count(c.faulty.N)}}
	for _, q := range []float64{50, 90, 99, 99.9, 100} {
		name := fmt.Sprintf("p%v", q)
		if q == 100 {
			name = "max"
		}
		out = append(out, [3]string{name, quantile(&c.quiet, q/100), quantile(&c.faulty, q/100)})
	}
	return out
}

func quantile(h *timing.Histogram, q float64) string {
	if h.N == 0 {
		return "–"
	}
	return words.Length(h.Quantile(q))
}
