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

// StoredRank is that of a stored failure. Older releases have stored only its harm.
func StoredRank(stored failure.Rank, harm checkers.Harm) failure.Rank {
	return cmp.Or(stored, ranksOfHarms[harm], failure.UnknownHarm)
}

// HarmOf is the harm that stored forms have beside a rank.
func HarmOf(rank failure.Rank) checkers.Harm {
	return cmp.Or(harmsOfRanks[rank], checkers.HarmProtocol)
}
