package main

import (
	"context"
	"net"
	"net/http"

	"github.com/twmb/franz-go/pkg/kgo"
)

// health is a correct service with a health port. It exits if the port is taken.
func (s service) health(ctx context.Context) {
	listener := must(net.Listen("tcp", s.address))
	go func() { check(http.Serve(listener, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))) }()
	client := must(kgo.NewClient(s.member(kgo.AutoCommitMarks())...))
	defer client.Close()
	for ctx.Err() == nil {
		for _, order := range client.PollFetches(ctx).Records() {
			check(client.ProduceSync(work, kgo.SliceRecord(order.Value)).FirstErr())
			client.MarkCommitRecords(order)
		}
	}
}
