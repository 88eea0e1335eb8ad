package extremes

import (
	"fmt"
	"time"

	"soak/history/failure"
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/extreme"
	"soak/protocol/search"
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
	lostData     = certainRule("lost-data", search.Forgotten, clientharm.Data)
	shortLog     = timedRule("short-log", search.Forgotten, clientharm.Data)
	wrongData    = certainRule("wrong-data", search.WrongValue, clientharm.Data)
	crash        = certainRule("crash", search.Crash, clientharm.Crash)
	noRestart    = timedRule("no-restart", search.Crash, clientharm.Crash)
	hangingStop  = timedRule("hanging-stop", search.Unanswered, clientharm.Hang)
	stopsServing = timedRule("stops-serving", search.Unanswered, clientharm.Hang)
	unknownError = certainRule("unknown-error", search.WrongError, clientharm.Failure)
	withinLimit  = timedRule("within-limit", search.Refused, clientharm.Failure)
	// noService is a failure where no value applies: on another topic, or after it is restored.
	noService = timedRule("no-service", search.Refused, clientharm.Failure)

	// These are the rules of package families, and the log's.
	undescribed      = timedRule("undescribed", search.Forgotten, clientharm.Failure)
	impossible       = certainRule("impossible", search.WrongValue, clientharm.Data)
	changedByRefusal = timedRule("changed-by-refusal", search.WrongError, clientharm.Failure)
	unfinished       = timedRule("unfinished", search.Unanswered, clientharm.Hang)
	noResponse       = timedRule("no-response", search.Unanswered, clientharm.Hang)
	loggedBug        = certainRule("logged-bug", search.WrongError, clientharm.Failure)

	rulesByHarm = []*brokenRule{
		lostData, shortLog, wrongData, impossible, crash, noRestart, hangingStop, stopsServing, undescribed,
		unfinished, noResponse, changedByRefusal, loggedBug, unknownError, withinLimit, noService,
	}
)

func certainRule(name string, harm search.Harm, impact clientharm.Harm) *brokenRule {
	return &brokenRule{name: name, harm: harm, impact: impact}
}

func timedRule(name string, harm search.Harm, impact clientharm.Harm) *brokenRule {
	rule := certainRule(name, harm, impact)
	rule.timed = true
	return rule
}

// symptom is one breach of a rule. As an error, it ends the part of the load that saw it.
type symptom struct {
	symptomKind
	sentence string
	suspect  *extreme.Value // of the topic or group that showed it; nil: any
	// atOnce says that it came before any deadline, although its rule is timed.
	atOnce bool
	// hasWorked says that the part of the load worked until the nodes restarted.
	hasWorked bool

	facts  failure.Facts
	impact clientharm.Harm // "": that of its rule

	// These describe a request that has failed, as families.Breach does.
	culprit  string
	oddities int
	sentAt   time.Time
	afterOdd bool
	isDrawn  bool // so the server might have refused it
	isLogged bool // a node has logged a programming error for it
}

// symptomKind is what two attempts have in common if they show the same symptom.
type symptomKind struct {
	rule    *brokenRule
	subject string // a request, or a part of the load
}

func (r *brokenRule) seen(subject, format string, args ...any) *symptom {
	s := &symptom{symptomKind: symptomKind{r, subject}, sentence: withoutPadding(fmt.Sprintf(format, args...))}
	return s.titled(s.sentence)
}

func (s *symptom) Error() string { return s.sentence }
