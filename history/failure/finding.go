package failure

import (
	"cmp"
	"slices"
	"strings"
)

// Name tells a failure from others in every run.
type Name struct {
	ID       string `json:"id"`                  // as known_failures has it
	KnownBug string `json:"known_bug,omitempty"` // of Kafka, whose sign it shows
	// Many bugs lose records, or answer with the same error, and all get one ID. So that a new one
	// cannot hide under an old one, a loss has its Cause, and an error its Request.
	Cause   Cause  `json:"cause,omitempty"`
	Request string `json:"request,omitempty"`
}

// Words are as in "records-lost after kill".
func (n Name) Words() string {
	if n.Request != "" {
		return n.ID + " for " + n.Request
	}
	return n.ID + n.Cause.Words()
}

// Title is the known bug, or else the ID.
func (n Name) Title() string { return cmp.Or(n.KnownBug, n.ID) }

// probePrefix begins the ID of a wrong result of the probe.
const probePrefix = "probe:"

// OfCheck names a wrong result of one of the probe's checks.
func OfCheck(check string) Name { return Name{ID: probePrefix + check} }

// Check is the probe's check that has the wrong result; "" for the failure of a run.
func (n Name) Check() string {
	check, isOfProbe := strings.CutPrefix(n.ID, probePrefix)
	if !isOfProbe {
		return ""
	}
	return check
}

// Cause is the kind of fault that is blamed for a loss, as in "kill". If the evidence leaves
// several, it has them all, as in "kill or pause".
type Cause string

// UnknownCause is that of a loss for which no fault is blamed.
const UnknownCause Cause = "unknown"

const betweenFaults = " or "

// CauseOf joins kinds of fault.
func CauseOf(kinds []string) Cause {
	return Cause(strings.Join(slices.Compact(slices.Sorted(slices.Values(kinds))), betweenFaults))
}

// Faults are the kinds that may be to blame.
func (c Cause) Faults() []string { return strings.Split(string(c), betweenFaults) }

func (c Cause) isAmong(other Cause) bool { return isSubset(c.Faults(), other.Faults()) }

// Words continue the name of a loss, and are "" without a cause.
func (c Cause) Words() string {
	switch c {
	case "":
		return ""
	case UnknownCause:
		return " for an unknown reason"
	}
	return " after " + string(c)
}

// Finding is a failure as one run has shown it. It has all that any rule needs, so the run's folder
// may be gone.
type Finding struct {
	Name
	// Aliases are its other IDs: those of earlier releases, and those of a search's other symptoms.
	Aliases  []string `json:"marks,omitempty"`
	Checker  string   `json:"checker,omitempty"` // that found its root; "" for the probe
	Rank     Rank     `json:"rank,omitempty"`
	Sentence string   `json:"sentence"`
	Facts    Facts    `json:"facts,omitzero"`
	Damage   Damage   `json:"damage,omitzero"`
	Folder   string   `json:"folder,omitempty"` // the name of its run's; "" if that is not kept

	// Kinds are those of its own violations, as "checker/kind". Consequences are those of the
	// violations that are filed under it, and OwnRank is its rank without them. Findings of the probe
	// and of older journals have none of these.
	Kinds        []string `json:"kinds,omitempty"`
	Consequences []string `json:"consequences,omitempty"`
	OwnRank      Rank     `json:"own_rank,omitempty"`

	// Signatures are those of its violations.
	Signatures []Signature `json:"signatures,omitempty"`
	// Incomplete says that it has violations which the verdict did not keep, and which may have other
	// symptoms.
	Incomplete bool `json:"incomplete,omitempty"`
	// Broad is the failure that it has split off from, as it is in another partition or group. It is
	// nil if there is none.
	Broad *Finding `json:"broad,omitempty"`

	// Versions are those of the request in which a check of the probe is wrong.
	Versions []int16 `json:"versions,omitempty"`
	// AnyVersion says that the check tries only the newest version, so its number does not matter.
	AnyVersion bool `json:"any_version,omitempty"`
	// NewestFails says that the check is wrong in the version that Soak's other parts use.
	NewestFails bool `json:"newest_fails,omitempty"`
}

// Damage is what a failure has done in one run, whatever the causes.
type Damage struct {
	Violations int64 `json:"violations"`
	Lost       int64 `json:"lost,omitempty"`  // acknowledged records
	Acked      int64 `json:"acked,omitempty"` // all records of the run; 0: unknown
	// Losses are Lost, and all else that is gone: transactions, offsets, an application's records.
	Losses int64 `json:"losses,omitempty"`
}

// Signature is a kind of violation in one place, as in "no-crash/panic @ kill".
type Signature struct {
	Checker string `json:"checker"`
	Kind    string `json:"kind"`
	Place   string `json:"place,omitempty"` // the kind of the last active fault, or the phase
	Rank    Rank   `json:"rank,omitempty"`  // of these violations, whatever follows from them
	// HasMore says that the verdict did not keep all violations of the kind, so their places are
	// unknown.
	HasMore bool `json:"has_more,omitempty"`
}

// HasName reports whether an ID is the finding's own, or one of its aliases.
func (f *Finding) HasName(id string) bool { return f.ID == id || slices.Contains(f.Aliases, id) }

// AllKinds lists the kinds of all its violations, with the consequences.
func (f *Finding) AllKinds() []string { return union(f.Kinds, f.Consequences) }

// Widen adds the kinds of violation of another sighting of the same failure, and takes the worse
// damage. An entry of known_failures that is written for the result then accepts both.
func (f *Finding) Widen(other *Finding) {
	f.Kinds, f.Consequences = union(f.Kinds, other.Kinds), union(f.Consequences, other.Consequences)
	violations := max(f.Damage.Violations, other.Damage.Violations)
	if other.Damage.Losses > f.Damage.Losses {
		f.Damage = other.Damage
	}
	f.Damage.Violations = violations
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

func (f *Finding) dependsOnVersion() bool { return len(f.Versions) > 0 && !f.AnyVersion }

// PerVersion splits a wrong result of the probe, as each version may be old, new or fixed on its
// own.
func (f *Finding) PerVersion() (all []Finding) {
	if !f.dependsOnVersion() {
		return []Finding{*f}
	}
	for _, version := range f.Versions {
		one := *f
		one.Versions = []int16{version}
		all = append(all, one)
	}
	return all
}

// IsOdd reports whether ordinary clients are safe from the finding. They are not if somebody else's
// odd request takes a node down, or harms them.
func (f *Finding) IsOdd() bool {
	takesNodeDown := f.Rank == Crash || f.Rank == Stop
	return f.Facts.Odd != "" && !f.Facts.HarmsOthers && !takesNodeDown
}
