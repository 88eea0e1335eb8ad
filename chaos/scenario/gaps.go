package scenario

import (
	"cmp"
	"slices"
	"strings"

	"soak/chaos"
	"soak/history"
	"soak/workloads/workload"
)

// This file compares a scenario with what has become of it. Each stage that adapts a scenario ends
// with that comparison, so no step within it can drop a part unnoticed.

// part is something that a scenario asks to test.
type part struct {
	name  string // of the gap that it leaves
	words string
	kind  string // of a fault; "" for other parts
	// needsPrograms is set for a workload that the machine must allow. No scenario adapts to that.
	needsPrograms bool
}

// partOf is the same for faults that can stand in for each other. A power loss of one node cannot
// show what one of all nodes shows.
func partOf(f Fault) part {
	words := f.Kind
	switch {
	case f.OfRequests() && f.Request != "":
		words += " of " + string(f.Request)
	case chaos.Does(f.Kind, chaos.Rotting) && f.Files != "":
		words += " of " + f.Files
	case f.Target == TargetAll && chaos.Needs(f.Kind, chaos.PowerSwitch):
		words += " of all nodes"
	}
	return part{name: "fault:" + strings.ReplaceAll(words, " ", "-"), words: "the fault " + words, kind: f.Kind}
}

func partOfWorkload(w workload.Configured) part {
	_, needsPrograms := w.Settings.(workload.Installing)
	return part{name: "workload:" + w.Name, words: "the workload " + w.Name, needsPrograms: needsPrograms}
}

// AskedWorkloads names those without which the scenario does not test what was asked.
func (s *Scenario) AskedWorkloads() (names []string) {
	for _, w := range s.Workloads.Required().Active() {
		if !s.mayLack(partOfWorkload(w)) {
			names = append(names, w.Name)
		}
	}
	return names
}

// parts lists all that the scenario has, unless it is marked as optional.
func (s *Scenario) parts() (all []part) {
	for _, f := range s.Faults {
		if !f.Optional {
			all = append(all, partOf(f))
		}
	}
	for _, kind := range s.Mix.Kinds {
		if !slices.Contains(s.LeftOut.Kinds, kind) {
			all = append(all, partOf(Fault{Kind: kind}))
		}
	}
	for _, w := range s.Workloads.Required().Active() {
		all = append(all, partOfWorkload(w))
	}
	for _, situation := range s.Situations {
		all = append(all, part{name: "situation:" + string(situation), words: "the situation " + string(situation)})
	}
	addIf := func(has bool, name, words string) {
		if has {
			all = append(all, part{name: name, words: words})
		}
	}
	addIf(s.Search.On(), "search", "the search")
	addIf(s.Liveness.On(), "liveness", "the phase liveness")
	addIf(len(s.Settings) > 0, "settings", "the section settings")
	addIf(s.Workloads.Produce.Idempotent, history.Idempotence, "idempotence")
	addIf(s.Client != "", clientPart+string(s.Client), "the client "+string(s.Client))
	return all
}

const clientPart = "client:"

// background is what built-in scenarios have beside their subject. Nobody names one for that.
var background = []string{"workload:metadata", history.Idempotence, "settings"}

// backgroundOf has the same for single scenarios. A slow link only makes rolling restarts harder,
// and most attached clusters cannot have one.
var backgroundOf = map[string]string{"rolling": "fault:" + chaos.Delay}

// mayLack reports whether the scenario still tests what was asked without a part.
func (s *Scenario) mayLack(p part) bool {
	_, isBuiltIn := Source(s.Name)
	situation, _ := strings.CutPrefix(p.name, "situation:")
	switch {
	case strings.HasPrefix(p.name, clientPart): // only a user names one
		return false
	case s.Optional, s.Adapt && !p.needsPrograms:
		return true
	case p.name == "workload:autocreate": // it only serves the reference broker's audit events
		return true
	case s.Small() && needsMajority(history.Situation(situation)): // the user has chosen the nodes
		return true
	}
	needsPeers := p.kind != "" && (chaos.Needs(p.kind, chaos.Isolation) || !s.HasRoomFor(p.kind))
	isMoot := s.Nodes == 1 && needsPeers && p.kind != s.Name
	isBackground := slices.Contains(background, p.name) || backgroundOf[s.Name] == p.name
	return isBuiltIn && (isMoot || isBackground)
}

// Cause says why a stage of adaptation leaves parts out, and what the user can do about it.
type Cause struct {
	Why, Advice string
	Can         chaos.Capabilities // has a better reason for some kinds of fault; may be nil
}

// AddGaps records a gap for each part of the asked scenario that s lacks. The first cause of a gap
// stays.
func (s *Scenario) AddGaps(asked *Scenario, cause Cause) {
	kept := s.parts()
	for _, p := range asked.parts() {
		if slices.Contains(kept, p) || s.mayLack(p) {
			continue
		}
		what := p.words + " was left out: " + cmp.Or(cause.Can[p.kind], cause.Why)
		s.LeftOut.Gaps = history.AddGaps(s.LeftOut.Gaps, history.Gap{Name: p.name, What: what, Advice: cause.Advice})
	}
}

// Clone returns a copy that later changes of s do not reach.
func (s *Scenario) Clone() *Scenario { return s.clone() }

// MakeOptional is for a scenario that Soak has chosen. Nobody has asked for its parts.
func (s *Scenario) MakeOptional() {
	s.Optional = true
	isOfScenario := func(g history.Gap) bool { return !strings.HasPrefix(g.Name, clientPart) }
	s.LeftOut.Gaps = slices.DeleteFunc(slices.Clone(s.LeftOut.Gaps), isOfScenario)
}

// mainFaults are those that a shorter run must still have one of each. A brief fault that overlaps
// another only makes that one harder.
func (s *Scenario) mainFaults() (indexes []int) {
	for i, f := range s.Faults {
		isOverlapped := i+1 < len(s.Faults) && s.Faults[i+1].Overlap
		if !f.Brief || !(f.Overlap || isOverlapped) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// withMainFaults is what the user still asks for with flags that shorten or shrink the run.
func (s *Scenario) withMainFaults() *Scenario {
	var faults []Fault
	for _, i := range s.mainFaults() {
		faults = append(faults, s.Faults[i])
	}
	return s.WithFaults(faults)
}

// keepEachPart adds the index of one main fault of each part that the kept faults lack. A fault
// that waits for an effect of another cannot be kept alone.
func (s *Scenario) keepEachPart(kept []int) []int {
	for _, i := range s.mainFaults() {
		f := s.Faults[i]
		isKept := slices.ContainsFunc(kept, func(k int) bool { return partOf(s.Faults[k]) == partOf(f) })
		if !isKept && !f.Optional && f.standsAlone() && !s.mayLack(partOf(f)) {
			kept = append(kept, i)
		}
	}
	return kept
}

func (f Fault) standsAlone() bool {
	return f.When != WhenCatchingUp && f.Awaited() == "" && f.AimedAt() == ""
}
