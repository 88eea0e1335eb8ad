package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// mostSeeds is how many of the campaign's seeds one mutant gets, among those that it changes. One
// that breaks an internal rule gets them all, as its harm may reach clients in a later seed.
const mostSeeds = 8

// original is what the unchanged broker does in the runs that decide visibility.
type original struct {
	search trial
	seeds  []trial
	codes  map[string]bool // all that its responses had, as "FetchResponse=70"
}

// search must not fail fast if the unchanged broker has violations, which would end it.
func (s *series) search(ctx context.Context, id string, limit time.Duration, failFast bool) (trial, error) {
	return s.run(ctx, id, s.seed+1000, limit, filepath.Join(s.dir, "search.yaml"), fmt.Sprint("--fail-fast=", failFast))
}

func (s *series) responsesFile(id string, seed uint64) string {
	return filepath.Join(s.dir, fmt.Sprint("responses-", id, "-", seed))
}

// responses returns what mutation.Sent has logged, a line for each response.
func (s *series) responses(id string, seed uint64) [][]string {
	text, _ := os.ReadFile(s.responsesFile(id, seed)) // none, if the run ended at once
	var all [][]string
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) >= 2 {
			all = append(all, fields)
		}
	}
	return all
}

// simulate runs one seed of a campaign, which judges with audit events.
func (s *series) simulate(ctx context.Context, id string, seed uint64, limit time.Duration) (trial, error) {
	t, stdout, err := s.start(ctx, id, limit, fmt.Sprintf(`{"seed":%d}`, seed), s.responsesFile(id, seed), "sim-worker")
	var answer struct {
		Failures []failure
		Error    string
	}
	if t.seed = seed; json.Unmarshal(stdout, &answer) == nil && answer.Error == "" {
		t.outcome, t.by = outcomeOf(answer.Failures)
	}
	return t, err
}

type failure struct{ Checker, Kind string }

// internal is true for a broken rule about a node's inner state or its traffic with other nodes.
// That alone says nothing about responses. Rules that name a response are not listed.
func (f failure) internal() bool {
	checkers := []string{"raft-safety", "metadata-agreement"}
	kinds := []string{
		"amplified", "retry-storm", "spinning", "load-differs", "illegal-group-change", "illegal-txn-change",
		"epoch-cache-wrong", "log-end-wrong", "producer-state-wrong", "isr-joined-early", "follower-stuck",
	}
	return slices.Contains(checkers, f.Checker) || slices.Contains(kinds, f.Kind)
}

func outcomeOf(failures []failure) (o outcome, by string) {
	o = held
	for _, f := range failures {
		if o, by = auditOnly, f.Checker+"/"+f.Kind; !f.internal() {
			return found, by
		}
	}
	return o, by
}

// watchOriginal makes each of those runs once, to learn in which a mutant would change anything.
func (s *series) watchOriginal(ctx context.Context) (o original, err error) {
	o.codes = map[string]bool{}
	if s.sequences > 0 {
		scenario := fmt.Appendf(nil, "name: visibility\nnodes: 3\nsearch: {sequences: %d}\n", s.sequences)
		if err := os.WriteFile(filepath.Join(s.dir, "search.yaml"), scenario, 0o600); err != nil {
			return o, err
		}
		if o.search, err = s.search(ctx, watch, time.Hour, false); err != nil {
			return o, err
		}
		fmt.Fprintf(os.Stderr, "unchanged broker, %d sequences, seed %d, %.0f CPU seconds: %s %q\n",
			s.sequences, o.search.seed, o.search.cpu.Seconds(), o.search.outcome, o.search.findings)
		if o.search.outcome != held && len(o.search.findings) == 0 {
			return o, fmt.Errorf("the search of the unchanged broker ends as %s (%s); -sequences 0 leaves it out", o.search.outcome, o.search.by)
		}
	}
	for seed := range s.seeds {
		t, err := s.simulate(ctx, watch, seed+1, time.Hour)
		if err != nil || t.outcome != held {
			return o, fmt.Errorf("the unchanged broker fails the campaign's seed %d: %s (%v)", seed+1, t.by, err)
		}
		o.seeds = append(o.seeds, t)
		for _, response := range s.responses(watch, t.seed) {
			for _, code := range response[2:] {
				o.codes[code] = true
			}
		}
	}
	return o, nil
}

