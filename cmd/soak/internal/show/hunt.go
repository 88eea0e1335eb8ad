package show

import (
	"fmt"
	"strings"

	"soak/results/huntreport"
)

// huntSentence bounds what the terminal says of a failure. The page has more.
const huntSentence = 300

// Hunt is the end of a hunt. The verdict comes last, so that a long list does not push it away.
func Hunt(s Style, r *huntreport.Result, page string) (lines []string) {
	add := func(text string) { lines = append(lines, Fold(s.Text(text), s.Columns)...) }
	for _, listed := range r.Sections() {
		lines = append(lines, "", s.Bold(fmt.Sprintf("%s (%d)", listed.Section, len(listed.Failures))))
		for _, f := range listed.Failures {
			title := s.Text(f.Title())
			if listed.Section == huntreport.SectionNew {
				title = s.Bad(title)
			}
			lines = append(lines, "  "+title+" ("+f.HarmWords()+")")
			if listed.Section == huntreport.SectionGone || listed.Section == huntreport.SectionAccepted {
				continue
			}
			add("    " + Cut(f.Sentence, huntSentence))
			add("    " + f.Standing() + otherNames(&f))
			lines = append(lines, "    "+s.Text(f.Reproduce)) // unfolded, so that it can be pasted
		}
	}
	lines = append(append(lines, ""), Table(s, r.PartRows())...)
	for _, p := range r.Parts {
		if p.Note != "" {
			add("  " + p.Name + ": " + Cut(p.Note, huntSentence))
		}
	}
	head := s.Bold(r.Head())
	if r.Verdict == huntreport.Violated {
		head = s.Bad(r.Head())
	}
	verdict := Fold(s.Text(r.Head()+"  "+r.Sentence), s.Columns)
	verdict[0] = strings.Replace(verdict[0], r.Head(), head, 1)
	lines = append(append(lines, ""), verdict...)
	add(r.Effort())
	return append(lines, "page: "+s.Text(page))
}

func otherNames(f *huntreport.Failure) string {
	var names []string
	for _, other := range f.Also {
		names = append(names, other.ID)
	}
	if names == nil {
		return ""
	}
	return "; also shows as " + strings.Join(names, ", ")
}
