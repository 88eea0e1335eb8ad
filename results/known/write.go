package known

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"soak/checkers"
	"soak/history/failure"
	"soak/internal/clientharm"
)

// Days is how long a new entry lasts, unless the user chooses a day.
const Days = 30

// newEntry has a placeholder for its owner.
func newEntry(scenario string, now time.Time) Entry {
	year, month, day := now.Date()
	return Entry{Scenario: scenario, Owner: "YOU", Until: time.Date(year, month, day+Days+1, 0, 0, 0, 0, time.UTC)}
}

// EntryFor accepts a finding, and no more. With the scenario "", it accepts it in any.
func EntryFor(x *failure.Finding, scenario string, now time.Time) Entry {
	if x.Check() != "" {
		e := newEntry("", now)
		e.Probe, e.Harm = x.Check(), clientharm.OfRank(x.Rank)
		if !x.AnyVersion { // else the entry should outlast a new version of the request
			e.Versions = x.Versions
		}
		return e
	}
	e := newEntry(scenario, now)
	e.Failure, e.After, e.Request = x.ID, x.Cause, x.Request
	if isLossOfKnownBug(x) {
		e.Failure, e.KnownBug = "", x.KnownBug
	}
	switch {
	case x.Rank == failure.UnsafeSetting: // it is the same in each scenario, and for soak inspect
		e.Scenario = ""
	case hasDamage(x) || x.Rank != failure.Loss:
		e.MaxLost = new(lossLimit(x.Damage))
	}
	return e
}

// lossLimit leaves room for chance, as losses vary from run to run. It stays below the loss of all
// acknowledged records, unless that is what happened.
func lossLimit(d failure.Damage) int64 {
	if d.Lost > 0 && d.Acked > 0 {
		return max(d.Losses, min(2*d.Losses, d.Acked-1))
	}
	return 2 * d.Losses
}

// EntryForGap accepts the gap with this name.
func EntryForGap(name, scenario string, now time.Time) Entry {
	e := newEntry(scenario, now)
	e.Gap = name
	return e
}

// Join leaves one of the entries that differ only in max_lost. As losses vary, each failure gets
// the highest of its limits, in all scenarios.
func Join(entries []Entry) (joined []Entry) {
	limits := map[string]*int64{}
	for _, e := range entries {
		if before, isSeen := limits[e.Title()]; isSeen {
			e.MaxLost = higherLimit(e.MaxLost, before)
		}
		limits[e.Title()] = e.MaxLost
	}
	isJoined := map[string]bool{}
	for _, e := range entries {
		e.MaxLost = limits[e.Title()]
		if !isJoined[e.Identity()] {
			joined = append(joined, e)
		}
		isJoined[e.Identity()] = true
	}
	return joined
}

// higherLimit takes nil for no limit.
func higherLimit(a, b *int64) *int64 {
	if a == nil || b == nil {
		return nil
	}
	return new(max(*a, *b))
}

// Identity is the same for entries with one subject and one scenario.
func (e *Entry) Identity() string { return e.Subject() + " in " + e.Scenario }

// DefectOf is the Defect of an entry for a finding. It is nil if it could match no other name.
func DefectOf(x *failure.Finding) *failure.Finding {
	d := &failure.Finding{Rank: x.Rank, Facts: x.Facts}
	for _, alias := range x.Aliases {
		// The aliases of other checkers are older names, which many failures share.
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
	f.text("failure", e.Failure)
	f.text("signature", e.signature())
	f.text("known_bug", e.KnownBug)
	f.text("probe", e.Probe)
	f.text("gap", e.Gap)
	f.text("after", string(e.After))
	f.text("request", e.Request)
	if e.MaxLost != nil {
		f.add("max_lost", strconv.FormatInt(*e.MaxLost, 10))
	}
	if e.MaxViolations > 0 {
		f.add("max_violations", strconv.FormatInt(e.MaxViolations, 10))
	}
	if len(e.Versions) > 0 {
		f.add("versions", versionList(e.Versions))
	}
	f.text("harm", string(e.Harm))
	return f.String()
}

// String is the entry as one line of YAML, without the dash of a list.
func (e Entry) String() string {
	f := fields{e.Subject()}
	f.text("why", e.Why)
	f.text("owner", e.Owner)
	f.add("expires", e.LastDay())
	f.text("scenario", e.Scenario)
	if e.Defect != nil {
		f.add("facts", "{"+factsText(e.Defect)+"}")
	}
	return "{" + f.String() + "}"
}

func factsText(d *failure.Finding) string {
	var f fields
	rank, _ := d.Rank.MarshalText() // it never fails
	f.add("rank", string(rank))
	f.text("request", d.Facts.Request)
	f.text("field", d.Facts.Field)
	f.text("got", d.Facts.Got)
	f.text("due", d.Facts.Due)
	f.text("place", d.Facts.Place)
	f.text("odd", d.Facts.Odd)
	var aliases fields
	for _, alias := range d.Aliases {
		aliases = append(aliases, yamlWord(alias))
	}
	if aliases != nil {
		f.add("aliases", "["+aliases.String()+"]")
	}
	return f.String()
}

// fields are the items between a pair of YAML's braces or brackets.
type fields []string

func (f *fields) add(name, value string) { *f = append(*f, name+": "+value) }

// text adds a field unless it is empty.
func (f *fields) text(name, value string) {
	if value != "" {
		f.add(name, yamlWord(value))
	}
}

func (f *fields) String() string { return strings.Join(*f, ", ") }

var plainWord = regexp.MustCompile(`^[A-Za-z][A-Za-z-]*$`)

// yamlWord quotes what YAML or a page could take for more than a word.
func yamlWord(text string) string {
	if plainWord.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	return strings.ReplaceAll(strconv.Quote(text), "<", `\x3c`)
}
