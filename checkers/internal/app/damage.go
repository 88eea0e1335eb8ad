package app

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// cause is why a record was lost or repeated, and what to do about it. Without evidence for a
// remedy, it has none.
type cause struct{ reason, remedy string }

// damage is one record that was lost, or repeated once.
type damage struct {
	*token
	cause
	fault   *history.Fault // nil: none had hit
	at      int64
	restart *restart // through which it came about; may be nil
	out     *output  // the copy too many

	commit *request // the first beyond a lost record; may be nil

	unexplained bool          // no fault shows why it was lost
	plea        judge.Grounds // the zero value: none
}

// grouped puts the damage of one fault and one cause together, in the order of time.
func grouped(all []damage) (groups [][]damage) {
	for _, d := range all {
		i := slices.IndexFunc(groups, func(g []damage) bool {
			return g[0].fault == d.fault && g[0].cause == d.cause && g[0].plea == d.plea
		})
		if i < 0 {
			groups = append(groups, []damage{d})
		} else if g := groups[i]; g[len(g)-1].token != d.token {
			groups[i] = append(g, d)
		}
	}
	slices.SortStableFunc(groups, func(a, b []damage) int { return cmp.Compare(a[0].at, b[0].at) })
	return groups
}

// accuse reports each group, and returns the damage that no excuse covers.
func (s *story) accuse(kind, harm string, all []damage, steps func(damage) steps) (convicted []damage) {
	for _, group := range grouped(all) {
		a := judge.Anomaly{Violation: s.violation(kind, harm, group, steps(group[0])), Count: int64(len(group))}.Plead(group[0].plea)
		if s.Unexcused(a) {
			convicted = append(convicted, group...)
		}
		s.Suspect(a)
	}
	return convicted
}

// records counts the different ones.
func records(all []damage) int64 {
	seen := map[*token]bool{}
	for _, d := range all {
		seen[d.token] = true
	}
	return int64(len(seen))
}

// were is "1 record was" or "2 records were".
func were(n int64) string {
	if n == 1 {
		return "1 record was"
	}
	return judge.Plural(n, "record") + " were"
}

// violation tells a group by its first record.
func (s *story) violation(kind, harm string, group []damage, steps steps) judge.Violation {
	d, n := group[0], int64(len(group))
	var facts judge.Facts
	if d.At.Topic != "" {
		facts = judge.About(judge.Partition{Topic: d.At.Topic, Partition: d.At.Partition}).At(d.At.Offset, d.At.Offset)
	}
	steps.sort()
	facts.Records, facts.App = n, &judge.AppFacts{Token: s.app.Token(d.Token), Steps: steps, Reason: d.reason, Remedy: d.remedy}
	sentence := fmt.Sprintf("%s %s, beginning with %s", were(n), harm, s.name(d.token))
	if n == 1 {
		sentence = fmt.Sprintf("%s %s: %s", were(n), harm, s.name(d.token))
	}
	v := judge.ShownBy(kind, nil, facts, sentence, d.in)
	if v.Time = d.at; d.fault != nil {
		v.Facts.Cause, v.Time = new(d.fault.ID), d.fault.Effective
	}
	return v
}

// verdict leads with the promise and the count.
func (s *story) verdict(checked []*token, harmed []damage, harm, holds string, missing []string) judge.Verdict {
	v := s.Verdict(int64(len(checked)), "records", holds, missing)
	if v.Outcome == judge.Violated {
		v.Reason = fmt.Sprintf("%s is broken: %s %s, of %d", s.app.Promise, were(records(harmed)), harm, len(checked))
	}
	return v
}

// allowed is the verdict on something that the application has not promised.
func (s *story) allowed(harmed []damage, harm string) judge.Verdict {
	reason := fmt.Sprintf("%s %s, which %s allows", were(records(harmed)), harm, s.app.Promise)
	if len(harmed) == 0 {
		reason = fmt.Sprintf("no record was %s, which %s would allow", harm, s.app.Promise)
	}
	return judge.Verdict{Checker: s.ID(), Outcome: judge.NotApplicable, Reason: reason}
}
