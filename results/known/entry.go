// Package known reads and writes known_failures, and decides which findings and gaps they accept.
// Gates, `soak accept` and every command with --known use it. docs/gate.md has the rules.
//
//	file, err := known.Load("known.yaml", now)
//	if file.Accept(&finding, scenario, now).By == "" {
//		fmt.Println(known.EntryFor(&finding, scenario, now))
//	}
//
// It decides on a finding alone. It must not read a run's folder, which may be gone.
package known

import (
	"cmp"
	"fmt"
	"time"

	"soak/history/failure"
	"soak/internal/kafka/clientharm"
)

// AllBugs is the value of known_bug that accepts every known bug of Kafka. Only users write it.
const AllBugs = "all"

// File is the entries of one known_failures. A nil File accepts nothing.
type File struct {
	Entries  []Entry
	Warnings []string // about entries that can have no effect
}

// All returns the entries, also of a nil File.
func (f *File) All() []Entry {
	if f == nil {
		return nil
	}
	return f.Entries
}

// Entry is something that somebody answers for, until a day. It names a failure, a signature,
// known bugs of Kafka, a check of the probe, or a gap. gate.json stores the entries that it uses.
type Entry struct {
	Failure  string `json:"failure,omitempty"`
	KnownBug string `json:"known_bug,omitempty"` // the name of one, or AllBugs
	Gap      string `json:"gap,omitempty"`
	Probe    string `json:"-"`

	// Checker, Kind and Place are a signature. Without a place, it matches any.
	Checker string `json:"checker"`
	Kind    string `json:"kind"`
	Place   string `json:"place,omitempty"`

	// After is the fault that is blamed for a loss. An entry without it accepts no such loss.
	After failure.Cause `json:"after,omitempty"`

	// Each of these narrows the entry, if it is set. The limits are for one run.
	Request       string          `json:"request,omitempty"`
	Scenario      string          `json:"scenario,omitempty"`
	MaxLost       *int64          `json:"max_lost,omitempty"`
	MaxViolations int64           `json:"max_violations,omitempty"`
	Versions      []int16         `json:"-"` // of the probe's request
	Harm          clientharm.Harm `json:"-"` // the worst that the probe's check may do

	// Rank and Kinds are the worst harm and the kinds of violation that the entry was written for.
	// bounds.go says what an entry accepts without them.
	Rank  failure.Rank `json:"-"`
	Kinds []string     `json:"-"`

	// Defect has the rank, facts and aliases by which a hunt finds the failure under other names.
	// It is nil if the entry accepts no other name.
	Defect *failure.Finding `json:"-"`

	Owner string    `json:"owner"`
	Until time.Time `json:"until"` // the day after the one that is written
	Why   string    `json:"why,omitempty"`
}

// Name is what the entry accepts, as people write it.
func (e *Entry) Name() string {
	if e.KnownBug == AllBugs {
		return "any-known-bug-of-Kafka"
	}
	return cmp.Or(e.Failure, e.Probe, e.Gap, e.KnownBug, e.signature())
}

// Title is the name with the cause or the request, as in "records-lost after kill".
func (e *Entry) Title() string {
	return failure.Name{ID: e.Name(), Cause: e.After, Request: e.Request}.Words()
}

// signature returns the entry's "checker/kind @ place"; "" if the entry names no signature.
func (e *Entry) signature() string {
	if e.Checker == "" {
		return ""
	}
	return signatureWords(failure.Signature{Checker: e.Checker, Kind: e.Kind, Place: e.Place})
}

// signatureWords writes a signature as users do: "checker/kind", and " @ place" if it has one.
func signatureWords(s failure.Signature) string {
	if s.Place == "" {
		return s.Checker + "/" + s.Kind
	}
	return s.Checker + "/" + s.Kind + " @ " + s.Place
}

// LastDay is the last day on which the entry applies, as written in its field expires.
func (e *Entry) LastDay() string { return e.Until.AddDate(0, 0, -1).Format(time.DateOnly) }

// Words describes the entry for reports: what it accepts, its owner, its last day and its reason.
func (e *Entry) Words() string {
	name := e.Title()
	if e.Scenario != "" {
		name += " in " + e.Scenario
	}
	noun := "failure"
	if e.Gap != "" {
		noun = "gap"
	}
	words := fmt.Sprintf("known %s %s, owner %s, accepted until %s", noun, name, e.Owner, e.LastDay())
	if e.Why != "" {
		words += ": " + e.Why
	}
	return words
}
