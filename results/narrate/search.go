package narrate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/extreme"
	"soak/internal/text/english"
	"soak/results/words"
)

// FailureNumber is the number by which --failure chooses a finding; 0 if it is no failure.
func FailureNumber(failures []checkers.Failure, f *history.SearchFinding) int {
	return 1 + slices.IndexFunc(failures, func(x checkers.Failure) bool {
		return x.Root.Kind == f.Harm && x.Root.Facts.Symptom == f.Signature
	})
}

// Sequence tells a finding's consequence, its requests, and both responses to the last one.
func (n Narrator) Sequence(f *history.SearchFinding) (lines []Line) {
	lines = []Line{{"so", f.Consequence}}
	if n.triedExtremes() { // its steps are no requests
		lines = append(lines, Line{"request", f.Facts.Sent}, Line{"needs", f.Facts.Odd})
		if f.Facts.Sent != "" && f.Facts.Received != f.Sentence {
			lines = append(lines, Line{"response", f.Facts.Received})
		}
	}
	label := "seen"
	for _, detail := range f.Details {
		lines, label = append(lines, Line{label, detail}), ""
	}
	label = "also"
	for _, symptom := range f.Also {
		lines, label = append(lines, Line{label, symptom}), ""
	}
	label = "requests"
	response := "response"
	if n.triedExtremes() {
		label, response = "settings", "see"
		if extreme.OfFamilies(n.Run.Search.Extremes) {
			label = "drawn by"
		}
	}
	steps := SentSteps(f)
	if f.Unconfirmed && !n.triedExtremes() { // they were not shrunk, and its file has them all
		steps = lastStep(steps)
	}
	for _, step := range steps {
		lines, label = append(lines, Line{label, step}), ""
	}
	wanted := "expected"
	if f.Change {
		wanted = "the other"
	}
	lines = append(lines, Line{response, f.Got}, Line{wanted, f.Wanted})
	return slices.DeleteFunc(lines, func(l Line) bool { return l.Text == "" })
}

func (n Narrator) triedExtremes() bool {
	return n.Run != nil && n.Run.Search != nil && n.Run.Search.Extremes != nil
}

// SentSteps have literal values, except in older runs.
func SentSteps(f *history.SearchFinding) []string {
	if len(f.Sent) > 0 {
		return f.Sent
	}
	return f.Steps
}

func lastStep(steps []string) []string {
	if len(steps) <= 1 {
		return steps
	}
	return []string{fmt.Sprintf("%d steps, the last: %s", len(steps), steps[len(steps)-1])}
}

// tellFinding has room only for the request whose response differs.
func (n Narrator) tellFinding(s *Summary, f history.SearchFinding) {
	s.Add(Main, "first", join("; ", f.Sentence, f.Consequence))
	f.Also, f.Consequence = nil, ""
	if !n.triedExtremes() {
		f.Sent = lastStep(SentSteps(&f))
	}
	for _, l := range n.Sequence(&f) {
		s.Add(Main, l.Label, l.Text)
	}
}

// FindingLabel says in a word or two what a finding counts as.
func (n Narrator) FindingLabel(f *history.SearchFinding) string {
	switch {
	case f.Change && n.Run.Search.Lenient == history.AnotherBuild:
		return "change"
	case f.Change:
		return "difference"
	case f.Undecided():
		return "unsure"
	case f.Harmless() || f.Impact == "":
		return f.Harm
	case f.Harm == "stopped-serving":
		return "stopped"
	}
	return cmp.Or(impactLabels[clientharm.Harm(f.Impact)], "unknown")
}

var impactLabels = map[clientharm.Harm]string{
	clientharm.Data: "data", clientharm.Crash: "crash", clientharm.Hang: "hang", clientharm.Failure: "failing", clientharm.None: "inexact",
}

// countFindings counts those of the run's search that are such.
func (n Narrator) countFindings(such func(*history.SearchFinding) bool) (count int64) {
	for i := range n.Run.Search.Findings {
		if such(&n.Run.Search.Findings[i]) {
			count++
		}
	}
	return count
}

// searchedWhat names the server of a run that only searches, and what it got.
func (n Narrator) searchedWhat() string {
	s := n.Run.Search
	if s.Extremes != nil {
		return Subject(n.Run) + ": " + extreme.Summary(s.Extremes)
	}
	text := fmt.Sprintf("%s: %s with %s", Subject(n.Run), words.Plural(int64(s.Sequences), "sequence"), words.Plural(int64(s.Requests), "request"))
	if s.Restarts > 0 {
		text += " and " + words.Plural(int64(s.Restarts), "restart")
	}
	text += ", compared with " + s.Against
	if novelty := s.Novelty(); novelty != "" {
		text += "; " + novelty
	}
	if len(n.Run.Bugs) > 0 {
		text += "; injected: " + strings.Join(n.Run.Bugs, ", ")
	}
	return text
}

