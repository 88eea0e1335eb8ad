package main

import (
	"context"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// transact is correct: each poll's invoices and offsets are one transaction.
func (s service) transact(ctx context.Context) {
	session := must(kgo.NewGroupTransactSession(s.member(
		kgo.TransactionalID("billing-"+os.Getenv("SOAK_INSTANCE")), kgo.TransactionTimeout(20*time.Second))...))
	defer session.Close()
	for ctx.Err() == nil {
		var invoices []*kgo.Record
		for _, order := range session.PollFetches(ctx).Records() {
			invoices = append(invoices, kgo.SliceRecord(order.Value))
		}
		if len(invoices) == 0 {
			continue
		}
		check(session.Begin())
		check(session.ProduceSync(work, invoices...).FirstErr())
		must(session.End(work, kgo.TryCommit)) // after an abort, the session rewinds
	}
}
