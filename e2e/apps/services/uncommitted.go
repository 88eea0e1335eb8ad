package main

import (
	"context"
	"log"
	"time"

	"github.com/segmentio/kafka-go"
)

// uncommitted inserts each order. Unless fixed, it leaves one that fails uncommitted, and expects
// to get it again. But the next commit covers it.
//
// Modelled on https://github.com/segmentio/kafka-go/issues/764.
func (s service) uncommitted(ctx context.Context) {
	reader, db := s.reader(), s.database()
	defer reader.Close()
	each(ctx, reader.FetchMessage, func(order kafka.Message) {
		for {
			_, err := db.Exec("insert into bills values ($1) on conflict do nothing", orderID(order.Value))
			if err == nil {
				check(reader.CommitMessages(work, order))
				return
			}
			log.Print(err)
			if time.Sleep(time.Second); !s.fixed {
				return
			}
		}
	})
}