// decide looks for evidence that clients can see a mutant which the default run has missed.
func (s *series) decide(ctx context.Context, r *result) error {
	o, err := s.original()
	if err != nil {
		return err
	}
	var seeds []trial
	for i, t := range append([]trial{o.search}, o.seeds...) {
		changes, reached := t.changes[r.ID]
		if reached {
			r.Outcome = noEffect
		}
		if changes && i > 0 {
			seeds = append(seeds, t)
		}
	}
	r.Changes = len(seeds)
	signs, failsAudit := map[string]int{}, false
	for i, was := range seeds {
		if i >= mostSeeds && !failsAudit {
			break
		}
		t, err := s.simulate(ctx, r.ID, was.seed, patience(was))
		if err != nil {
			return err
		}
		r.CPU += t.cpu.Seconds()
		differs, sign := compare(s.responses(watch, t.seed), s.responses(r.ID, t.seed), o.codes, r.Operator)
		os.Remove(s.responsesFile(r.ID, t.seed))
		if differs && t.outcome == auditOnly {
			r.Outcome, r.ShownBy, failsAudit = auditOnly, fmt.Sprintf("seed %d: %s", t.seed, t.by), true
		} else if differs && t.outcome != held {
			r.Outcome, r.ShownBy = missed, fmt.Sprintf("seed %d: %s", t.seed, cmp.Or(t.by, string(t.outcome)))
			return nil
		}
		if signs[sign]++; sign != "" && signs[sign] == 2 {
			r.Outcome, r.ShownBy = missed, fmt.Sprintf("seed %d: %s", t.seed, sign)
			break // the search tells whether that response is lawful
		}
	}
	if !o.search.changes[r.ID] {
		return nil
	}
	t, err := s.search(ctx, r.ID, patience(o.search), o.search.outcome == held)
	r.CPU += t.cpu.Seconds()
	if r.takeSearch(t, o.search.findings); failsAudit && r.Outcome == harmless {
		r.Outcome = missed // clients see it, and it is not harmless
	}
	return err
}

func (t trial) findingsBeyond(known []string) []string {
	return slices.DeleteFunc(slices.Clone(t.findings), func(f string) bool { return slices.Contains(known, f) })
}

// takeSearch takes the evidence of the long search. Its findings come in the order of their harm.
func (r *result) takeSearch(t trial, ofOriginal []string) {
	fresh := t.findingsBeyond(ofOriginal)
	switch {
	case t.outcome == crash || t.outcome == hang:
		r.Outcome, r.ShownBy = missed, fmt.Sprint("search: ", t.outcome, " ", t.by)
	case len(fresh) == 0:
	case strings.HasSuffix(fresh[0], ":harmless"):
		r.Outcome, r.ShownBy = harmless, "search: "+fresh[0]
	default:
		r.Outcome, r.ShownBy = missed, "search: "+fresh[0]
	}
}

// compare takes the responses of one seed without and with a mutant. Another schedule alone gives
// other responses, so sign is "" unless that is unlikely to explain the difference.
func compare(was, is [][]string, knownCodes map[string]bool, operator string) (differs bool, sign string) {
	for _, response := range is {
		if i := slices.IndexFunc(response[2:], func(code string) bool { return !knownCodes[code] }); i >= 0 {
			return true, "new error " + response[2+i]
		}
	}
	sameTime := func(a, b []string) bool { return a[0] == b[0] }
	for i := range min(len(was), len(is)) {
		if slices.Equal(was[i], is[i]) {
			continue
		}
		// A false value often makes its client go another way afterwards.
		changesValue := operator == "field" || operator == "code"
		if changesValue && sameTime(was[i], is[i]) || slices.EqualFunc(was, is, sameTime) {
			return true, "another response at the same instant"
		}
		return true, ""
	}
	return len(was) != len(is), ""
}
