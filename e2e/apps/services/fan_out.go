package main

import (
	"context"
	"log"

	"github.com/twmb/franz-go/pkg/kgo"
)

// fanOut writes each order to invoices and to audit. Unless fixed, it commits first.
func (s service) fanOut(ctx context.Context) {
	client := must(kgo.NewClient(s.member(kgo.DisableAutoCommit())...))
	defer client.Close()
	commit := func(orders []*kgo.Record) {
		if err := client.CommitRecords(work, orders...); err != nil {
			log.Print(err) // the next commit covers these orders, or they come again
		}
	}
	for ctx.Err() == nil {
		orders := client.PollFetches(ctx).Records()
		if !s.fixed {
			commit(orders)
		}
		for _, order := range orders {
			check(client.ProduceSync(work, kgo.SliceRecord(order.Value), &kgo.Record{Topic: "audit", Value: order.Value}).FirstErr())
		}
		if s.fixed {
			commit(orders)
		}
	}
}
