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

// Accept decides whether the file accepts a finding. If no entry accepts the finding itself, an
// entry for x.Broad may: that is the more general failure from which the finding was split off. A
// loss by a known bug of Kafka always needs an entry for that bug.
func (f *File) Accept(x *failure.Finding, scenario string, now time.Time) Decision {
	own := f.decide(x, scenario, now)
	isAccepted := own.By != ""
	mayUseBroad := x.Broad != nil && !isLossOfKnownBug(x)
	if isAccepted || !mayUseBroad {
		return own.notingOtherName(x.ID)
	}
	broad := *x.Broad
	broad.Cause, broad.Request = x.Cause, x.Request
	broad.KnownBug = "" // it may stem from another part, whose entry must not accept x
	broad.Rank = x.Rank // the harm of the other parts is for their own entries
	ofBroad := f.forSplitOff(x).decide(&broad, scenario, now)
	if ofBroad.By == "" {
		return Decision{Refused: cmp.Or(own.Refused, ofBroad.Refused)}
	}
	return ofBroad.notingOtherName(x.ID)
}

// notingOtherName returns d with a note added to By, if the accepting entry has another name (As)
// than the finding's id. If the two are equal, there is nothing to note, and it clears As.
func (d Decision) notingOtherName(id string) Decision {
	if d.As == id {
		d.As = ""
	}
	if d.As != "" {
		d.By += OtherName(id, d.As)
	}
	return d
}

// OtherName is the clause that tells the user that failure id is accepted by the entry of another.
func OtherName(id, acceptedAs string) string {
	return fmt.Sprintf("; %s has no entry, and is accepted by that of %s", id, acceptedAs)
}

// decide accepts a finding by one entry that names it, or else by entries for its signatures. It
// refuses an incomplete finding, as its unstored violations may be of a new failure.
func (f *File) decide(x *failure.Finding, scenario string, now time.Time) Decision {
	ownEntries := f.unexpired(now, func(e *Entry) bool { return e.namesFinding(x) })
	entry, whyOwnRefuse := f.firstAcceptingKinds(ownEntries, x.AllKinds(), x, scenario, now)
	var d Decision
	if entry != nil {
		d = Decision{By: entry.Words(), As: entry.Failure, Entries: []string{entry.Words()}}
	} else {
		d = f.decideBySignatures(x, scenario, now)
	}
	isAccepted := d.By != ""
	switch {
	case !isAccepted:
		return Decision{Refused: cmp.Or(whyOwnRefuse, d.Refused)}
	case x.Incomplete:
		return Decision{Refused: tooManyViolations}
	}
	return d
}

// unexpired lists the entries that have not expired, and for which isChosen is true.
func (f *File) unexpired(now time.Time, isChosen func(*Entry) bool) (chosen []*Entry) {
	all := f.All()
	for i := range all {
		if now.Before(all[i].Until) && isChosen(&all[i]) {
			chosen = append(chosen, &all[i])
		}
	}
	return chosen
}

// firstAccepting returns the first entry whose scope and limits allow a finding. If none does, it
// says why. An exceeded limit is the better reason, as that entry was meant for this finding.
func firstAccepting(entries []*Entry, x *failure.Finding, scenario string) (accepting *Entry, refused string) {
	var firstScopeReason, firstLimitReason string
	for _, e := range entries {
		if why := e.whyOutOfScope(x, scenario); why != "" {
			firstScopeReason = cmp.Or(firstScopeReason, why)
			continue
		}
		if why := e.whyBeyondLimits(x); why != "" {
			firstLimitReason = cmp.Or(firstLimitReason, why)
			continue
		}
		return e, ""
	}
	return nil, cmp.Or(firstLimitReason, firstScopeReason)
}

// firstAcceptingKinds is firstAccepting among the entries that were written for these kinds of
// violation.
func (f *File) firstAcceptingKinds(entries []*Entry, kinds []string, x *failure.Finding, scenario string, now time.Time) (*Entry, string) {
	var firstKindsReason string
	entries = slices.DeleteFunc(slices.Clone(entries), func(e *Entry) bool {
		if e.whyRefused(x, scenario) != "" {
			return false // firstAccepting gives that reason
		}
		why := f.whyOtherKinds(e, kinds, x, scenario, now)
		firstKindsReason = cmp.Or(firstKindsReason, why)
		return why != ""
	})
	accepting, refused := firstAccepting(entries, x, scenario)
	if accepting != nil {
		return accepting, ""
	}
	return nil, cmp.Or(firstKindsReason, refused)
}

