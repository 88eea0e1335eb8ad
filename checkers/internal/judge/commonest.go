package judge

import (
	"cmp"
	"maps"
	"slices"

	"soak/history"
	"soak/internal/kafka/operror"
)

// CommonError is an error that most attempts of one kind got.
type CommonError struct {
	Of       string // "writes", "JoinGroup requests"
	Error    string // its class, as operror has it
	Got, All int64  // All is 0 where only failures are recorded
}

// routineErrors are steps of a protocol, which a working client meets all the time.
var routineErrors = []string{
	"MEMBER_ID_REQUIRED", "REBALANCE_IN_PROGRESS", "CONCURRENT_TRANSACTIONS", "UNSTABLE_OFFSET_COMMIT", "no error given", "other errors",
}

// onlyFailures are the requests of which the history has no successes.
var onlyFailures = []history.Request{history.RequestFindCoordinator, history.RequestHeartbeat, history.RequestGroupHeartbeat}

// fewestFailures are needed to call an error common.
const fewestFailures = 5

// errorCounts are the outcomes of attempts, by their kind.
type errorCounts map[string]*attemptCounts

type attemptCounts struct {
	all, ok int64
	failed  map[string]*failures
}

type failures struct {
	count, seconds int64 // seconds that had one
	last           int64 // of those
}

func (e errorCounts) add(op *history.Operation) {
	var kind string
	switch a := op.Attempt(); {
	case op.Complete == 0:
		return
	case a != nil:
		kind = string(a.Request)
	case op.Produce != nil:
		kind = "writes"
	case op.Consume != nil && !op.Sticky() && !op.Consume.StaleEpoch:
		kind = "fetches"
	default:
		return
	}
	o := e[kind]
	if o == nil {
		o = &attemptCounts{failed: map[string]*failures{}}
		e[kind] = o
	}
	if o.all++; op.Outcome == history.OK {
		o.ok++
		return
	}
	class := operror.Class([]byte(op.Error))
	f := o.failed[class]
	if f == nil {
		f = &failures{}
		o.failed[class] = f
	}
	if f.count++; op.Complete/NanosOfSecond > f.last {
		f.last, f.seconds = op.Complete/NanosOfSecond, f.seconds+1
	}
}

// CommonestError finds the error that kept the most attempts from working. Clients retry quickly
// during a fault, so a majority is not enough: the error must have come for half of the load's
// time, or no attempt has worked at all.
func (s *Shared) CommonestError() (commonest CommonError, found bool) {
	from := s.Run.Phase("steady").Start
	load := (cmp.Or(s.Run.Phase("drain").Start, s.LastAnswer()) - from) / NanosOfSecond
	for _, kind := range slices.Sorted(maps.Keys(s.errors)) {
		o, whole := s.errors[kind], !slices.Contains(onlyFailures, history.Request(kind))
		for class, f := range o.failed { // only one can have the majority
			lasting := whole && o.ok == 0 || 2*f.seconds >= load
			if f.count >= fewestFailures && 2*f.count > o.all && lasting && f.count > commonest.Got && !slices.Contains(routineErrors, class) {
				commonest, found = CommonError{Of: kind, Error: class, Got: f.count, All: o.all}, true
			}
		}
	}
	if slices.Contains(onlyFailures, history.Request(commonest.Of)) {
		commonest.All = 0
	}
	if found && commonest.Of != "writes" && commonest.Of != "fetches" {
		commonest.Of += " requests"
	}
	return commonest, found
}
