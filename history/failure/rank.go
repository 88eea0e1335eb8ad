package failure

import "slices"

// Rank orders failures by what they do to a cluster's users. It is the one scale of all lists and
// rules. The zero value stands for a failure that was stored without a rank.
type Rank int

// The ranks, from the least.
const (
	Harmless Rank = iota + 1
	UnknownHarm
	Slow
	FailingRequest
	Hang
	BrokenInvariant // the next fault may turn it into wrong data
	Crash
	Stop // the whole cluster serves nobody
	WrongData
	UnsafeSetting // it follows only a loss, as it is certain, and quick to fix
	Loss
)

// rankNames are the ranks as files have them.
var rankNames = []string{
	"", "harmless", "unknown", "slow", "failing-request", "hang", "broken-invariant", "crash", "stop", "wrong-data",
	"unsafe-setting", "loss",
}

var rankWords = []string{
	"unknown harm", "harmless", "unknown harm", "slow", "failing request", "hang", "broken invariant", "crash",
	"cluster stops", "wrong data", "unsafe setting", "lost data",
}

// IsGrave reports whether a node ends, or data is harmed.
func (r Rank) IsGrave() bool { return r >= Crash }

// Words name the rank for people.
func (r Rank) Words() string { return rankWords[max(0, min(r, Loss))] }

// MarshalText implements encoding.TextMarshaler.
func (r Rank) MarshalText() ([]byte, error) { return []byte(rankNames[max(0, min(r, Loss))]), nil }

// UnmarshalText reads the rank of a newer version as none.
func (r *Rank) UnmarshalText(text []byte) error {
	*r = Rank(max(0, slices.Index(rankNames, string(text))))
	return nil
}
