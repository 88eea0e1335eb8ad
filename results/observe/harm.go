package observe

import (
	"cmp"

	"soak/checkers"
	"soak/history/failure"
)

// Stored forms have a harm, which is coarser than the rank. No rule uses it.

var ranksOfHarms = map[checkers.Harm]failure.Rank{
	checkers.HarmLoss: failure.Loss, checkers.HarmWrongData: failure.WrongData, checkers.HarmCrash: failure.Crash,
	checkers.HarmOutage: failure.Hang, checkers.HarmProtocol: failure.FailingRequest,
}

var harmsOfRanks = map[failure.Rank]checkers.Harm{
	failure.Loss: checkers.HarmLoss, failure.WrongData: checkers.HarmWrongData, failure.Crash: checkers.HarmCrash,
	failure.Stop: checkers.HarmOutage, failure.Hang: checkers.HarmOutage, failure.Slow: checkers.HarmOutage,
}

// StoredRank returns the rank of a stored failure. Older releases stored no rank, so it is then
// derived from the harm, which is a coarser scale.
func StoredRank(stored failure.Rank, harm checkers.Harm) failure.Rank {
	return cmp.Or(stored, ranksOfHarms[harm], failure.UnknownHarm)
}

// HarmOf converts a rank to the coarser scale of harms, which result files store beside it.
func HarmOf(rank failure.Rank) checkers.Harm {
	return cmp.Or(harmsOfRanks[rank], checkers.HarmProtocol)
}
