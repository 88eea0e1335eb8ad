package known

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/history/failure"
)

// Decision says whether a file accepts a finding.
type Decision struct {
	By      string // the words of the accepting entry; "" if there is none
	Refused string // why an entry that names the finding does not accept it
	// As is the name in the accepting entry, if that is a broader or an older one.
	As string
	// Entries has the words of each accepting entry. Several signatures may accept one finding.
	Entries []string
}

const tooManyViolations = "there are more violations than the verdict stores, so they may not all be known failures"

// Accept decides on a finding by its names, its known bug and its signatures. An entry for the
// broad failure that it has split off from accepts it too.
func (f *File) Accept(x *failure.Finding, scenario string, now time.Time) Decision {
	own := f.decide(x, scenario, now)
	if own.By != "" || x.Broad == nil || isLossOfKnownBug(x) {
		return own.under(x.ID)
	}
	broad := *x.Broad
	broad.Cause, broad.Request = x.Cause, x.Request
	broad.KnownBug = "" // the sign of a known bug in one part accepts no other part
	ofBroad := f.decide(&broad, scenario, now)
	if ofBroad.By == "" {
		return Decision{Refused: cmp.Or(own.Refused, ofBroad.Refused)}
	}
	return ofBroad.under(x.ID)
}

// under adds to the words of a decision that the entry has another name than the finding.
func (d Decision) under(id string) Decision {
	if d.As == id {
		d.As = ""
	}
	if d.As != "" {
		d.By += OtherName(id, d.As)
	}
	return d
}

// OtherName continues a sentence about a failure that is accepted without an entry of its own.
func OtherName(id, acceptedAs string) string {
	return fmt.Sprintf("; %s has no entry, and is accepted by that of %s", id, acceptedAs)
}

// decide looks for an entry that accepts the whole finding, and then for entries of its signatures.
func (f *File) decide(x *failure.Finding, scenario string, now time.Time) Decision {
	whole, refused := firstWithin(f.valid(now, func(e *Entry) bool { return e.names(x) }), x, scenario)
	var d Decision
	if whole != nil {
		d = Decision{By: whole.Words(), As: whole.Failure, Entries: []string{whole.Words()}}
	} else {
		d = f.decideBySignatures(x, scenario, now)
	}
	switch {
	case d.By == "":
		return Decision{Refused: cmp.Or(refused, d.Refused)}
	case x.Incomplete:
		return Decision{Refused: tooManyViolations}
	}
	return d
}

// valid lists the chosen entries that have not expired.
func (f *File) valid(now time.Time, isChosen func(*Entry) bool) (chosen []*Entry) {
	all := f.All()
	for i := range all {
		if now.Before(all[i].Until) && isChosen(&all[i]) {
			chosen = append(chosen, &all[i])
		}
	}
	return chosen
}

// firstWithin returns the first entry whose scope and limits allow a finding. If none does, it
// gives the reason of the entry that comes closest.
func firstWithin(entries []*Entry, x *failure.Finding, scenario string) (accepting *Entry, refused string) {
	var outOfScope, beyondLimits string
	for _, e := range entries {
		scope, limit := e.outOfScope(x, scenario), e.beyondLimits(x)
		switch {
		case scope != "":
			outOfScope = cmp.Or(outOfScope, scope)
		case limit != "":
			beyondLimits = cmp.Or(beyondLimits, limit)
		default:
			return e, ""
		}
	}
	return nil, cmp.Or(beyondLimits, outOfScope)
}

// IsAbout reports whether the entry is for a finding, even if its limits refuse that finding.
func (e *Entry) IsAbout(x *failure.Finding) bool {
	return e.names(x) || slices.ContainsFunc(x.Signatures, e.matches)
}

// names reports whether the entry has one of a finding's names, or its known bug.
func (e *Entry) names(x *failure.Finding) bool {
	switch {
	case e.Probe != "":
		return e.Probe == x.Check()
	case e.KnownBug != "":
		return x.KnownBug != "" && (e.KnownBug == x.KnownBug || e.KnownBug == AllBugs)
	case e.Failure != "":
		return x.HasName(e.Failure)
	}
	// Older files name a symptom of the search as "sequences/KIND @ SYMPTOM".
	return e.Checker == checkers.Sequences && e.Place != "" && slices.Contains(x.Aliases, e.Kind+":"+e.Place)
}

// outOfScope says why the entry is for another scenario, fault or request; "" if it is not.
func (e *Entry) outOfScope(x *failure.Finding, scenario string) string {
	switch {
	case e.Scenario != "" && e.Scenario != scenario:
		return "it is accepted only in " + e.Scenario
	case e.After != "" && !covers(failure.Name{Cause: e.After}, failure.Name{Cause: x.Cause}):
		return "it is accepted only" + e.After.Words()
	case e.Request != "" && !covers(failure.Name{Request: e.Request}, failure.Name{Request: x.Request}):
		return "it is accepted only for " + e.Request
	}
	return ""
}

