package judge

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/internal/kafka/operror"
)

const (
	// slowResponse is from when on a request has waited. A scheduler serves a thread that mostly
	// sleeps much sooner, even on a busy machine.
	slowResponse = NanosOfSecond
	// retryPause is above the longest backoff of a client. A response stands for that much time.
	retryPause = 3 * NanosOfSecond
	// mostOfTheTime, in percent, leaves room for a hiccup.
	mostOfTheTime = 75
	// longStall is too long for the aftermath of a pause, such as an election.
	longStall = 40 * NanosOfSecond
)

// Pace keeps how quickly the requests of some work were answered, so that a slow server can be told
// from one that refuses. The zero value has seen nothing, and neither has a nil one.
type Pace struct {
	succeeded, refused []Window // at once
	outright           []Window // the part of refused that no slow node explains
	slow               []Window

	// codes has the times in which each error code came. Other clients may be slow meanwhile, as
	// they retry the same error.
	codes    []codeTimes
	ofWrites bool
}

type codeTimes struct {
	code  int16
	times []Window
}

// Add takes an operation that has ended. They must come roughly in the order of their ends.
func (p *Pace) Add(op *history.Operation) {
	untilRetry := Window{From: op.Invoke, To: op.Complete + retryPause}
	if code := ErrorCodeOf(op); Refused(op) || op.Outcome != history.OK && isFinal(code) {
		p.addCode(code, untilRetry)
	}
	p.ofWrites = op.Produce != nil
	switch {
	case op.Complete == 0:
		p.slow = extend(p.slow, Window{From: op.Invoke, To: Never})
	case op.Complete-op.Invoke >= slowResponse:
		p.slow = extend(p.slow, Window{From: op.Invoke, To: op.Complete})
	case op.Outcome == history.OK:
		p.succeeded = extend(p.succeeded, untilRetry)
	case RefusedOutright(op):
		p.refused, p.outright = extend(p.refused, untilRetry), extend(p.outright, untilRetry)
	case Refused(op):
		p.refused = extend(p.refused, untilRetry)
	}
}

func (p *Pace) addCode(code int16, w Window) {
	i := slices.IndexFunc(p.codes, func(c codeTimes) bool { return c.code == code })
	if i < 0 {
		i, p.codes = len(p.codes), append(p.codes, codeTimes{code: code})
	}
	p.codes[i].times = extend(p.codes[i].times, w)
}

// keptGetting reports whether one of some error codes came for most of a time.
func (p *Pace) keptGetting(w Window, such func(code int16) bool) bool {
	return p != nil && w.Length() > 0 && slices.ContainsFunc(p.codes, func(c codeTimes) bool {
		without := LengthOf(Without([]Window{w}, c.times))
		return such(c.code) && w.Length()-without >= w.Length()/100*mostOfTheTime
	})
}

// KeptGetting reports whether the work got this error code for most of a time.
func (p *Pace) KeptGetting(w Window, code int16) bool {
	return p.keptGetting(w, func(got int16) bool { return got == code })
}

// HasConstantError reports whether the work kept getting one error code, which a pause of the
// machine does not explain. A slow node can cause some codes, but then it is writes that are
// slow. So any code counts if writes themselves get it at once, throughout a long stall.
func (p *Pace) HasConstantError(w Window) bool {
	return p.keptGetting(w, func(code int16) bool { return isFinal(code) || p.ofWrites && w.Length() >= longStall })
}

// extend adds a time to a list, and merges it with the last one if they overlap.
func extend(all []Window, w Window) []Window {
	last := len(all) - 1
	if last < 0 || w.From > all[last].To || w.To < all[last].From {
		return append(all, w)
	}
	all[last] = all[last].Span(w)
	return all
}

// quickIn are the parts of w that lie in some times, and in which no request was slow.
func (p *Pace) quickIn(w Window, times []Window) []Window {
	all := []Window{w}
	return Without(all, slices.Concat(Without(all, times), p.slow))
}

func (p *Pace) mostly(w Window, times []Window) bool {
	return w.Length() > 0 && LengthOf(p.quickIn(w, times)) >= w.Length()/100*mostOfTheTime
}

// RefusedAtOnce reports whether the work kept getting errors without a wait.
func (p *Pace) RefusedAtOnce(w Window) bool { return p != nil && p.mostly(w, p.refused) }

// RefusedOutright reports whether it kept getting errors that no slow node explains.
func (p *Pace) RefusedOutright(w Window) bool {
	return p != nil && p.mostly(w, p.outright) || p.keptGetting(w, isFinal)
}

// takeoverErrors come at once while a new leader or coordinator loads its state. That takes
// processor time, so they count as a wait.
var takeoverErrors = []error{
	kerr.NotCoordinator, kerr.CoordinatorNotAvailable, kerr.CoordinatorLoadInProgress,
	kerr.NotLeaderForPartition, kerr.LeaderNotAvailable, kerr.NotController,
}

// errorsOfDelay may follow from a slow node or client, as all retriable errors may. A session or a
// transaction has expired, or an earlier request has timed out or is still under way.
var errorsOfDelay = []error{
	kerr.RebalanceInProgress, kerr.IllegalGeneration, kerr.UnknownMemberID, kerr.MemberIDRequired,
	kerr.StaleMemberEpoch, kerr.FencedMemberEpoch, kerr.FencedInstanceID, kerr.UnreleasedInstanceID,
	kerr.GroupIDNotFound, kerr.NonEmptyGroup, kerr.GroupSubscribedToTopic, kerr.InvalidRecordState,
	kerr.ConcurrentTransactions, kerr.ProducerFenced, kerr.InvalidProducerEpoch, kerr.InvalidTxnState,
	kerr.TransactionAbortable, kerr.OperationNotAttempted, kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID,
	kerr.OffsetOutOfRange, kerr.TopicAlreadyExists, kerr.InvalidReplicationFactor, kerr.BrokerNotAvailable,
	kerr.UnknownServerError,
}

// Refused reports whether an operation has got an error at once, other than one of a takeover.
func Refused(op *history.Operation) bool {
	code := ErrorCodeOf(op)
	isQuick := op.Complete != 0 && op.Complete-op.Invoke < slowResponse
	return isQuick && code != 0 && !slices.Contains(takeoverErrors, kerr.ErrorForCode(code))
}

// RefusedOutright reports whether an operation has failed at once, with an error that no slow or
// cold node explains. A coordinator makes JoinGroup wait for a rebalance, however long that takes.
func RefusedOutright(op *history.Operation) bool {
	if op.Outcome == history.OK || op.Complete-op.Invoke >= slowResponse {
		return false
	}
	code := ErrorCodeOf(op)
	if a := op.Attempt(); a != nil && a.Request == history.RequestJoinGroup && code == kerr.RebalanceInProgress.Code {
		return true
	}
	return isFinal(code)
}

// isFinal reports whether an error code is one that no slow or cold node explains.
func isFinal(code int16) bool {
	err := kerr.ErrorForCode(code)
	return err != nil && !kerr.IsRetriable(err) && !slices.Contains(errorsOfDelay, err)
}

// ErrorCodeOf is the code with which a server has refused an operation, or 0. Writes and reads have
// it only in their text, as in "NOT_ENOUGH_REPLICAS (19)".
func ErrorCodeOf(op *history.Operation) int16 {
	switch {
	case op.Meta != nil:
		return op.Meta.Code
	case op.Attempt() != nil:
		return op.Attempt().Code
	}
	return operror.Code(op.Error)
}
