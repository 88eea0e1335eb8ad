package known

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/checkers"
	"soak/history/failure"
	"soak/internal/kafka/clientharm"
)

// Days is how long a new entry lasts, unless the user chooses a day.
const Days = 30

// newEntry returns an entry that lasts for Days days after today, with a placeholder for its owner.
func newEntry(scenario string, now time.Time) Entry {
	year, month, day := now.Date()
	return Entry{Scenario: scenario, Owner: "YOU", Until: time.Date(year, month, day+Days+1, 0, 0, 0, 0, time.UTC)}
}

// EntryFor returns the narrowest entry that accepts a finding. With the scenario "", the entry
// applies in every scenario.
func EntryFor(x *failure.Finding, scenario string, now time.Time) Entry {
	if x.Check() != "" { // it is a failed check of the probe
		e := newEntry("", now)
		e.Probe, e.Harm = x.Check(), clientharm.OfRank(x.Rank)
		if !x.AnyVersion { // without a list, the entry accepts every version of the request
			e.Versions = x.Versions
		}
		return e
	}
	e := newEntry(scenario, now)
	e.Failure, e.After, e.Request = x.ID, x.Cause, x.Request
	if isLossOfKnownBug(x) || slices.Contains(x.Kinds, checkers.HasKnownBug) {
		e.Failure, e.KnownBug = "", x.KnownBug
	}
	if x.Rank == failure.UnsafeSetting {
		e.Scenario = "" // a setting of the server does not depend on the scenario
		return e
	}
	isLossOfUnknownSize := x.Rank == failure.Loss && !hasStoredDamage(x)
	if !isLossOfUnknownSize {
		e.MaxLost = new(lossLimit(x.Damage)) // 0 if nothing was lost, so a later loss is refused
	}
	harmsData := x.Rank >= failure.WrongData // max_lost does not count the wrong data beside a loss
	if harmsData && hasStoredDamage(x) && x.Checker != checkers.Sequences {
		e.MaxViolations = violationsMargin * x.Damage.Violations
	}
	e.Rank = x.Rank
	if x.Checker != checkers.Sequences { // a search names one defect after whichever symptom came first
		e.Kinds = x.AllKinds()
	}
	return e
}

// violationsMargin is how many times as much wrong data a new entry accepts as was seen. The count
// varies far more from seed to seed than the size of a loss.
const violationsMargin = 10

// lossLimit is the max_lost of a new entry: twice the losses seen, as they vary from run to run. It
// stays below the loss of all acknowledged records, unless that is what happened.
func lossLimit(d failure.Damage) int64 {
	doubled := 2 * d.Losses
	// Lost counts only records. Losses also counts transactions and offsets, which have no cap.
	hasLostRecords := d.Lost > 0 && d.Acked > 0
	if !hasLostRecords {
		return doubled
	}
	allButOne := d.Acked - 1
	return max(d.Losses, min(doubled, allButOne))
}

// EntryForGap returns an entry that accepts the gap with this name.
func EntryForGap(name, scenario string, now time.Time) Entry {
	e := newEntry(scenario, now)
	e.Gap = name
	return e
}

// Join gives all entries for one failure the widest of their bounds, in every scenario and after
// every fault: the damage and the kinds of violation vary from run to run, and a limit counts the
// losses of all causes together. It then drops the duplicates.
func Join(entries []Entry) (joined []Entry) {
	widest := map[string]*Entry{}
	for _, e := range entries {
		if bounds := widest[e.Name()]; bounds != nil {
			bounds.widen(&e)
		} else {
			widest[e.Name()] = &e
		}
	}
	isJoined := map[string]bool{}
	for _, e := range entries {
		e.widen(widest[e.Name()])
		if !isJoined[e.Identity()] {
			joined = append(joined, e)
		}
		isJoined[e.Identity()] = true
	}
	return joined
}

// widen raises the entry's bounds to those of another entry for the same failure. A limit of
// violations stays only if the entry with the worst harm has one, as only that harm needs it.
func (e *Entry) widen(other *Entry) {
	switch {
	case other.Rank > e.Rank:
		e.Rank, e.MaxViolations = other.Rank, other.MaxViolations
	case other.Rank == e.Rank && min(e.MaxViolations, other.MaxViolations) == 0:
		e.MaxViolations = 0
	case other.Rank == e.Rank:
		e.MaxViolations = max(e.MaxViolations, other.MaxViolations)
	}
	e.MaxLost = higherLimit(e.MaxLost, other.MaxLost)
	e.Kinds = slices.Compact(slices.Sorted(slices.Values(slices.Concat(e.Kinds, other.Kinds))))
}

