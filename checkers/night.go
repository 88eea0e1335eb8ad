package checkers

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/records"
	"soak/checkers/internal/resources"
	"soak/history"
	"soak/internal/input/night"
)

// judgeNight sums up the rounds of a night, and judges slow harm.
func judgeNight(dir string, run *history.Run) (*Report, error) {
	j, err := night.Read(dir)
	if err != nil {
		return nil, fmt.Errorf("judging the night in %s: %w", dir, err)
	}
	r := &Report{Format: ReportFormat, Run: run.ID, HarnessError: run.HarnessError, Notes: slices.Clone(run.Notes), Gaps: run.Gaps}
	sum := nightSum{of: map[string]*checkerSum{}}
	var avoidedBugs []string
	for i := range j.Done {
		round := &j.Done[i]
		if err := sum.add(round); err != nil {
			return nil, fmt.Errorf("judging the night in %s: round %d of %s: %w", dir, round.Number, night.File, err)
		}
		r.Gaps = history.AddGaps(r.Gaps, round.Gaps...)
		avoidedBugs = union(avoidedBugs, round.AvoidedBugs)
		r.NotOffered, r.Avoided = union(r.NotOffered, round.NotOffered), union(r.Avoided, round.Avoided)
	}
	harms, slow := resources.OfNight(run, j)
	for _, v := range harms {
		sum.checker(resources.ResourcesID).violate(Totals{Violations: 1, Kinds: map[string]int64{v.Kind: 1}}, v)
	}
	r.Rounds, r.SlowHarm = sum.words(j), slow
	sum.checker(Coverage)
	if judge.HasJudgedSettings(run) {
		r.Verdicts = OfSettings(judge.TraitsOf(run).Unsafe).Verdicts
	}
	for _, id := range sum.order() {
		v := sum.of[id].verdict()
		if id == Coverage {
			v = sum.coverage(run, j, r.Rounds)
		}
		r.Verdicts = append(r.Verdicts, v)
	}
	if len(avoidedBugs) > 0 {
		r.Verdicts = append(r.Verdicts, judge.AvoidedVerdict(avoidedBugs))
	}
	if r.conclude(); r.Outcome == Holds {
		r.Sentence = r.Rounds + judge.ExcusedWords(r.Verdicts)
	}
	r.Unsafe = judge.TraitsOf(run).Unsafe
	if j.Torn {
		r.Notes = append(r.Notes, history.Notes{Truncated: []string{night.File}}.Lines()...)
	}
	return r, nil
}

