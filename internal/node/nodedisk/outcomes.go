package nodedisk

import (
	"math/rand/v2"
	"slices"

	"soak/internal/node/vfs"
)

// Outcome says which of the unsynced changes a power loss undoes.
type Outcome string

// The outcomes.
const (
	LoseMost    Outcome = "most"    // the names, and what LoseTorn loses
	LoseAll     Outcome = "all"     // everything
	LoseNames   Outcome = "names"   // creations, renames and removals; no data
	LoseData    Outcome = "data"    // data and lengths; no names
	LoseZeros   Outcome = "zeros"   // data; lengths survive, so appends become zeros
	LoseTorn    Outcome = "torn"    // at least the later half of each file's changed sectors
	LoseEarlier Outcome = "earlier" // all but the last change of a name, and each file's last sector
	LoseRandom  Outcome = "random"  // any sectors, lengths and names
)

// Outcomes lists them.
func Outcomes() []Outcome {
	return []Outcome{LoseMost, LoseAll, LoseNames, LoseData, LoseZeros, LoseTorn, LoseEarlier, LoseRandom}
}

// keepsName reports whether the outcome surely keeps change i of n changes of names.
func (o Outcome) keepsName(i, n int) bool {
	return slices.Contains([]Outcome{LoseData, LoseZeros, LoseTorn}, o) || o == LoseEarlier && i == n-1
}

// ofNames chooses among the other changes of names.
func (o Outcome) ofNames(random *rand.Rand) vfs.Choose {
	if o != LoseRandom {
		return nil
	}
	return func(c vfs.SimChoice) int { return random.IntN(c.N) }
}

// sectorSpan is the offsets of the first and the last sector that a file's writes touch.
type sectorSpan struct {
	first, last int64
	cut         bool // the file was truncated, too
	dropped     bool // a sync of it has failed
}

// ofData chooses the length and the sectors of one file.
func (o Outcome) ofData(span sectorSpan, random *rand.Rand) vfs.Choose {
	tornAt := span.first + random.Int64N((span.last-span.first)/2+1)
	return func(c vfs.SimChoice) int {
		newest, isSize := c.N-1, c.What == vfs.LossSize
		switch o {
		case LoseNames:
			return newest
		case LoseZeros:
			if isSize {
				return newest
			}
		case LoseEarlier:
			if isSize || c.Offset == span.last {
				return newest
			}
		case LoseMost, LoseTorn:
			if o == LoseMost && span.cut { // a server may notice an empty file, but not an old one
				return 0
			}
			if span.dropped { // nothing writes those sectors later, however long ago that was
				return 0
			}
			if isSize && random.IntN(4) > 0 { // mostly the file ends in a broken batch
				return 1 + random.IntN(newest)
			}
			if !isSize && c.Offset < tornAt {
				return newest
			}
		case LoseRandom:
			return random.IntN(c.N)
		case LoseAll, LoseData:
		}
		return 0
	}
}

// atStake sums up what was unsynced when the power failed.
type atStake struct {
	names          int
	data           bool
	growth         bool // a file has grown since its sync, or since a truncation
	severalSectors bool // of one file; a truncation counts as one more
}

// others lists the outcomes that leave other files than LoseAll does, and than a kill does.
func (s atStake) others() []Outcome {
	var list []Outcome
	if s.names > 0 && s.data {
		list = append(list, LoseNames, LoseData)
	}
	if s.growth {
		list = append(list, LoseZeros)
	}
	if s.severalSectors {
		list = append(list, LoseTorn)
	}
	if s.severalSectors || s.names > 1 {
		list = append(list, LoseEarlier)
	}
	return list
}
