package attached

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// ongoing is the state of a transaction that its producer has not ended.
const ongoing = "Ongoing"

// listOpen returns the transactions of runs that have not ended, by the run's id. After an error it
// still has those of the brokers that answered.
func (n naming) listOpen(ctx context.Context, client *kgo.Client) (found map[string][]kmsg.ListTransactionsResponseTransactionState, failed error) {
	found = map[string][]kmsg.ListTransactionsResponseTransactionState{}
	req := request.ListTransactions(ongoing, "PrepareCommit", "PrepareAbort", "PrepareEpochFence")
	for _, shard := range client.RequestSharded(ctx, req) {
		if err := request.Err(shard.Resp, shard.Err); err != nil {
			failed = fmt.Errorf("listing the transactions: %w", err)
			continue
		}
		for _, t := range shard.Resp.(*kmsg.ListTransactionsResponse).TransactionStates {
			if run := n.runOf(t.TransactionalID); run != "" {
				found[run] = append(found[run], t)
			}
		}
	}
	return found, failed
}

// fence has the coordinator abort the open transaction of an id, as the start of a successor does.
func fence(ctx context.Context, client *kgo.Client, id string) error {
	req := request.InitProducerID(id, time.Second) // no transaction follows
	err := request.Err(client.Request(ctx, req))
	if err != nil && !errors.Is(err, kerr.ConcurrentTransactions) { // the abort has begun
		return fmt.Errorf("aborting the transaction of %s: %w", id, err)
	}
	return nil
}
