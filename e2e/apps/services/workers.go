package main

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/segmentio/kafka-go"
)

// workers has eight goroutines write invoices. Unless fixed, each commits its own order, and with
// it the earlier ones that are still in work.
func (s service) workers(ctx context.Context) {
	type job struct {
		order kafka.Message
		done  chan struct{}
	}
	reader, writer := s.reader(), s.writer()
	defer reader.Close()
	jobs, inOrder := make(chan job), make(chan job, 100)
	var running sync.WaitGroup
	for range 8 {
		running.Go(func() {
			for j := range jobs {
				time.Sleep(rand.N(20 * time.Millisecond)) // stands for looking up the price
				check(writer.WriteMessages(work, kafka.Message{Key: j.order.Key, Value: j.order.Value}))
				if close(j.done); !s.fixed {
					check(reader.CommitMessages(work, j.order))
				}
			}
		})
	}
	running.Go(func() {
		for j := range inOrder {
			<-j.done
			check(reader.CommitMessages(work, j.order))
		}
	})
	each(ctx, reader.FetchMessage, func(order kafka.Message) {
		j := job{order, make(chan struct{})}
		if jobs <- j; s.fixed {
			inOrder <- j
		}
	})
	close(jobs)
	close(inOrder)
	running.Wait()
}
