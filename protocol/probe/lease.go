package probe

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// bounds are the brokers' settings for a timeout that a client chooses.
type bounds struct {
	least, most string
	refusal     *kerr.Error   // of a timeout beyond them
	expiry      []*kerr.Error // of requests after the timeout
}

var (
	sessions = bounds{"group.min.session.timeout.ms", "group.max.session.timeout.ms", kerr.InvalidSessionTimeout,
		[]*kerr.Error{kerr.UnknownMemberID, kerr.IllegalGeneration, kerr.RebalanceInProgress, kerr.GroupIDNotFound}}
	transactionTimes = bounds{"", "transaction.max.timeout.ms", kerr.InvalidTransactionTimeout,
		[]*kerr.Error{kerr.ProducerFenced, kerr.InvalidProducerEpoch, kerr.InvalidTxnState, kerr.TransactionAbortable}}
)

// lease is the time for which a server must keep a member, a transaction or a producer. The zero
// value never ends.
type lease struct {
	bounds
	from   time.Time
	length time.Duration
}

// expiredAt says so if the lease's end explains a finding. Without codes, it explains any.
func (l lease) expiredAt(f *finding) string {
	if l.length == 0 || time.Since(l.from) < l.length || l.expiry != nil && !has(f, l.expiry...) {
		return ""
	}
	return fmt.Sprintf("the check has outlasted a timeout of %v, which %s bounds", l.length, l.most)
}

// ample outlasts the checks that a member or a transaction waits for.
func (p *prober) ample() time.Duration {
	return min(max(30*time.Second, 2*longest*p.Timeout), 5*time.Minute)
}

// usualTimeouts are tried in turn where the bounds cannot be read, in milliseconds.
var usualTimeouts = []int64{60_000, 45_000, 30_000, 20_000, 10_000, 6000, 3000, 1000, 300_000, 1_800_000}

// withTimeout sends a request with a timeout that the brokers take, and begins the trial's lease.
func (t *trial) withTimeout(b bounds, send func(millis int32) error) error {
	return t.withFirstOf(t.longTimeouts(b), b, send)
}

// longTimeouts lists the timeouts to try for a lease that should not end, in milliseconds.
func (t *trial) longTimeouts(b bounds) []int64 {
	least, _ := t.survey.Highest(b.least)
	tries := []int64{max(t.ample().Milliseconds(), least.Number)}
	if most, _ := t.survey.Lowest(b.most); most.Number > 0 {
		tries[0] = min(tries[0], most.Number)
	} else {
		tries = append(tries, usualTimeouts...)
	}
	return tries
}

// withFirstOf sends a request with each of the timeouts, until the brokers take one.
func (t *trial) withFirstOf(timeouts []int64, b bounds, send func(millis int32) error) (err error) {
	for _, millis := range timeouts {
		t.lease = lease{b, time.Now(), time.Duration(millis) * time.Millisecond}
		if err = send(int32(millis)); !has(err, b.refusal) {
			break
		}
	}
	return err
}

// joinDelay is how long a group's first member waits for others.
const (
	joinDelay        = "group.initial.rebalance.delay.ms"
	longestJoinDelay = time.Minute
)

func (p *prober) joinDelay() time.Duration {
	v, _ := p.survey.Highest(joinDelay)
	return time.Duration(v.Number) * time.Millisecond
}
