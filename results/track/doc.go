// Package track remembers observations, decides whether a failure is gone (gone.go, presence.go),
// and lists its tries on two builds (tries.go). docs/hunt.md has the rules.
//
//	isGone := later.Clean >= track.ByChance.CleanNeeded(before)
//
//	book.Add(entry)
//	presence := book.Presence(sought, hunt)
//
// A Book keeps no conclusion, so the books of shards can be joined. The package is pure, and must
// not choose the next run.
package track

// Presence says whether a build has a failure.
type Presence string

// The presences, as JSON has them.
const (
	FirstSeen Presence = "new"    // no earlier series has seen it
	Back      Presence = "back"   // it was gone
	Open      Presence = "open"   // this build has shown it
	Unsure    Presence = "unsure" // an earlier build has shown it, and too few runs say that it is gone
	Gone      Presence = "gone"
	// Stall is an anomaly that a busy machine may explain, or a hang that is not confirmed.
	Stall Presence = "undecided"
	// Elsewhere is a failure of other settings, which the repeats have not shown with these.
	Elsewhere Presence = "other-settings"
)

// Comparison says how a failure stands against a baseline. It is "" without one.
type Comparison string

// The comparisons, as JSON has them.
const (
	Old          Comparison = "old"         // the baseline has shown it, with no less harm
	Regression   Comparison = "new"         // it repeats, and the baseline stays without it
	InNewFeature Comparison = "new-feature" // it repeats, and the baseline lacks what it needs
	SetAside     Comparison = "set-aside"   // it does not repeat
	NotCompared  Comparison = "undecided"
)
