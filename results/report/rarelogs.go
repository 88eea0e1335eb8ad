package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/results/internal/serverlog"
	"soak/results/words"
)

// The line that names a cause may come long before the violation, and is seldom repeated.
const (
	rareBefore   = int64(2 * time.Minute)
	rareCount    = 3 // lines of a kind in the whole run
	maxRareLines = 3 // of a story
)

// logRare adds the last rare errors and warnings of another server before the violation.
func (s *story) logRare() {
	if !s.c.Run.Outside() {
		return
	}
	from := max(s.at()-rareBefore, s.c.Run.Phase("steady").Start) // a start logs many lines once
	lines := serverlog.NewBetween(s.c.serverLog, from, s.at()+logAfter)
	lines = slices.DeleteFunc(lines, func(l serverlog.Line) bool { return l.Count > rareCount })
	slices.Reverse(lines)
	slices.SortStableFunc(lines, func(a, b serverlog.Line) int { return cmp.Compare(a.Count, b.Count) })
	for _, rare := range lines[:min(len(lines), maxRareLines)] {
		i := slices.IndexFunc(s.Log.Lines, func(l logLine) bool { return l.Bad && l.Node == rare.Node && l.At == rare.At })
		if i >= 0 {
			s.Log.Lines[i].rank = min(s.Log.Lines[i].rank, 0)
			continue
		}
		text := words.Shorten(strings.Join(strings.Fields(rare.Text), " "), maxLogText)
		s.Log.Lines = append(s.Log.Lines, logLine{At: rare.At, Node: rare.Node, Text: text, Bad: true})
	}
}

// groupNearCopies keeps, of another server's warnings and errors that differ only in their values,
// the one that is nearest to the violation.
func (s *story) groupNearCopies() {
	if !s.c.Run.Outside() {
		return
	}
	var kept []logLine
	index := map[string]int{}
	for _, l := range s.Log.Lines {
		// The offsets in a truncation or an election tell the story, so each such line stays.
		if !l.Bad || l.rank < 0 || changesLog.MatchString(l.Text) {
			kept = append(kept, l)
			continue
		}
		pattern := serverlog.Pattern(l.Text)
		i, seen := index[pattern]
		if !seen {
			index[pattern] = len(kept)
			kept = append(kept, l)
			continue
		}
		l.count = kept[i].count + 1
		kept[i].count = l.count
		if cmp.Or(cmp.Compare(l.rank, kept[i].rank), cmp.Compare(distance(l.At, s.at()), distance(kept[i].At, s.at()))) < 0 {
			kept[i] = l
		}
	}
	for i := range kept {
		if kept[i].count > 0 {
			kept[i].Text += fmt.Sprintf(" (and %d like it)", kept[i].count)
		}
	}
	s.Log.Lines = kept
}
