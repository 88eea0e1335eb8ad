package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/history/failure"
	"soak/results/known"
	"soak/results/listing"
	"soak/results/narrate"
	"soak/results/words"
)

// outcomeWords say what a run with each outcome did, and what to do if that is the gate's worst.
var outcomeWords = map[string]struct{ did, advice string }{
	Violated:     {"was violated", "Read how it happened with soak explain. Then fix it, or accept it with soak accept."},
	Crossed:      {"crossed a threshold", "Compare the run with an earlier one: soak compare shows what has changed."},
	Harness:      {"failed in Soak itself", "Correct the cause, and repeat the failed runs. soak doctor checks this machine."},
	Inconclusive: {"was inconclusive", "Read what the run lacked with soak explain, and repeat it."},
	NoData:       {"lacked the data for a threshold", "Move the threshold to a scenario that measures it."},
	NotRun:       {"did not start", "Raise time_budget, or let the gate run to its end."},
	KnownFailure: {"had only accepted failures or gaps", "Fix what is accepted before its entry expires."},
	Holds:        {"held", "This gate has found nothing to fix."},
}

// Short is the gate in a few lines, for the terminal and the top of its page and of summary.md.
func (r *Result) Short() narrate.Summary {
	failures := r.Failures()
	verdict := map[int]listing.Verdict{exitHolds: listing.Holds, exitViolated: listing.Violated}[r.Exit]
	s := narrate.Series(verdict, strings.ToUpper(r.Outcome), r.headline(), r.harms(failures))
	r.addFailures(&s, failures)
	s.Rows = append(s.Rows, r.thresholdRows()...)
	for _, c := range r.Comparisons {
		s.Add(weightOf(c.Outcome), "baseline", c.Name+": "+c.Why)
	}
	s.Add(narrate.Caveat, "gap", r.Missing)
	s.Add(narrate.Caveat, "part", r.Part)
	s.Add(narrate.Caveat, "ended by", r.Interrupted)
	for _, outcome := range []string{Harness, Inconclusive, NotRun} {
		if x := r.firstWith(outcome); x != nil {
			s.Add(narrate.Caveat, "gap", x.sentence())
		}
	}
	r.addLimits(&s)
	s.Add(narrate.Limit, "what to do", r.advice(failures))
	return s
}

// weightOf keeps a threshold or a comparison in every form of the summary, unless it has passed.
func weightOf(outcome string) narrate.Weight {
	switch verdictOf(outcome) {
	case listing.Violated:
		return narrate.Harm
	case listing.Holds:
		return narrate.Main
	}
	return narrate.Caveat
}

func (r *Result) headline() string {
	shares := make([]narrate.Share, len(outcomes))
	for i, outcome := range outcomes {
		shares[i].Did = outcomeWords[outcome].did
		for k := range r.Repetitions {
			if r.Repetitions[k].Outcome == outcome {
				shares[i].Count++
			}
		}
	}
	if r.hasComparison(Regression) {
		return narrate.Shares("run", shares...) + " The results are worse than the baseline's."
	}
	return narrate.Shares("run", shares...)
}

func (r *Result) hasComparison(outcome string) bool {
	return slices.ContainsFunc(r.Comparisons, func(c Comparison) bool { return c.Outcome == outcome })
}

// firstWith returns the first repetition with an outcome, or nil.
func (r *Result) firstWith(outcome string) *Repetition {
	if i := slices.IndexFunc(r.Repetitions, func(x Repetition) bool { return x.Outcome == outcome }); i >= 0 {
		return &r.Repetitions[i]
	}
	return nil
}

func (r *Repetition) sentence() string {
	return fmt.Sprintf("%s, %s: %s", r.Words(), outcomeWords[r.Outcome].did, r.Why)
}

func (r *Result) harms(failures []Failure) (ranks []failure.Rank) {
	for _, f := range failures {
		ranks = append(ranks, f.Rank)
	}
	if ranks == nil && r.firstWith(Violated) != nil { // its run has kept no violation
		return []failure.Rank{failure.UnknownHarm}
	}
	return ranks
}

