package responses

import (
	"fmt"

	"soak/checkers/internal/judge"
	"soak/history/traffic"
)

// finding is what the evidence says of one response.
type finding struct {
	ruling ruling
	kind   string // if the code does not decide it
	why    string // goes on from "although"
	due    string // the code that was, if it is known
	field  string // of the response, if only that is wrong
	doubt  doubt
	about  *judge.Partition
	// written is when the records were sent whose loss would explain it, 0 if none would.
	written int64
	// consequence says what an unlisted code does to a client, "" if nothing.
	consequence string
}

type ruling int

const (
	cannotTell ruling = iota
	hasReason
	lacksReason
	doubted // it seems to lack one, and the table of excuses decides
)

var untold, found = finding{}, finding{ruling: hasReason}

func lacks(format string, args ...any) finding {
	return finding{ruling: lacksReason, why: fmt.Sprintf(format, args...)}
}

func foundIf(is bool, otherwise string) finding {
	if is {
		return found
	}
	return finding{ruling: lacksReason, why: otherwise}
}

func (f finding) lacking() bool { return f.ruling == lacksReason }

// suspect reports whether it is an anomaly, excused or not.
func (f finding) suspect() bool { return f.lacking() || f.ruling == doubted }

// given pleads an excuse unless the evidence is sure. The first plea counts.
func (f finding) given(sure bool, otherwise doubt) finding {
	if f.lacking() && !sure {
		f.ruling, f.doubt = doubted, otherwise
	}
	return f
}

// or is for two reasons of which one will do.
func (f finding) or(other finding) finding {
	switch {
	case f.ruling == hasReason || other.ruling == hasReason:
		return found
	case f.suspect() && other.suspect():
		f.why += ", and " + other.why
		return f.given(other.lacking(), other.doubt)
	}
	return untold
}

func (f finding) in(p judge.Partition) finding {
	f.about = &p
	return f
}

func (f finding) restingOn(k traffic.Known) finding {
	f.written = k.Sent
	return f
}

// doubt is a plea to the table of excuses.
type doubt struct {
	excuse judge.Excuse
	why    string
}

var (
	unseenState     = doubt{judge.ExcuseUnseenState, "nothing shows that the node must have known better"}
	unsteadyCluster = doubt{judge.ExcuseUnsteady, "a start, a fault, a stall or a change of leader was near"}
	changedTopic    = doubt{judge.ExcuseChangedTopic, "the topic may have been deleted, altered or compacted"}
	otherClients    = doubt{judge.ExcuseOtherClients, "the test's own clients may have used the group"}
	serversDiffer   = doubt{judge.ExcuseServersDiffer, "servers differ in that"}
	clientsRecover  = doubt{judge.ExcuseServersDiffer, "clients get over that error"}
	lacksFeature    = doubt{judge.ExcuseServersDiffer, "the server says that it lacks the feature"}
	brokenOff       = doubt{judge.ExcuseUnrecorded, "the run or its record broke off, so its cause may be missing"}
)

func unknownSetting(which string) doubt { return doubt{judge.ExcuseSetting, which + " is not known"} }
