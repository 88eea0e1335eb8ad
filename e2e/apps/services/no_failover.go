package main

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// noFailover copies nothing while a broker that it has once reached is down.
func (s service) noFailover(ctx context.Context) {
	var reached brokerAddresses
	client := must(kgo.NewClient(s.member(kgo.AutoCommitMarks(), kgo.WithHooks(&reached))...))
	defer client.Close()
	for ctx.Err() == nil {
		for _, order := range client.PollFetches(ctx).Records() {
			for !reached.allRespond(ctx) && ctx.Err() == nil {
				time.Sleep(time.Second)
			}
			check(client.ProduceSync(work, kgo.SliceRecord(order.Value)).FirstErr())
			client.MarkCommitRecords(order)
		}
	}
}

type brokerAddresses struct{ sync.Map }

// OnBrokerRead implements kgo.HookBrokerRead.
func (b *brokerAddresses) OnBrokerRead(broker kgo.BrokerMetadata, _ int16, _ int, _, _ time.Duration, err error) {
	if err == nil {
		b.Store(net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port))), true)
	}
}

func (b *brokerAddresses) allRespond(ctx context.Context) bool {
	for address := range b.Range {
		client := must(kgo.NewClient(kgo.SeedBrokers(fmt.Sprint(address)), kgo.RequestRetries(0)))
		err := client.Ping(ctx)
		client.Close()
		if err != nil {
			return false
		}
	}
	return true
}
