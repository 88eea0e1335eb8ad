package overview

import (
	"cmp"

	"soak/checkers"
	"soak/history/triage"
)

var ranksOfHarms = map[checkers.Harm]triage.Rank{
	checkers.HarmLoss: triage.Loss, checkers.HarmWrongData: triage.WrongData, checkers.HarmCrash: triage.Crash,
	checkers.HarmOutage: triage.Hang, checkers.HarmProtocol: triage.FailingRequest,
}

// Rank is that of a stored failure. Older releases have stored only its harm.
func Rank(stored triage.Rank, harm checkers.Harm) triage.Rank {
	return cmp.Or(stored, ranksOfHarms[harm], triage.UnknownHarm)
}
