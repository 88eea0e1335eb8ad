package main

import (
	"context"

	"github.com/segmentio/kafka-go"
)

// readMessage inserts each order. Unless fixed it calls ReadMessage, which commits before it
// returns.
func (s service) readMessage(ctx context.Context) {
	reader, db := s.reader(), s.database()
	defer reader.Close()
	read := reader.ReadMessage
	if s.fixed {
		read = reader.FetchMessage
	}
	each(ctx, read, func(order kafka.Message) {
		must(db.Exec("insert into bills values ($1) on conflict do nothing", orderID(order.Value)))
		if s.fixed {
			check(reader.CommitMessages(work, order))
		}
	})
}