// searchInShort is one row for the search of a run with a load; "" if it had none.
func (n Narrator) searchInShort() string {
	if n.Run.Search == nil {
		return ""
	}
	return join(", ", words.Plural(int64(n.Run.Search.Sequences), "sequence"), n.harmless())
}

func (n Narrator) harmless() string {
	if count := n.countFindings((*history.SearchFinding).Harmless); count > 0 {
		return words.Plural(count, "harmless difference")
	}
	return ""
}

// addChanges names the findings that would be violations against another second server.
func (n Narrator) addChanges(s *Summary) {
	if n.Run.Search == nil {
		return
	}
	switch count := n.countFindings(func(f *history.SearchFinding) bool { return f.Change }); {
	case count == 0:
	case n.Run.Search.Lenient == history.AnotherBuild:
		s.Add(Caveat, "changed", fmt.Sprintf("%s from %s, in the report", words.Plural(count, "change"), n.Run.Search.Against))
	default:
		s.Add(Caveat, "differs", fmt.Sprintf("%s from %s that the settings may explain, in the report", words.Plural(count, "difference"), n.Run.Search.Against))
	}
}

// mainRequests are those without which a search says little.
var mainRequests = []string{"Produce", "Fetch", "ListOffsets", "OffsetCommit", "OffsetFetch", "JoinGroup", "EndTxn"}

// addBlindSpots says what a search's list of findings must not be taken to rule out.
func (n Narrator) addBlindSpots(s *Summary) {
	const enough, mostNamed = 20, 2
	search := n.Run.Search
	var undecided []string
	for _, f := range search.Findings {
		if f.Undecided() {
			undecided = append(undecided, join(", see ", f.Sentence, f.File))
		}
	}
	s.Add(Caveat, "unsure", strings.Join(english.Abridge(undecided, mostNamed), "; "))
	var rare []string
	for _, request := range mainRequests {
		judged, isSendable := 0, false
		for _, t := range search.Tallies {
			if t.Request == request {
				judged, isSendable = judged+t.Compared, isSendable || t.Why == ""
			}
		}
		if isSendable && judged < enough {
			rare = append(rare, fmt.Sprintf("%s (%s)", request, words.Plural(int64(judged), "response")))
		}
	}
	if len(rare) > 0 && !search.Given {
		s.Add(Limit, "but", "it hardly judged "+strings.Join(rare, ", "))
	}
}

// searchedOnly sums up a run that had neither load nor faults.
func (n Narrator) searchedOnly(s *Summary, r *checkers.Report) {
	switch r.Outcome {
	case checkers.Holds:
		s.Headline = n.searchedWhat()
		s.Add(Main, "clients", "Soak saw no response that harms clients.")
	case checkers.Violated:
		s.Headline = n.harms()
		if failures := r.Failures(); len(failures) > 0 {
			s.Add(Main, "worst", failures[0].Worst.Sentence)
			s.Add(Main, "clients", harmSentences[failures[0].Rank])
			s.Add(Main, "known", Known(failures[0].Worst.Violation))
			s.Add(Limit, "what to do", n.adviceOn(r, &failures[0]))
		}
		s.Add(Main, "tested", n.searchedWhat())
		if n.Run.HarnessError == "" { // which has a row of its own
			s.Add(Caveat, "but", n.Run.Search.Cut)
		}
	default:
		n.inconclusive(s, r)
	}
	n.addChanges(s)
	n.addBlindSpots(s)
	if text := n.harmless(); text != "" {
		s.Add(Main, "harmless", text+", in the report")
	}
	if r.Outcome == checkers.Holds {
		s.Add(Limit, "never sent", r.NeverSent)
		s.Add(Main, "what to do", adviceAfterHolds(s, r))
	}
	if len(r.Notes) > 0 {
		s.Add(Detail, "note", r.Notes[len(r.Notes)-1]) // the search's come last
	}
}

// harms is as in "3 findings: 1 crash, 2 hang".
func (n Narrator) harms() string {
	var labels, parts []string
	for i := range n.Run.Search.Findings {
		f := &n.Run.Search.Findings[i]
		label := n.FindingLabel(f)
		if f.Violates() && !slices.Contains(labels, label) {
			labels = append(labels, label)
			count := n.countFindings(func(o *history.SearchFinding) bool { return o.Violates() && n.FindingLabel(o) == label })
			parts = append(parts, words.Count(count)+" "+label)
		}
	}
	return words.Plural(n.countFindings((*history.SearchFinding).Violates), "finding") + ": " + strings.Join(parts, ", ")
}