func covers(have, sought failure.Name) bool {
	return failure.Covers(&failure.Finding{Name: have}, &failure.Finding{Name: sought})
}

// beyondLimits says which of the entry's limits a finding exceeds; "" if none.
func (e *Entry) beyondLimits(x *failure.Finding) string {
	if e.names(x) && e.Probe != "" {
		return e.beyondCheck(x)
	}
	limitsDamage := e.MaxViolations > 0 || (e.MaxLost != nil && x.Rank == failure.Loss)
	switch {
	case x.Cause != "" && e.After == "":
		renewed := *e
		renewed.After = x.Cause
		return "an entry without after accepts no loss: if it means this one, write {" + renewed.Subject() + ", ...}"
	case isLossOfKnownBug(x) && e.KnownBug == "":
		return "this loss is a known bug of Kafka: accept it with {known_bug: " + yamlWord(x.KnownBug) + ", ...}"
	case limitsDamage && !hasDamage(x):
		return "its entry has a limit, and the damage of this run is not stored"
	case e.MaxLost != nil && x.Damage.Losses > *e.MaxLost:
		return fmt.Sprintf("max_lost is %d", *e.MaxLost)
	case e.MaxViolations > 0 && x.Damage.Violations > e.MaxViolations:
		return fmt.Sprintf("max_violations is %d", e.MaxViolations)
	}
	return ""
}

// isLossOfKnownBug is true for a loss under faults that has a known bug instead of a cause. The
// entry for another loss with the same ID must not accept it.
func isLossOfKnownBug(x *failure.Finding) bool {
	return x.KnownBug != "" && x.Damage.Losses > 0 && x.Checker != checkers.Sequences
}

// hasDamage is false for the findings of the probe, and for those of older journals.
func hasDamage(x *failure.Finding) bool { return x.Damage.Violations > 0 }

// beyondCheck is beyondLimits for an entry of the probe.
func (e *Entry) beyondCheck(x *failure.Finding) string {
	switch {
	case e.Harm != "" && x.Rank > e.Harm.Triage():
		return "harm is " + string(e.Harm)
	case !failure.Covers(&failure.Finding{Versions: e.Versions}, &failure.Finding{Versions: x.Versions}):
		return "versions is " + versionList(e.Versions)
	}
	return ""
}

func versionList(versions []int16) string { return strings.ReplaceAll(fmt.Sprint(versions), " ", ", ") }

// AcceptAlike is Accept for hunts, whose parts give one defect different names. It also accepts a
// finding that resembles the facts of an entry, unless the finding has an entry of its own.
func (f *File) AcceptAlike(x *failure.Finding, scenario string, now time.Time) Decision {
	d := f.Accept(x, scenario, now)
	hasOwnEntry := f.valid(now, func(e *Entry) bool { return e.names(x) }) != nil
	needsItsName := hasOwnEntry || x.Incomplete || x.KnownBug != ""
	if d.By != "" || needsItsName {
		return d
	}
	if x.Check() != "" { // the probe has no scenario
		scenario = ""
	}
	alike, refused := firstWithin(f.valid(now, func(e *Entry) bool { return e.resembles(x) }), x, scenario)
	if alike == nil {
		return Decision{Refused: cmp.Or(d.Refused, refused)}
	}
	d = Decision{By: alike.Words(), As: alike.Name(), Entries: []string{alike.Words()}}
	return d.under(cmp.Or(x.Check(), x.ID))
}

// resembles reports whether a finding may be the entry's defect, and does no worse harm.
func (e *Entry) resembles(x *failure.Finding) bool {
	if e.Defect == nil || x.Rank == 0 || x.Rank > e.Defect.Rank {
		return false
	}
	found := *x
	if x.Rank == failure.Loss { // many losses show in the same field
		found.Facts = failure.Facts{Place: x.Facts.Place}
	}
	return failure.Resembles(e.Defect, &found)
}

// AcceptGap has the words of the entry that accepts a gap; "" if none does. Missing evidence has
// no name, so nothing accepts it.
func (f *File) AcceptGap(name, scenario string, now time.Time) string {
	entries := f.valid(now, func(e *Entry) bool { return name != "" && e.Gap == name })
	accepting, _ := firstWithin(entries, &failure.Finding{}, scenario)
	if accepting == nil {
		return ""
	}
	return accepting.Words()
}

// OpenGaps are those that no entry accepts.
func (f *File) OpenGaps(gaps []failure.Gap, scenario string, now time.Time) (open []failure.Gap) {
	for _, gap := range gaps {
		if f.AcceptGap(gap.Name, scenario, now) == "" {
			open = append(open, gap)
		}
	}
	return open
}
