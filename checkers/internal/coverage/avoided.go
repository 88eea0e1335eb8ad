package coverage

import "soak/checkers/internal/judge"

// KnownBugs is a line of the table of checkers.
var KnownBugs = &judge.Entry{
	Info: judge.Info{
		ID: judge.KnownBugsID, Family: judge.KnownBugsID,
		Short: "no known bug would harm data",
		What:  "a run must not have to leave out a fault because a known bug would then lose or corrupt data",
	},
	Needs: judge.OfAvoidedBugs,
	Kinds: judge.Kinds{judge.KindAvoidedBug: "symptom known_flaw"},
	New:   func(b judge.Base) judge.Checker { return &knownBugs{b} },
}

type knownBugs struct{ judge.Base }

func (c *knownBugs) Finish() judge.Verdict { return judge.AvoidedVerdict(c.Run.AvoidedBugs) }