// higherLimit returns the higher of two limits. nil means no limit, and so is the highest.
func higherLimit(a, b *int64) *int64 {
	if a == nil || b == nil {
		return nil
	}
	return new(max(*a, *b))
}

// Identity is a key to find duplicates: entries that accept the same, within the same limits and
// scenario, whatever their owner, day and reason.
func (e *Entry) Identity() string { return e.Subject() + " in " + e.Scenario }

// DefectOf returns the part of a finding by which an entry recognizes the same defect under another
// name. It returns nil if nothing identifies the defect, or if its harm is unknown.
func DefectOf(x *failure.Finding) *failure.Finding {
	d := &failure.Finding{Rank: x.Rank, Facts: x.Facts}
	for _, alias := range x.Aliases {
		// Only the aliases of Sequences identify a defect. Other checkers have older names there,
		// which many failures share.
		if x.Checker == checkers.Sequences && alias != x.ID {
			d.Aliases = append(d.Aliases, alias)
		}
	}
	identifies := d.Facts.Request != "" || d.Facts.Place != "" || len(d.Aliases) > 0
	if !identifies || d.Rank == 0 {
		return nil
	}
	return d
}

// Subject is the part of the entry's text that names what it accepts, and its limits.
func (e *Entry) Subject() string {
	var f fields
	f.addText("failure", e.Failure)
	f.addText("signature", e.signature())
	f.addText("known_bug", e.KnownBug)
	f.addText("probe", e.Probe)
	f.addText("gap", e.Gap)
	f.addText("after", string(e.After))
	f.addText("request", e.Request)
	if e.MaxLost != nil {
		f.add("max_lost", strconv.FormatInt(*e.MaxLost, 10))
	}
	if e.MaxViolations > 0 {
		f.add("max_violations", strconv.FormatInt(e.MaxViolations, 10))
	}
	if e.Rank != 0 {
		f.add("rank", rankName(e.Rank))
	}
	f.addList("kinds", e.Kinds)
	if len(e.Versions) > 0 {
		f.add("versions", versionList(e.Versions))
	}
	f.addText("harm", string(e.Harm))
	return f.String()
}

// String is the entry as one line of YAML, without the dash of a list.
func (e Entry) String() string {
	f := fields{e.Subject()}
	f.addText("why", e.Why)
	f.addText("owner", e.Owner)
	f.add("expires", e.LastDay())
	f.addText("scenario", e.Scenario)
	if e.Defect != nil {
		f.add("facts", "{"+factsText(e.Defect)+"}")
	}
	return "{" + f.String() + "}"
}

// factsText writes an entry's Defect as the YAML inside the braces of its field facts.
func factsText(d *failure.Finding) string {
	var f fields
	f.add("rank", rankName(d.Rank))
	f.addText("request", d.Facts.Request)
	f.addText("field", d.Facts.Field)
	f.addText("got", d.Facts.Got)
	f.addText("due", d.Facts.Due)
	f.addText("place", d.Facts.Place)
	f.addText("odd", d.Facts.Odd)
	f.addList("aliases", d.Aliases)
	return f.String()
}

func rankName(rank failure.Rank) string {
	name, _ := rank.MarshalText() // it never fails
	return string(name)
}

// fields are the items between a pair of YAML's braces or brackets.
type fields []string

func (f *fields) add(name, value string) { *f = append(*f, name+": "+value) }

// addText adds a field, quoted if YAML needs that. It skips an empty value.
func (f *fields) addText(name, value string) {
	if value != "" {
		f.add(name, yamlWord(value))
	}
}

// addList adds a field with a list of texts. It skips an empty list.
func (f *fields) addList(name string, values []string) {
	var items fields
	for _, value := range values {
		items = append(items, yamlWord(value))
	}
	if items != nil {
		f.add(name, "["+items.String()+"]")
	}
}

func (f *fields) String() string { return strings.Join(*f, ", ") }

var plainWord = regexp.MustCompile(`^[A-Za-z][A-Za-z/-]*$`)

// yamlWord writes a text as a YAML string, and quotes all but plain words. It escapes "<", so that
// a Markdown or HTML page that shows the entry finds no tag in it.
func yamlWord(text string) string {
	if plainWord.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	return strings.ReplaceAll(strconv.Quote(text), "<", `\x3c`)
}
