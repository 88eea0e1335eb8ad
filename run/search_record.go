package run

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/secret"
	"soak/results/words"
	"soak/run/internal/search"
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
		Sentence: f.Sentence, Why: f.Why, Seen: f.Seen, Starved: f.Starved, Steps: f.Steps, Got: f.Got, Wanted: f.Wanted,
	}
	for _, secrets := range r.allSecrets() {
		found = secret.Hidden(secrets, found)
	}
	found.Sentence = words.Shorten(found.Sentence, sentenceChars)
	found.Got, found.Wanted = words.Cut(found.Got, responseChars), words.Cut(found.Wanted, responseChars)
	// No setting and no other build explains these.
	ofItself := f.Harm == search.Crash || f.Harm == search.Forgotten || f.Harm == search.Unanswered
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

// keepSearch records the search's result, and writes a scenario for each harmful finding.
func (r *Run) keepSearch(report *search.Report) (err error) {
	d := r.Desc.Search
	d.Sequences, d.Requests, d.Restarts, d.Unrepeated, d.Open = report.Sequences, report.Requests, report.Restarts, report.Unrepeated, report.Open
	d.Findings = nil
	for _, f := range report.Findings {
		d.Findings = append(d.Findings, r.recorded(f))
	}
	if d.Unkept = max(0, len(d.Findings)-findingsKept); d.Unkept > 0 {
		d.Findings = d.Findings[:findingsKept]
	}
	for i := range d.Findings {
		if f := &d.Findings[i]; !f.Harmless() && len(f.Steps) > 0 {
			err = errors.Join(err, r.storeFinding(f, i+1))
		}
	}
	for _, t := range report.Tallies {
		d.Tallies = append(d.Tallies, history.SearchTally{
			Request: t.Request, Version: t.Version, Sent: t.Sent, Succeeded: t.Succeeded, Refused: t.Refused, Unanswered: t.Unanswered,
			Compared: t.Compared, Why: t.Why,
		})
	}
	for _, note := range report.Notes {
		r.Desc.Notes = append(r.Desc.Notes, "search: "+words.Shorten(r.hideKnown(note), sentenceChars))
	}
	return err
}

// storeFinding writes a scenario that sends only the finding's steps.
func (r *Run) storeFinding(f *history.SearchFinding, number int) error {
	plan := r.o.Plan.OnlySteps(fmt.Sprint("finding-", number), f.Steps)
	if r.o.Server != nil {
		plan.Server, plan.OwnSettings = r.o.Server.Name, r.o.Laid != nil
	}
	plan.Description = strings.Join(strings.Fields(f.Sentence), " ")
	name := plan.Name + ".yaml"
	if err := history.WriteFileAtomic(filepath.Join(r.Folder.Path(), name), plan.YAML()); err != nil {
		return err
	}
	f.File = name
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