// IsAbout reports whether the entry is for a finding, even if its limits refuse that finding.
func (e *Entry) IsAbout(x *failure.Finding) bool {
	return e.namesFinding(x) || slices.ContainsFunc(x.Signatures, e.matches)
}

// namesFinding reports whether the entry names a finding: by its check of the probe, by its known
// bug of Kafka, or by its ID or an alias.
func (e *Entry) namesFinding(x *failure.Finding) bool {
	switch {
	case e.Probe != "":
		return e.Probe == x.Check()
	case e.KnownBug != "":
		return x.KnownBug != "" && (e.KnownBug == x.KnownBug || e.KnownBug == AllBugs)
	case e.Failure != "":
		return x.HasName(e.Failure)
	}
	// The entry is a signature. That names a finding only in the form "sequences/KIND @ PLACE",
	// which older files have for what is now the alias KIND:PLACE.
	isOlderName := e.Checker == checkers.Sequences && e.Place != ""
	return isOlderName && slices.Contains(x.Aliases, e.Kind+":"+e.Place)
}

// whyOutOfScope says why the entry is for another scenario, fault or request; "" if it is not.
func (e *Entry) whyOutOfScope(x *failure.Finding, scenario string) string {
	switch {
	case e.Scenario != "" && e.Scenario != scenario:
		return "it is accepted only in " + e.Scenario
	case e.After != "" && !coversName(failure.Name{Cause: e.After}, failure.Name{Cause: x.Cause}):
		return "it is accepted only" + e.After.Words()
	case e.Request != "" && !coversName(failure.Name{Request: e.Request}, failure.Name{Request: x.Request}):
		return "it is accepted only for " + e.Request
	}
	return ""
}

// coversName reports whether the cause and the request that an entry allows cover those that were
// found. It wraps both in empty findings, so that failure.Covers compares nothing else.
func coversName(allowed, found failure.Name) bool {
	return failure.Covers(&failure.Finding{Name: allowed}, &failure.Finding{Name: found})
}

// whyBeyondLimits says which of the entry's limits a finding exceeds; "" if none. A loss of data is
// also refused unless the entry names what is blamed for it: the fault, or the known bug of Kafka.
func (e *Entry) whyBeyondLimits(x *failure.Finding) string {
	if e.namesFinding(x) && e.Probe != "" {
		return e.whyBeyondProbeLimits(x)
	}
	limitsDamage := e.MaxViolations > 0 || (e.MaxLost != nil && x.Rank == failure.Loss)
	omitsBlamedFault := x.Cause != "" && e.After == "" // only a loss has a cause
	switch {
	case omitsBlamedFault:
		suggested := *e
		suggested.After = x.Cause
		return "an entry without after accepts no loss: if it means this one, write {" + suggested.Subject() + ", ...}"
	case isLossOfKnownBug(x) && e.KnownBug == "":
		return "this loss is a known bug of Kafka: accept it with {known_bug: " + yamlWord(x.KnownBug) + ", ...}"
	case limitsDamage && !hasStoredDamage(x):
		return "its entry has a limit, and the damage of this run is not stored"
	case e.MaxLost != nil && x.Damage.Losses > *e.MaxLost:
		return fmt.Sprintf("max_lost is %d", *e.MaxLost)
	case e.MaxViolations > 0 && x.Damage.Violations > e.MaxViolations:
		return fmt.Sprintf("max_violations is %d", e.MaxViolations)
	}
	return e.whyMoreHarm(x)
}

// isLossOfKnownBug reports whether a finding is a loss under faults that is blamed on a known bug
// of Kafka. The checker of request sequences is left out, as its findings need no fault.
func isLossOfKnownBug(x *failure.Finding) bool {
	return x.KnownBug != "" && x.Damage.Losses > 0 && x.Checker != checkers.Sequences
}

// hasStoredDamage reports whether a finding's violations and losses were counted. Findings of the
// probe and of older journals have no counts.
func hasStoredDamage(x *failure.Finding) bool { return x.Damage.Violations > 0 }

