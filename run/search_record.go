package run

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/internal/input/secret"
	"soak/protocol/search"
	"soak/results/narrate"
	"soak/results/words"
)

// These bound what run.json gets of a search. Steps stay whole, or they could not be sent again.
const (
	findingsKept  = 200
	sentenceChars = 1000
	responseChars = 4000
)

// recorded is a finding as the run's description has it.
func (r *Run) recorded(f search.Finding) history.SearchFinding {
	found := history.SearchFinding{
		Harm: string(f.Harm), Request: f.Request, Field: f.Field, Versions: f.Versions, Signature: f.Signature,
		Sentence: f.Sentence, Seen: f.Seen, Starved: f.Starved, Steps: f.Steps, Got: f.Got, Wanted: f.Wanted,
		Impact: string(f.Impact), Consequence: f.Consequence, Also: f.Also, Aliases: f.Aliases, Sent: f.Sent, Minimal: f.Minimal,
		Details: f.Details, Facts: f.Facts, Unconfirmed: f.Unconfirmed,
	}
	if found.Harmless() {
		found.Why, found.Consequence = f.Consequence, ""
	}
	for _, secrets := range r.allSecrets() {
		found = secret.Hidden(secrets, found)
	}
	found.Sentence = words.Shorten(found.Sentence, sentenceChars)
	found.Got, found.Wanted = words.Cut(found.Got, responseChars), words.Cut(found.Wanted, responseChars)
	found.Facts.Sent = words.Shorten(found.Facts.Sent, sentenceChars)
	// No setting and no other build explains these, nor a difference that comes only now and then.
	isFailure := f.Harm == search.Crash || f.Harm == search.Forgotten || f.Harm == search.Unanswered || f.Harm == search.StoppedServing
	ofItself := isFailure || f.ByRule || f.Unconfirmed
	found.Change = r.Desc.Search.Lenient != "" && !ofItself && !found.Harmless()
	return found
}

// keepFinding records one while the search goes on.
func (r *Run) keepFinding(f search.Finding) history.SearchFinding {
	d, found := r.Desc.Search, r.recorded(f)
	if len(d.Findings) < findingsKept {
		d.Findings = append(d.Findings, found)
	}
	return found
}

// keepSearch records the search's result. It returns the findings' Go tests by signature.
func (r *Run) keepSearch(report *search.Report) (tests map[string]string) {
	d := r.Desc.Search
	d.Sequences, d.Requests, d.Restarts, d.Unrepeated, d.Open = report.Sequences, report.Requests, report.Restarts, report.Unrepeated, report.Open
	d.Situations, d.NewSituations = report.Situations, report.NewInLastMinute
	if d.Alone {
		d.SituationSums = report.SituationSums
	}
	d.Tries = report.Tries
	for _, secrets := range r.allSecrets() {
		d.Tries = secret.Hidden(secrets, d.Tries)
	}
	d.Findings, tests = nil, map[string]string{}
	for _, f := range report.Findings {
		d.Findings = append(d.Findings, r.recorded(f))
		tests[f.Signature] = r.hideKnown(f.GoTest)
	}
	sortFindings(d.Findings)
	if d.Unkept = max(0, len(d.Findings)-findingsKept); d.Unkept > 0 {
		d.Findings = d.Findings[:findingsKept]
	}
	d.Tallies = append(d.Tallies, report.Tallies...)
	for _, sentence := range report.UnconfirmedHangs[:min(len(report.UnconfirmedHangs), findingsKept)] {
		d.UnconfirmedHangs = append(d.UnconfirmedHangs, words.Shorten(r.hideKnown(sentence), sentenceChars))
	}
	for _, note := range report.Notes {
		r.Desc.Notes = append(r.Desc.Notes, "search: "+words.Shorten(r.hideKnown(note), sentenceChars))
	}
	return tests
}

// sortFindings puts those that are no failures last, as a finding's place is its failure's number.
func sortFindings(all []history.SearchFinding) {
	slices.SortStableFunc(all, func(a, b history.SearchFinding) int { return cmp.Compare(standing(a), standing(b)) })
}

func standing(f history.SearchFinding) int {
	switch {
	case f.Violates():
		return 0
	case !f.Harmless():
		return 1
	}
	return 2
}

// storeFindings writes the files of each harmful finding, under the number of its failure.
func (r *Run) storeFindings(tests map[string]string) (err error) {
	findings := r.Desc.Search.Findings
	if !slices.ContainsFunc(findings, func(f history.SearchFinding) bool { return !f.Harmless() }) {
		return nil
	}
	var failures []checkers.Failure
	if report, _, err := checkers.Judge(r.Folder.Path(), r.Desc); err == nil { // an error comes again with the verdict
		failures = report.Failures()
	}
	last := len(failures)
	for i := range findings {
		f := &findings[i]
		if f.Harmless() || len(f.Steps) == 0 {
			continue
		}
		number := narrate.FailureNumber(failures, f)
		if number == 0 {
			last++
			number = last
		}
		err = errors.Join(err, r.storeFinding(f, fmt.Sprint("finding-", number), tests[f.Signature]))
	}
	return err
}

// storeFinding writes a scenario that sends only the finding's steps, and a Go test that does.
func (r *Run) storeFinding(f *history.SearchFinding, name, test string) error {
	plan := r.o.Plan.OnlySteps(name, f.Steps)
	plan.Search.Finding = f.Signature
	if r.o.Server != nil {
		plan.Server, plan.OwnSettings = r.o.Server.Name, r.o.Laid != nil
	}
	plan.Description = strings.Join(strings.Fields(f.Sentence), " ")
	if err := history.WriteFileAtomic(filepath.Join(r.Folder.Path(), name+".yaml"), plan.YAML()); err != nil {
		return err
	}
	f.File = name + ".yaml"
	if test == "" {
		return nil
	}
	// Go would compile a file that ends in .go, if the results lie in a module.
	if err := history.WriteFileAtomic(filepath.Join(r.Folder.Path(), name+"_test.go.txt"), []byte(test)); err != nil {
		return err
	}
	f.Test = name + "_test.go.txt"
	return nil
}

// allSecrets are those of both servers.
func (r *Run) allSecrets() []*secret.Set {
	all := []*secret.Set{r.secrets}
	if r.o.Second != nil {
		all = append(all, r.o.Second.secrets())
	}
	return slices.DeleteFunc(all, (*secret.Set).Empty)
}

func (r *Run) hideKnown(text string) string {
	for _, secrets := range r.allSecrets() {
		text = secrets.HideKnown(text)
	}
	return text
}