// addFailures lists what has failed the gate, and then what its known failures have accepted.
func (r *Result) addFailures(s *narrate.Summary, failures []Failure) {
	var failing []string
	for _, f := range failures {
		if f.Known == "" {
			failing = append(failing, f.occurrence()+": "+f.Sentence)
		}
	}
	if x := r.firstWith(Violated); x != nil && failing == nil {
		failing = []string{x.sentence()}
	}
	s.AddFailures(failing)
	for _, f := range failures {
		switch {
		case f.AcceptedAs != "":
			s.Add(narrate.Harm, "accepted", f.occurrence()+known.OtherName(f.ID, f.AcceptedAs)+".")
		case f.Known != "":
			s.Add(narrate.Harm, "accepted", f.occurrence()+".")
		case f.Refused != "":
			s.Add(narrate.Caveat, "not accepted", f.ID+": "+f.Refused)
		}
	}
	for _, k := range r.Known {
		if k.Gap != "" && k.Runs > 0 {
			s.Add(narrate.Caveat, "accepted", fmt.Sprintf("%s had the gap %s.", words.Plural(int64(k.Runs), "run"), k.Gap))
		}
	}
}

// occurrence is as in "records-lost occurred in 1 run of kill (6 records lost, 2 violations)".
func (f *Failure) occurrence() string {
	damage := narrate.Damage(f.Lost, f.Violations)
	if f.Runs > 1 {
		damage = "at worst " + damage
	}
	return fmt.Sprintf("%s occurred in %s of %s (%s)", f.ID, words.Plural(int64(f.Runs), "run"), strings.Join(f.Scenarios, ", "), damage)
}

// addLimits says what the gate's runs have left out, could not judge, or assumed.
func (r *Result) addLimits(s *narrate.Summary) {
	if untested := r.untestedParts(); untested != nil {
		s.Add(narrate.Caveat, "left out", "Soak tested without your "+strings.Join(untested, ", ")+".")
	}
	for _, text := range r.LeftOut {
		s.Add(narrate.Caveat, "left out", "The gate did not run "+text+".")
	}
	var cases []string
	for _, x := range r.rows() {
		if x.Attempt != nil && !x.again && x.Outcome != Violated {
			cases = append(cases, x.Attempt.Cases...)
		}
	}
	s.AddCaveats("run",
		r.runs(func(a *Attempt) bool { return a.LeftOut != "" }),
		r.runs(func(a *Attempt) bool { return slices.ContainsFunc(a.Excused, narrate.Weakens) }), cases)
	rules, assumed := r.judgedFiles()
	for _, text := range rules.Gaps() {
		s.Add(narrate.Caveat, "not judged", text)
	}
	for _, text := range assumed {
		s.Add(narrate.Caveat, "assumed", text)
	}
}

// runs counts the repetitions whose last attempt is such. A violated one needs no caveat.
func (r *Result) runs(such func(*Attempt) bool) (n int64) {
	for _, x := range r.rows() {
		if x.Attempt != nil && !x.again && x.Outcome != Violated && such(x.Attempt) {
			n++
		}
	}
	return n
}

func (r *Result) advice(failures []Failure) string {
	var worst string
	if i := slices.IndexFunc(outcomes, func(o string) bool { return r.firstWith(o) != nil }); i >= 0 {
		worst = outcomes[i]
	}
	switch {
	case worst == Violated && len(failures) > 0 && failures[0].Rank == failure.UnsafeSetting:
		return narrate.CorrectTheSetting
	case worst != Violated && r.hasComparison(Regression):
		return outcomeWords[Crossed].advice
	case r.Outcome == outcomeOfShard:
		return "Join all shards with soak merge."
	case exitOf(worst) != r.Exit:
		worst = ""
	}
	return cmp.Or(outcomeWords[worst].advice, "Provide what is missing above, and try again.")
}