// whyBeyondProbeLimits says why a failed check of the probe is worse than the entry allows: it does
// more harm, or fails in further versions of the request. It returns "" if it is not.
func (e *Entry) whyBeyondProbeLimits(x *failure.Finding) string {
	doesMoreHarm := e.Harm != "" && x.Rank > e.Harm.Triage()
	allowsVersions := failure.Covers(&failure.Finding{Versions: e.Versions}, &failure.Finding{Versions: x.Versions})
	switch {
	case doesMoreHarm:
		return "harm is " + string(e.Harm)
	case !allowsVersions:
		return "versions is " + versionList(e.Versions)
	}
	return ""
}

// versionList writes versions as a list in YAML, such as [0, 1].
func versionList(versions []int16) string { return strings.ReplaceAll(fmt.Sprint(versions), " ", ", ") }

// AcceptAlike is Accept for hunts, which can find one defect under several names. It also accepts a
// finding that resembles an entry's defect. Resemblance must not bypass the limits of the finding's
// own entry, or the stricter rules for incomplete findings and known bugs of Kafka.
func (f *File) AcceptAlike(x *failure.Finding, scenario string, now time.Time) Decision {
	exact := f.Accept(x, scenario, now)
	hasOwnEntry := f.unexpired(now, func(e *Entry) bool { return e.namesFinding(x) }) != nil
	needsExactEntry := hasOwnEntry || x.Incomplete || x.KnownBug != ""
	if exact.By != "" || needsExactEntry {
		return exact
	}
	if x.Check() != "" { // it is a check of the probe, which runs in no scenario
		scenario = ""
	}
	resembling := f.unexpired(now, func(e *Entry) bool { return e.resembles(x) })
	// Another engine sees the same defect as another kind, so only the consequences must be listed.
	alike, refused := f.firstAcceptingKinds(resembling, x.Consequences, x, scenario, now)
	if alike == nil {
		return Decision{Refused: cmp.Or(exact.Refused, refused)}
	}
	accepted := Decision{By: alike.Words(), As: alike.Name(), Entries: []string{alike.Words()}}
	findingName := cmp.Or(x.Check(), x.ID)
	return accepted.notingOtherName(findingName)
}

// resembles reports whether a finding may be the entry's defect under another name, and does no
// worse harm.
func (e *Entry) resembles(x *failure.Finding) bool {
	isHarmUnknown := x.Rank == 0
	hasUnlistedConsequences := e.Kinds == nil && x.Rank > cmp.Or(x.OwnRank, x.Rank)
	if e.Defect == nil || isHarmUnknown || x.Rank > e.Defect.Rank || hasUnlistedConsequences {
		return false
	}
	compared := *x
	if x.Rank == failure.Loss {
		// Many different losses spoil the same response, so drop the facts about it. A loss then
		// matches only by a name, or by its place in the server's code.
		compared.Facts = failure.Facts{Place: x.Facts.Place}
	}
	return failure.Resembles(e.Defect, &compared)
}

// AcceptGap describes the entry that accepts a gap, which is a part of a run that was not judged.
// It returns "" if none does. A gap without a name is missing evidence, which no entry can accept.
func (f *File) AcceptGap(name, scenario string, now time.Time) string {
	entries := f.unexpired(now, func(e *Entry) bool { return name != "" && e.Gap == name })
	noFinding := &failure.Finding{} // it exceeds no limit, so only the scenario decides
	accepting, _ := firstAccepting(entries, noFinding, scenario)
	if accepting == nil {
		return ""
	}
	return accepting.Words()
}

// AcceptUndecided describes the entry that would accept a gap's undecided case as a failure. It
// returns "" if none would, or if the gap is of another sort.
func (f *File) AcceptUndecided(gap failure.Gap, scenario string, now time.Time) string {
	if gap.Undecided == nil {
		return ""
	}
	return f.Accept(gap.Undecided, scenario, now).By
}

// OpenGaps returns the gaps that no entry accepts. It leaves out those that a failure has caused:
// either that is accepted, or it fails the run anyway.
func (f *File) OpenGaps(gaps []failure.Gap, scenario string, now time.Time) (open []failure.Gap) {
	for _, gap := range gaps {
		entry := cmp.Or(f.AcceptGap(gap.Name, scenario, now), f.AcceptUndecided(gap, scenario, now))
		if !gap.IsOfFailure && entry == "" {
			open = append(open, gap)
		}
	}
	return open
}
