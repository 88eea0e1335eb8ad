package extremes

import (
	"fmt"

	"soak/internal/clientharm"
	"soak/internal/extreme"
	"soak/run/internal/search"
)

// brokenRule is something that no value of a setting excuses.
type brokenRule struct {
	name   string
	harm   search.Harm
	impact clientharm.Harm
	// timed says that a deadline decides. A slow machine could cause that once, so it must repeat.
	timed bool
}

// The rules, the worst first.
var (
	lostData     = &brokenRule{name: "lost-data", harm: search.Forgotten, impact: clientharm.Data}
	wrongData    = &brokenRule{name: "wrong-data", harm: search.WrongValue, impact: clientharm.Data}
	crash        = &brokenRule{name: "crash", harm: search.Crash, impact: clientharm.Crash}
	noRestart    = timedRule("no-restart", search.Crash)
	hangingStop  = timedRule("hanging-stop", search.Unanswered)
	stopsServing = timedRule("stops-serving", search.Unanswered)
	unknownError = &brokenRule{name: "unknown-error", harm: search.WrongError, impact: clientharm.Failure}
	lastingHarm  = timedRule("lasting-harm", search.Refused)
	spreadHarm   = timedRule("spread-harm", search.Refused)

	rulesByHarm = []*brokenRule{
		lostData, wrongData, crash, noRestart, hangingStop,
		stopsServing, unknownError, lastingHarm, spreadHarm,
	}
)

func timedRule(name string, harm search.Harm) *brokenRule {
	return &brokenRule{
		name:   name,
		harm:   harm,
		impact: clientharm.Hang,
		timed:  true,
	}
}

// symptom is one breach of a rule. It is an error, so that it ends the part of the load that saw it.
type symptom struct {
	symptomKind
	sentence string
	suspect  *extreme.Value // of the topic or group that showed it; nil: any
}

// symptomKind is what two attempts have in common if they show the same symptom.
type symptomKind struct {
	rule    *brokenRule
	subject string // a request, or a part of the load
}

func (r *brokenRule) seen(subject, format string, args ...any) *symptom {
	return &symptom{symptomKind: symptomKind{r, subject}, sentence: fmt.Sprintf(format, args...)}
}

func (s *symptom) Error() string { return s.sentence }
