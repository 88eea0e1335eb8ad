package admin

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
)

// Properties of a transactional id, beside its state, its partitions and its producer.
const timeout = "timeout"

const (
	ongoing   = "Ongoing"
	idChanges = 60 // in the life of a transactional id
	// longTimeout outlasts the id, so only the client ends a transaction. It writes no records.
	longTimeout = 14 * time.Minute
)

// transactional is the client's transactional id.
type transactional struct {
	*adminClient
	p     *client.Producer
	ready bool    // the coordinator has given the epoch, and nothing has failed since
	added []int32 // to the open transaction, ascending
}

func (c *adminClient) keepTransactions() {
	if !c.Transacts() || !c.Serves(kmsg.DescribeTransactions) {
		c.LeaveOut("transactions", "the workload admin has no transactions: the server does not know their requests")
		return
	}
	if !c.EnsureTopic(c.base, basePartitions) {
		return
	}
	for !c.LoadOver() {
		c.next()
		t := &transactional{adminClient: c, p: client.NewProducer(c.Client, c.name)}
		for n, going := 0, true; going; n++ {
			going = c.Rest(c.every)
			if c.FindCoordinator(&t.p.Coordinator) && t.look() {
				going = going && n < idChanges && c.doubts == 0
				t.ready = t.ready && going // the last change aborts what is open
				if err := t.change(); client.Is(err, kerr.InvalidTransactionTimeout) {
					c.LeaveOut("transactions", "the workload admin has no transactions: the server refuses a timeout of %s (transaction.max.timeout.ms)", longTimeout)
					return
				}
			}
		}
	}
}

func (t *transactional) change() (err error) {
	k := t.begin(t.p.Node, nil)
	switch n := t.Rand.Intn(8); {
	case !t.ready || n == 0:
		limit := longTimeout - time.Duration(t.fresh()%1000)*time.Millisecond
		err, t.added = t.p.Init(limit), nil
		k.Sets = facts{is(state, "Empty"), is(timeout, fmt.Sprint(limit.Milliseconds())), is(history.AdminProducer, t.p.ProducerEpoch.String())}
		if err != nil { // it may have begun to abort
			k.Sets = append(k.Sets[:2], is(state, "Abort"), is(history.AdminProducer, history.AdminAny))
		}
	case t.added == nil || n < 4:
		more := gen.Pick(t.Rand, []int32{0}, []int32{1}, []int32{1, 0})
		err, t.added = t.p.Add(t.base, more), slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.added, more))))
		k.Sets = facts{is(state, ongoing), is(partitions, fmt.Sprint(t.added))}
	default:
		end := gen.Pick(t.Rand, "Commit", "Abort")
		err, t.added = t.p.End(end == "Commit"), nil
		k.Sets = facts{is(state, end)}
	}
	k.req = t.p.Sent
	t.ready = k.end(err, nil)
	return err
}

// outcomeOf leaves out whether the markers are written, which no request decides.
func outcomeOf(state string) string {
	if state == "PrepareEpochFence" {
		return "Abort"
	}
	return strings.TrimPrefix(strings.TrimPrefix(state, "Prepare"), "Complete")
}

// look reports whether the coordinator has answered.
func (t *transactional) look() bool {
	since := t.Now()
	ok := t.describe()
	if ok && t.Rand.OneIn(3) {
		list := t.list()
		if ok = t.describe(); ok {
			t.listed(list, since)
		}
	}
	t.p.Known, t.ready = ok, t.ready && ok
	return ok
}

func (t *transactional) describe() bool {
	req := request.InVersion(t.Version(kmsg.DescribeTransactions, 0, 0), request.DescribeTransactions(t.name))
	k := t.begin(t.p.Node, req)
	resp, err := client.Send[kmsg.DescribeTransactionsResponse](t.Client, t.p.Node, req, t.RandomTimeout())
	a, err := one(resp.TransactionStates, err, func(a kmsg.DescribeTransactionsResponseTransactionState) int16 { return a.ErrorCode })
	if client.Is(err, kerr.TransactionalIDNotFound) {
		return k.end(nil, facts{is(state, "")})
	}
	producer := history.ProducerEpoch{ID: a.ProducerID, Epoch: a.ProducerEpoch}
	saw := facts{is(state, outcomeOf(a.State)), is(timeout, fmt.Sprint(a.TimeoutMillis)), is(history.AdminProducer, producer.String())}
	if a.State == ongoing {
		var added []int32
		for _, topic := range a.Topics {
			added = append(added, topic.Partitions...)
		}
		slices.Sort(added)
		saw = append(saw, is(partitions, fmt.Sprint(added)))
	}
	return k.end(err, saw)
}

// list returns nil unless it has succeeded.
func (t *transactional) list() *call {
	req := request.InVersion(t.Version(kmsg.ListTransactions, 0, 1), request.ListTransactions())
	req.StateFilters = gen.Pick(t.Rand, nil, []string{ongoing})
	if t.ready && t.Rand.OneIn(2) {
		req.ProducerIDFilters = []int64{t.p.ID + 1, t.p.ID}
	}
	k := t.begin(t.p.Node, req)
	resp, err := client.Send[kmsg.ListTransactionsResponse](t.Client, t.p.Node, req, t.ShortTimeout())
	i := slices.IndexFunc(resp.TransactionStates, func(a kmsg.ListTransactionsResponseTransactionState) bool { return a.TransactionalID == t.name })
	saw := facts{is(state, "")}
	switch filtered := req.StateFilters != nil; {
	case i >= 0 && filtered:
		saw = facts{is(state, ongoing), is(state, outcomeOf(resp.TransactionStates[i].TransactionState))}
	case i >= 0:
		saw = facts{is(state, outcomeOf(resp.TransactionStates[i].TransactionState))}
	case filtered:
		saw = facts{isNot(state, ongoing)}
	}
	if !k.settle(cmp.Or(err, client.CodeError(resp.ErrorCode)), saw) {
		return nil
	}
	return k
}
