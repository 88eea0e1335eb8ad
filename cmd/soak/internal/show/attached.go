package show

import (
	"fmt"
	"slices"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/text/english"
	"soak/results/narrate"
	"soak/results/report"
	"soak/results/words"
)

// attachedLines say how an attached cluster was disturbed, and what became of the records.
func attachedLines(s Style, e Ending) (lines []string) {
	own, others := apart(e.Facts.Faults)
	by := disturbed(others)
	if a := e.Run.Attached; a.BrokenBy != "" || a.RequestFaults {
		lines = append(lines, s.labelled("faults", faultCounts(own))...)
		by += " by others"
	}
	lines = append(lines, s.labelled("disturbed", by+outages(e.Facts))...)
	lines = append(lines, s.labelled("records", recordsLine(e))...)
	if risks := e.Run.Attached.Risks; len(risks) > 0 && slices.ContainsFunc(e.Report.Verdicts, func(v checkers.Verdict) bool {
		return v.Checker == checkers.AckedRecords && v.Outcome == checkers.Violated
	}) {
		lines = append(lines, s.labelled("risks", listed(risks)+" (soak inspect)")...)
	}
	if e.Run.Attached.BrokenBy != "" {
		left := "as before: the same replicas in sync, and the same or the preferred leaders"
		if d := e.Run.Attached.Differs; len(d) > 0 {
			left = "not as before: " + listed(d)
		} else if !e.Run.Attached.Compared {
			left = "it was not compared with before: the run ended too soon"
		}
		if added := e.Run.Attached.Added; len(added) > 0 {
			left += "; Kafka has added " + listed(added)
		}
		lines = append(lines, s.labelled("cluster", left)...)
	}
	return lines
}

// apart tells the faults that Soak injected from what else disturbed the cluster.
func apart(faults []history.Fault) (own, others []history.Fault) {
	for _, f := range faults {
		if f.Observed {
			others = append(others, f)
		} else {
			own = append(own, f)
		}
	}
	return own, others
}

// disturbed counts the times that brokers were away, and how many at once.
func disturbed(faults []history.Fault) string {
	var lengths []string
	moved, together := 0, 1
	for i := range faults {
		f := &faults[i]
		if f.Kind != history.BrokerAway {
			moved++
			continue
		}
		lengths = append(lengths, away(f))
		at := 0
		for j := range faults {
			if o := &faults[j]; o.Kind == history.BrokerAway && !o.Retired && o.Effective <= f.Effective && (o.HealAsked == 0 || f.Effective < o.HealAsked) {
				at++
			}
		}
		together = max(together, at)
	}
	moves := "leaders moved " + times(moved)
	each := "one broker unavailable"
	switch {
	case len(lengths) == 0 && moved == 0:
		return "not at all"
	case len(lengths) == 0:
		return moves + ", no broker unavailable"
	case together > 1:
		each = fmt.Sprintf("up to %d brokers unavailable at once", together)
	case len(lengths) > 1:
		each += " each time"
	}
	text := fmt.Sprintf("%s, %s (%s)", times(len(lengths)), each, listed(lengths))
	if moved > 0 {
		text += "; " + moves + " besides"
	}
	return text
}

func away(f *history.Fault) string {
	if f.Retired {
		return "retired"
	}
	if f.HealAsked == 0 {
		return "not back"
	}
	return words.Duration(time.Duration(f.HealAsked - f.Effective).Round(100 * time.Millisecond))
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

// listed joins the first few.
func listed(words []string) string { return english.Some(words, 6) }

func outages(f *report.Facts) string {
	text, between := "", "; longest time "
	for _, o := range []struct {
		without string
		report.Gap
	}{{"without a write ", f.Outage}, {"without a read ", f.ReadOutage}} {
		if o.Length() > 0 {
			text += between + o.without + words.Duration(time.Duration(o.Length()).Round(100*time.Millisecond))
			between = ", "
		}
	}
	return text
}

// recordsLine says what became of the records. Of a run that was not read to its end it says
// nothing: what is not there may not have been read.
func recordsLine(e Ending) string {
	counts := map[string]int64{}
	for _, v := range e.Report.Verdicts {
		switch v.Checker {
		case checkers.AckedRecords, checkers.NoDuplicates, checkers.RecordOrder:
			if v.Outcome != checkers.Holds && v.Outcome != checkers.Violated {
				return ""
			}
			counts[v.Checker] = narrate.Count(&v)
		}
	}
	if counts[checkers.AckedRecords] > 0 {
		return "" // the violation says how many
	}
	return fmt.Sprintf("%s acknowledged, 0 lost, %s twice, %s out of order", Count(e.Facts.Acked), Count(counts[checkers.NoDuplicates]), Count(counts[checkers.RecordOrder]))
}
