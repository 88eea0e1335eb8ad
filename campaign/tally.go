package campaign

import "time"

// Tally sums up the answers of a simulated campaign.
type Tally struct {
	SeedTally
	Kinds        []string // of faults that can come, for the coverage
	Rechecked    int      // seeds that were simulated twice
	Virtual      time.Duration
	Events       int64
	Met          map[string]int
	Snapshots    map[string]int // raft snapshots: "taken", "restored", "installed"
	Inconclusive map[string]int // by checker: runs that it could not judge
}

// NewTally is an empty one, of runs in which these kinds of faults can come.
func NewTally(kinds []string) *Tally {
	return &Tally{SeedTally: NewSeedTally(Known{}), Kinds: kinds, Met: map[string]int{}, Snapshots: map[string]int{}, Inconclusive: map[string]int{}}
}

// Add counts an answer in.
func (t *Tally) Add(a *Answer) {
	t.AddRun(Example{Seed: a.Seed, Faults: a.Faults, Simulated: true, Hash: a.Hash, Virtual: a.Virtual}, a.observed())
	t.Virtual += a.Virtual
	t.Events += a.Events
	if Again(a.Seed) {
		t.Rechecked++
	}
	for k, n := range a.Met {
		t.Met[k] += n
	}
	for k, n := range a.Snapshots {
		t.Snapshots[k] += n
	}
	for _, c := range a.Inconclusive {
		t.Inconclusive[c]++
	}
}

// Again reports whether a seed is one of the twentieth that are simulated twice.
func Again(seed uint64) bool {
	h := (seed + 0x9e3779b97f4a7c15) * 0xbf58476d1ce4e5b9
	h ^= h >> 31
	return h%20 == 0
}

// Hole is a kind of fault that never began in a state.
type Hole struct{ Kind, State string }

// Holes is the combinations that no run has covered.
func (t *Tally) Holes() []Hole {
	var out []Hole
	for _, k := range t.Kinds {
		for _, s := range States() {
			if t.Met[k+"/"+s] == 0 {
				out = append(out, Hole{k, s})
			}
		}
	}
	return out
}
