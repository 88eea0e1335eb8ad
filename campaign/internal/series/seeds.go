package series

import "soak/internal/input/shard"

// SeedRange is the seeds of a campaign.
type SeedRange struct {
	From  uint64
	Count uint64     // 0: no end
	Shard shard.Part // that runs here
}

// Contains reports whether a seed is in the range, in whichever shard.
func (r SeedRange) Contains(seed uint64) bool {
	return seed >= r.From && (r.Count == 0 || seed-r.From < r.Count)
}

// Next finds the shard's first seed from lowest on that is not taken.
func (r SeedRange) Next(lowest uint64, taken func(seed uint64) bool) (seed uint64, found bool) {
	seed = r.Shard.NextSeed(r.From, lowest)
	for r.Contains(seed) && taken(seed) {
		seed = r.Shard.NextSeed(r.From, seed+1)
	}
	return seed, r.Contains(seed)
}
