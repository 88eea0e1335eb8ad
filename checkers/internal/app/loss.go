package app

import (
	"fmt"
	"math"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// NoLossID is the id in verdicts.
const NoLossID = "app-no-loss"

// NoLoss is a line of the table of checkers.
var NoLoss = &judge.Entry{
	Info: judge.Info{
		ID: NoLossID, Family: NoLossID,
		Short: "the application loses no record",
		What:  "every record that the application was given is in its output",
	},
	Needs: judge.OfApp,
	Kinds: judge.Kinds{judge.KindAppLost: "records app"},
	New:   func(b judge.Base) judge.Checker { return &noLoss{newStory(b)} },
}

type noLoss struct{ story }

func (c *noLoss) Finish() judge.Verdict {
	if c.settle(); c.app.Count != "" {
		return c.countsInstead("the loss")
	}
	lost := c.losses()
	if c.app.Promise == history.AtMostOnce {
		return c.allowed(lost, "lost")
	}
	c.plead(lost)
	c.correctCauses(lost)
	convicted := c.accuse(judge.KindAppLost, "lost", lost, c.lossSteps)
	owed := c.owedUpTo(c.done)
	holds, missing := fmt.Sprintf("all %d records are in the output", len(owed)), c.unfinished()
	for _, place := range c.app.Outputs {
		has := within(owed, place)
		switch lacking, late := c.lackedInCalm(place); {
		case len(missing) > 0:
		case place == c.app.DeadLetters:
			holds += c.deadLetters(has)
		case 2*late > lacking:
			missing = append(missing, fmt.Sprintf("%s got its records only after the calm phase, so a loss there would not show; raise --patience", place))
		case len(has) == 0:
			missing = append(missing, place+" got no record, so a loss there would not show; give a --sample that reaches it, or name it with --topic")
		case lacking > 0:
			holds += fmt.Sprintf("; %s gets only some of them (%d), so one that it lacks is not counted", place, len(has))
		}
	}
	parked := slices.DeleteFunc(slices.Clone(owed), func(t *token) bool { return t.parked == "" || !c.missing(t) })
	missing = append(missing, unnamedDeadLetters(parked)...)
	v := c.verdict(owed, convicted, "lost", holds, missing)
	if v.Outcome == judge.Violated {
		v.Reason += c.waited("; Soak waited %s for them (--patience)")
	}
	return v
}

// unnamedDeadLetters says that records have ended in a topic that is no output. Only the user knows
// whether anybody reads them there.
func unnamedDeadLetters(parked []*token) []string {
	if len(parked) == 0 {
		return nil
	}
	const format = "%s not in the output, but in %s; if that topic has dead letters, name it with --dead-letters"
	return []string{fmt.Sprintf(format, were(int64(len(parked))), parked[0].parked)}
}

func within(tokens []*token, place string) []*token {
	return slices.DeleteFunc(slices.Clone(tokens), func(t *token) bool { return t.count(place, nil) == 0 })
}

// deadLetters counts them. A valid record among them is not lost, but somebody must replay it.
func (s *story) deadLetters(all []*token) string {
	valid := slices.DeleteFunc(slices.Clone(all), func(t *token) bool { return t.Invalid })
	switch {
	case len(all) == 0:
		return fmt.Sprintf("; %s got none of them, so that path is untested (--invalid)", s.app.DeadLetters)
	case len(valid) == 0:
		return fmt.Sprintf("; %s has the %d invalid ones", s.app.DeadLetters, len(all))
	}
	return fmt.Sprintf("; %s has %d of them, and %d of these are valid, beginning with %s", s.app.DeadLetters, len(all), len(valid), s.name(valid[0]))
}

// lackedInCalm counts the tokens of the calm phase that an output did not have at its end, and
// those of them that came later. It leaves out the samples that never go there.
func (s *story) lackedInCalm(place string) (lacking, late int) {
	goes := map[int]bool{}
	for _, t := range within(s.ordered, place) {
		goes[t.Sample] = true
	}
	for _, t := range s.calmTokens() {
		if goes[t.Sample] && t.count(place, func(o output) bool { return o.Complete <= s.calm.Complete }) == 0 {
			lacking++
			late += judge.Btoi(t.count(place, nil) > 0)
		}
	}
	return lacking, late
}

// losses are the missing tokens that the application has dealt with. Later ones may still wait.
func (s *story) losses() (all []damage) {
	for _, t := range s.owedUpTo(s.done) {
		if s.missing(t) && t.parked == "" && s.app.Count == "" {
			all = append(all, s.explainLoss(s.skippedHalf(t)))
		}
	}
	return all
}

// plead gives each loss the grounds that may excuse it.
func (s *story) plead(lost []damage) {
	unexplained := slices.DeleteFunc(slices.Clone(lost), func(d damage) bool { return !d.unexplained || d.inputLost })
	// An application may look a record up before it decides to drop it.
	looksUp := slices.ContainsFunc(unexplained, func(d damage) bool { return len(d.stores) > 0 })
	clustered, owed := map[*token]bool{}, len(s.owedUpTo(s.done))
	for _, group := range grouped(lost) {
		if group[0].unexplained || !noChance(group, len(unexplained), owed) {
			continue
		}
		for _, d := range group {
			clustered[d.token] = true
		}
	}
	for i := range lost {
		d := &lost[i]
		intended := len(d.sends)+len(d.outs) > 0 || len(d.stores) > 0 && !looksUp
		switch aborted := s.abortedBySoak(d.token); {
		case d.inputLost:
			d.plea = judge.Grounds{Excuse: judge.ExcuseInputLost, Place: d.At.Topic, Why: "the cluster has lost it from the input"}
		case aborted != nil:
			d.plea = abortedGrounds(aborted)
		case len(unexplained) > 0 && !intended && !clustered[d.token]:
			d.plea = judge.Grounds{Excuse: judge.ExcuseFilter, Place: "the application",
				Why: fmt.Sprintf("no fault explains why %s is missing, so the application may filter", s.name(unexplained[0].token))}
		}
	}
}

func abortedGrounds(e *event) judge.Grounds {
	return judge.Grounds{Excuse: judge.ExcuseSoakAborted, Place: "the transactional id " + e.Detail,
		Why: "Soak aborted its transaction after a kill, and the application then tried to commit it"}
}

// noChance reports whether the losses of one fault lie too close together for a filter that has
// dropped so few of the others. It bounds the chance of that by the binomial distribution.
func noChance(group []damage, filtered, owed int) bool {
	const (
		fewest = 5
		margin = 3 // on the filter's rate, which is known from few records
		chance = 1e-4
	)
	k, span := len(group), group[len(group)-1].Token-group[0].Token+1
	rate := min(1, margin*float64(filtered+1)/float64(owed))
	bound := math.Log(float64(owed)) // any token may begin such a stretch
	for i := range k {
		bound += math.Log(rate * float64(span-i) / float64(k-i))
	}
	return k >= fewest && bound < math.Log(chance)
}

// abortedBySoak finds the application's attempt to commit the token's transaction; nil if it made
// none after Soak had aborted it.
func (s *story) abortedBySoak(t *token) *event {
	if len(t.sends) == 0 {
		return nil
	}
	last := t.sends[len(t.sends)-1]
	endsIt := func(c request) bool {
		return c.Request == history.RequestEndTxn && c.Abort && c.Boot == last.Boot && c.Invoke > last.Invoke
	}
	if !last.batch.Transactional || last.Outcome != history.OK || slices.ContainsFunc(s.commits, endsIt) {
		return nil
	}
	return s.firstEvent(last.Invoke, judge.Never, func(e *event) bool {
		return e.Change == history.AppCommitsAborted && e.Producer == last.batch.Producer
	})
}
