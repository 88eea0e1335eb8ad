package show

import (
	"fmt"
	"slices"
	"strings"

	"soak/results/huntreport"
	"soak/results/track"
)

// huntSentence bounds what the terminal says of a failure. The page has more.
const huntSentence = 600

// Hunt is the end of a hunt. What matters most comes last, so that the rest does not push it off
// the screen: a line for each failure, and the verdict.
func Hunt(s Style, r *huntreport.Result, page string) []string {
	lines := append([]string{""}, Table(s, r.PartRows())...)
	var tooLong []string
	for _, p := range r.Parts {
		if needs, hadNoTime := strings.CutPrefix(p.Note, huntreport.NoTimeLeft); hadNoTime {
			tooLong = append(tooLong, p.Name+" ("+needs+")")
		} else if p.Note != "" {
			lines = append(lines, s.folded("  "+p.Name+": "+Cut(p.Note, huntSentence))...)
		}
	}
	if tooLong != nil {
		lines = append(lines, s.folded("  Too little time was left for a run of: "+strings.Join(tooLong, ", ")+". Give a longer --time.")...)
	}
	for _, line := range r.ClientLines() {
		lines = append(lines, s.folded("  "+Cut(line, huntSentence))...)
	}
	var details, overview, foldedCounts []string
	for _, listed := range r.Sections() {
		if listed.IsFolded() {
			lines = append(lines, "")
			lines = append(lines, huntRows(s, listed)...)
			foldedCounts = append(foldedCounts, "  "+huntHeading(listed))
			continue
		}
		overview = append(overview, huntRows(s, listed)...)
		for _, f := range listed.Failures {
			details = append(details, huntDetails(s, &f)...)
		}
	}
	if foldedCounts != nil {
		overview = slices.Concat(overview, []string{s.Bold("further up, and on the page")}, foldedCounts)
	}
	if overview != nil {
		lines = slices.Concat(lines, details, []string{""}, overview)
	}
	return slices.Concat(lines, []string{""}, Screen(s, r.Short(), []string{Link(s, "report", page)}))
}

func (s Style) folded(text string) []string { return Fold(s.Text(text), s.Columns) }

func huntHeading(listed huntreport.Listed) string {
	return fmt.Sprintf("%s (%d)", listed.Section, len(listed.Failures))
}

// huntRows are the heading of a section, and one line for each of its failures.
func huntRows(s Style, listed huntreport.Listed) []string {
	lines := []string{s.Bold(huntHeading(listed))}
	for _, f := range listed.Failures {
		line := s.Text(fmt.Sprintf("  %-16s %s", f.HarmWords(), f.Headline()))
		tag := ""
		if f.Tag() != "" {
			tag = s.Text(" [" + f.Tag() + "]")
		}
		if s.Columns > 0 {
			line = Cut(line, max(s.Columns/2, s.Columns-len(tag)))
		}
		lines = append(lines, line+tag)
	}
	return lines
}

func huntDetails(s Style, f *huntreport.Failure) []string {
	if f.Presence == track.Gone {
		return nil
	}
	lines := []string{"", s.Bold(s.Text(f.Headline())) + " (" + f.HarmWords() + ")"}
	texts := slices.Concat([]string{f.Sentence}, f.Exchange(), []string{namesOf(f) + "; " + f.Remarks()})
	for _, text := range texts {
		lines = append(lines, s.folded("  "+Cut(text, huntSentence))...)
	}
	return append(lines, "  "+s.Text(f.Reproduce)) // unfolded, so that it can be pasted
}

func namesOf(f *huntreport.Failure) string {
	if len(f.Also) == 0 {
		return f.ID
	}
	return fmt.Sprintf("%s and %s", f.ID, Plural(int64(len(f.Also)), "other name"))
}
