package report

import (
	"slices"
	"time"

	"soak/checkers"
	"soak/results/narrate"
)

// upstreamFirst puts the checker with the run's earliest violation first, as the others may follow
// from that. Lost records stay in front: their story goes back to it by itself. It also words the
// violation that does not lead, so that both ends are told.
func upstreamFirst(r *checkers.Report) (_ *checkers.Report, other []narrate.Line) {
	broken := narrate.Broken(r)
	if len(broken) == 0 {
		return r, nil
	}
	harm := broken[0]
	first := slices.MinFunc(broken, func(a, b *checkers.Verdict) int { return narrate.ByTime(narrate.Earliest(a), narrate.Earliest(b)) })
	line := func(label string, v *checkers.Verdict) []narrate.Line {
		return []narrate.Line{{Label: label, Text: v.Checker + ": " + narrate.Deed(narrate.Earliest(v))}}
	}
	switch {
	case first == harm:
		return r, nil
	case narrate.IsLoss(narrate.Earliest(harm)), sameResponse(first, harm):
		return r, line("before that", first)
	}
	led := *r
	led.Verdicts = slices.DeleteFunc(slices.Clone(r.Verdicts), func(v checkers.Verdict) bool { return v.Checker == first.Checker })
	led.Verdicts = slices.Insert(led.Verdicts, 0, *first)
	return &led, line("later", harm)
}

// sameResponse says whether a wrong response and the harm are one event, seen on the wire and by
// the client. The harm then knows more: which records, of which partition.
func sameResponse(first, harm *checkers.Verdict) bool {
	a, b := narrate.Earliest(first).Time, narrate.Earliest(harm).Time
	return first.Checker == "responses" && b != 0 && time.Duration(b-a) < time.Millisecond
}