func union(all, more []string) []string {
	for _, text := range more {
		if !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return all
}

// nightSum is what the rounds add up to.
type nightSum struct {
	of                                      map[string]*checkerSum
	held, violated, judged, faults, records int64
	undecided                               string // the first possible harm that a round has left open
}

// checkerSum is one checker in all rounds.
type checkerSum struct {
	Verdict
	held, open int64 // rounds
}

func (s *nightSum) checker(id string) *checkerSum {
	if s.of[id] == nil {
		s.of[id] = &checkerSum{Verdict: Verdict{Checker: id, CheckedWhat: "rounds"}}
	}
	return s.of[id]
}

// order is that of any report. Checkers that this version lacks come last.
func (s *nightSum) order() (ids []string) {
	for _, e := range shipped {
		if s.of[e.ID] != nil {
			ids = append(ids, e.ID)
		}
	}
	return union(ids, slices.Sorted(maps.Keys(s.of)))
}

func (s *nightSum) add(r *night.Round) error {
	s.held += int64(judge.Btoi(r.Outcome == night.Holds))
	s.violated += int64(judge.Btoi(r.Outcome == night.Violated))
	s.judged += int64(judge.Btoi(r.IsJudged()))
	s.records += r.Records
	for _, n := range r.Faults {
		s.faults += int64(n)
	}
	for _, id := range r.Held {
		s.checker(id).held++
	}
	for _, id := range r.Open {
		s.checker(id).open++
	}
	shown := false
	for _, found := range slices.Concat(r.Broken, r.Noted) {
		var v Verdict
		text, err := json.Marshal(found)
		if err = cmp.Or(err, json.Unmarshal(text, &v)); err != nil {
			return err
		}
		if at := slices.IndexFunc(v.Excused, MayBeHarm); at >= 0 && !r.IsJudged() && s.undecided == "" {
			s.undecided = fmt.Sprintf("round %d saw possible harm: %s; %s", r.Number, v.Excused[at].Example, v.Excused[at].Why)
		}
		s.checker(v.Checker).add(v, r.Number)
		shown = shown || len(v.Violations) > 0
	}
	if r.Outcome == night.Violated && !shown {
		return errors.New("it is violated, and has no violation")
	}
	return nil
}

func (c *checkerSum) add(v Verdict, round int) {
	c.Differences = union(c.Differences, v.Differences)
	for _, x := range v.Excused {
		same := func(y Excused) bool { return x.Kind == y.Kind && x.Excuse == y.Excuse && x.Ruling == y.Ruling }
		if i := slices.IndexFunc(c.Excused, same); i >= 0 {
			c.Excused[i].Count, c.Excused[i].To, c.Excused[i].Place = c.Excused[i].Count+x.Count, x.To, "several places"
			c.Excused[i].AddCodes(x.Codes)
		} else {
			x.Example = fmt.Sprintf("in round %d: %s", round, x.Example)
			c.Excused = append(c.Excused, x)
		}
	}
	if len(v.Violations) == 0 {
		return
	}
	for i := range v.Violations {
		x := &v.Violations[i]
		x.Facts.Round = round
		if slices.ContainsFunc(c.Violations, func(y Violation) bool { return x.Kind == y.Kind }) {
			x.Evidence, x.Operations = nil, nil // a week's verdict must stay small
		}
	}
	c.Checked++
	c.violate(v.Totals, v.Violations...)
}

func (c *checkerSum) violate(more Totals, found ...Violation) {
	c.Violations = append(c.Violations, found...)
	all := &c.Totals
	if all.Violations += more.Violations; all.Kinds == nil {
		all.Kinds = map[string]int64{}
	}
	for kind, n := range more.Kinds {
		all.Kinds[kind] += n
	}
	if lost := more.Lost; lost.Records > 0 {
		all.Lost = Lost{Records: all.Lost.Records + lost.Records, Partitions: union(all.Lost.Partitions, lost.Partitions),
			From: cmp.Or(all.Lost.From, lost.From), To: lost.To}
	}
}

// verdict is never inconclusive. That outcome costs only its round, and coverage counts those.
func (c *checkerSum) verdict() Verdict {
	v := c.Verdict
	v.Checked += c.held
	switch {
	case len(v.Violations) > 0:
		v.Outcome, v.Reason = Violated, v.Violations[0].Sentence
		if round := v.Violations[0].Facts.Round; round > 0 {
			v.Reason = fmt.Sprintf("in round %d: %s", round, v.Reason)
		}
		v.Measures = []Measure{{Name: "violations", Seen: v.Totals.Violations}}
		return v
	case c.held > 0:
		v.Outcome, v.Reason = Holds, "holds in "+judge.Plural(c.held, "round")
	default:
		v.Outcome, v.Reason = NotApplicable, "judged no round"
	}
	if c.open > 0 {
		v.Reason += fmt.Sprintf(", and is inconclusive in %d", c.open)
	}
	return v
}

// words count the rounds: "42 of 48 rounds hold, 1 is violated, 5 were not run".
func (s *nightSum) words(j *night.Journal) string {
	parts := []string{fmt.Sprintf("%d of %s hold", s.held, judge.Plural(int64(j.Rounds), "round"))}
	done := int64(len(j.Done))
	for _, more := range []struct {
		n    int64
		what string
	}{{s.violated, "violated"}, {done - s.held - s.violated, "not judged"}, {int64(j.Rounds) - done, "not run"}} {
		if more.n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", more.n, more.what))
		}
	}
	return strings.Join(parts, ", ")
}

// coverage wants all rounds run, nine in ten judged, and none that left possible harm undecided.
// The end must be judged too: a cluster that is stuck fails each later round's set-up.
func (s *nightSum) coverage(run *history.Run, j *night.Journal, rounds string) Verdict {
	planned, done, judged := int64(j.Rounds), len(j.Done), s.judged
	needed := planned - planned/10
	v := Verdict{Checker: Coverage, Reason: rounds, Checked: int64(done), CheckedWhat: "rounds", Measures: []Measure{
		{Name: "rounds", Seen: int64(done), Needed: planned}, {Name: "judged rounds", Seen: judged, Needed: needed},
		{Name: RowDisturbances, Seen: s.faults}, {Name: RowAcked, Seen: s.records},
	}}
	open := func(r night.Round) bool { return !r.IsJudged() }
	// Only the last round may restart the old node, so no other can stand in for its look at old data.
	unverified := done > 0 && open(j.Done[done-1]) && !slices.Contains(j.Done[done-1].Held, records.OldData.ID)
	switch {
	case done < j.Rounds || run.HarnessError != "" || run.Interrupted != "":
	case judged < needed:
		v.Reason += "; nine in ten must be judged"
	case unverified || j.Done[done-1].Outcome == night.Unjudged || done > 1 && open(j.Done[done-1]) && open(j.Done[done-2]):
		v.Reason += "; the night's end is not judged"
	case s.undecided != "":
		v.Reason += "; " + s.undecided
		return v
	default:
		v.Outcome = Holds
		return v
	}
	for _, r := range slices.Backward(j.Done) {
		if open(r) {
			v.Missing = []string{v.Reason, fmt.Sprintf("round %d: %s", r.Number, r.Why)}
			break
		}
	}
	return v
}
