package report

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"soak/checkers"
	"soak/internal/text/english"
	"soak/results/narrate"
	"soak/results/words"
)

// Summary is the head of the page.
func (c *collected) Summary() narrate.Summary {
	if c.Report == nil {
		return narrate.Summary{Headline: "This run has no verdict yet."}
	}
	return c.Narrator().Summary(c.Report, time.Duration(c.outages.longest().Length()))
}

// Sentence is the verdict for somebody who knows nothing of the checkers.
func (c *collected) Sentence() string {
	if c.Report == nil {
		return "This run has no verdict yet. It ended before the checkers could judge it."
	}
	if c.Run.App != nil {
		return c.appSentence()
	}
	switch c.Report.Outcome {
	case checkers.Violated:
		sentence := c.Report.Sentence
		if first := c.first(); first != nil {
			sentence = narrate.Deed(first.V)
		}
		return "The cluster broke a guarantee: " + sentence + "."
	case checkers.Holds:
		if c.Run.OnlySearches() {
			return "The search found no violation: " + c.Report.Sentence + "."
		}
		return c.holdsSentence() + c.leftOut()
	}
	missing := english.Join(c.Report.AllGaps(), "; ", func(gap checkers.Gap) string { return gap.What })
	return "The run covered too little for a verdict: " + cmp.Or(words.Shorten(missing, 400), c.Report.Sentence) + "." + c.leftOut()
}

func (c *collected) leftOut() string {
	if c.Report.LeftOut == "" {
		return ""
	}
	return " The run was not the whole scenario: " + c.Report.LeftOut + "."
}

// Narrator words the run's findings.
func (c *collected) Narrator() narrate.Narrator {
	return narrate.Narrator{Run: c.Run, Faults: c.faults}
}

// Because is what else a stranger must know of the verdict.
func (c *collected) Because() []string {
	var out []string
	if c.Run.HarnessError != "" {
		out = append(out, "The harness failed: "+c.Run.HarnessError)
	}
	if c.Run.Interrupted != "" {
		out = append(out, "The run was ended early by "+c.Run.Interrupted+".")
	}
	switch {
	case c.Report == nil:
		return append(out, "To judge it, run soak check.")
	case c.Report.Outcome == checkers.Violated && c.Run.App != nil:
		return append(out, c.appBecause()...)
	case c.Report.Outcome == checkers.Violated:
		return append(out, c.circumstances(), c.lostInAll())
	case c.Report.Outcome == checkers.Holds:
		if tested := narrate.Tested(c.Report); len(tested) > 0 {
			out = append(out, "Tested: "+strings.Join(tested, "; ")+".")
		}
		return append(out, c.unacknowledged())
	}
	return append(out, "No violation was found.", "What to do: "+strings.Join(c.Narrator().Advice(c.Report), "; ")+".")
}

// first is the earliest violation of the first checker that found one.
func (c *collected) first() *finding {
	if broken := c.broken(); len(broken) > 0 {
		return &finding{broken[0].Checker, narrate.Earliest(broken[0])}
	}
	return nil
}

// circumstances tell when that was, and how many violations there are.
func (c *collected) circumstances() string {
	first := c.first()
	if first == nil {
		return ""
	}
	var parts []string
	if when := c.Narrator().When(first.V); when != "" && narrate.IsLoss(first.V) { // its cause comes later
		parts = append(parts, "The acknowledgement came "+when+".")
	} else if when != "" {
		parts = append(parts, "It happened "+when+".")
	}
	if cause := c.Narrator().Cause(first.V); cause != "" {
		parts = append(parts, "The cause was "+cause+".")
	}
	broken, total := c.broken(), int64(0)
	for _, v := range broken {
		total += narrate.Count(v)
	}
	if total > 1 {
		parts = append(parts, fmt.Sprintf("%s found %s.", words.Plural(int64(len(broken)), "checker"), words.Plural(total, "violation")))
	}
	return strings.Join(parts, " ")
}

// holdsSentence says what was seen of a run that holds.
func (c *collected) holdsSentence() string {
	holds, proven := int64(0), int64(0)
	for _, v := range c.verdicts() {
		if v.Outcome == checkers.Holds {
			holds++
		}
	}
	for i := range c.faults {
		if c.faults[i].Proven() {
			proven++
		}
	}
	members, faults := "node", "confirmed fault"
	if c.Run.Attached != nil {
		members, faults = "broker", "disturbance"
	}
	text := fmt.Sprintf("The cluster kept every guarantee that was checked. In %s, with %s and %s, %s found no violation", words.Length(c.Length()),
		words.Plural(int64(len(c.Nodes)), members), words.Plural(proven, faults), words.Plural(holds, "checker"))
	if c.acked > 0 {
		text += " in " + words.Plural(c.acked, "acknowledged record")
	}
	return text + "."
}

// unacknowledged says what came of the records that were not acknowledged.
func (c *collected) unacknowledged() string {
	missed := c.missed()
	if missed == "" {
		return ""
	}
	return "Other records were not acknowledged: " + missed + ". That is allowed while faults are active."
}

// missed counts the records that were not acknowledged.
func (c *collected) missed() string {
	var out []string
	if c.failed > 0 {
		out = append(out, words.Count(c.failed)+" failed")
	}
	if c.unknown > 0 {
		out = append(out, words.Count(c.unknown)+" have an unknown outcome")
	}
	return strings.Join(out, ", ")
}

// Records counts all of them.
func (c *collected) Records() string {
	return strings.TrimSuffix(words.Count(c.acked)+" acknowledged, "+c.missed(), ", ")
}
