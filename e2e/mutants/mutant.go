package main

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

// mutant is one small change to the broker.
type mutant struct {
	ID       string `json:"id"`
	File     string `json:"file"`
	Line     int    `json:"line"`
	Function string `json:"function"`
	Operator string `json:"operator"` // condition, statement, code, field or arithmetic
	Was      string `json:"was"`
	Is       string `json:"is"`

	nth   int // tells equal changes of one function apart
	edits []edit
}

// rank does not change when other code does, so a draw can be repeated on another commit.
func (m mutant) rank(draw string) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendln(nil, draw, m.File, m.Function, m.Was, m.Is, m.nth)))
}

// simulated is false for the broker's shell, which has the sockets, goroutines and flags.
func (m mutant) simulated() bool {
	return path.Dir(m.File) != "broker" && path.Dir(m.File) != "broker/cli"
}

//go:embed studied.txt
var studiedList string

var studied = regexp.MustCompile(`(?m)^[0-9a-f]{8}\b`).FindAllString(studiedList, -1)

// choose returns the mutants that -only names, or else the first of the draw. With -from, only the
// mutants of that series can be drawn.
func choose(all []mutant, o options, from map[string]result) ([]mutant, error) {
	ranks, byID := map[string]string{}, map[string]mutant{}
	var chosen []mutant
	for _, m := range all {
		ranks[m.ID], byID[m.ID] = m.rank(o.draw), m
		earlier, listed := from[m.ID]
		wanted := o.from == "" || listed && (o.outcome == "" || o.outcome == string(earlier.Outcome))
		if wanted && !slices.Contains(studied, m.ID) {
			chosen = append(chosen, m)
		}
	}
	if o.only == "" {
		slices.SortFunc(chosen, func(a, b mutant) int { return cmp.Compare(ranks[a.ID], ranks[b.ID]) })
		return chosen[:min(o.n, len(chosen))], nil
	}
	ids := strings.Split(o.only, ",")
	if o.only == "studied" {
		ids = studied
	}
	chosen = nil
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		m, exists := byID[id]
		if !exists {
			return nil, fmt.Errorf("no mutant has the id %q; its code may have been edited", id)
		}
		chosen = append(chosen, m)
	}
	return chosen, nil
}
