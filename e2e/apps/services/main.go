// Command services is the test applications that are written in Go. They are one program, so that
// the tests link only once. Each reads the topic orders. Most exit at an error.
//
//	services NAME [fixed] [ADDRESS]
//
// ADDRESS is that of the service's database or other dependency, its health port, or its folder.
package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"log"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	_ "github.com/lib/pq"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

// service is what the command line and the environment say.
type service struct {
	brokers []string
	fixed   bool
	address string
}

// Each function returns when its context ends, at SIGTERM.
var services = map[string]func(service, context.Context){
	"charge":       service.charge,
	"checkpoints":  service.checkpoints,
	"fan-out":      service.fanOut,
	"health":       service.health,
	"no-failover":  service.noFailover,
	"read-message": service.readMessage,
	"transact":     service.transact,
	"two-phase":    service.twoPhase,
	"uncommitted":  service.uncommitted,
	"workers":      service.workers,
}

func main() {
	if len(os.Args) < 2 || services[os.Args[1]] == nil {
		log.Fatal("usage: services NAME [fixed] [ADDRESS]")
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	services[os.Args[1]](service{
		brokers: strings.Split(os.Getenv("SOAK_BOOTSTRAP"), ","),
		fixed:   slices.Contains(os.Args, "fixed"),
		address: os.Args[len(os.Args)-1],
	}, ctx)
}

// work is the context of a record that is in work. SIGTERM lets it finish.
var work = context.Background()

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func orderID(value []byte) string {
	var order struct{ ID string }
	check(json.Unmarshal(value, &order))
	return order.ID
}

func (s service) database() *sql.DB { return must(sql.Open("postgres", s.address)) }

func (s service) reader() *kafka.Reader {
	return kafka.NewReader(kafka.ReaderConfig{
		Brokers: s.brokers, GroupID: "billing", Topic: "orders",
		MaxWait: 500 * time.Millisecond, HeartbeatInterval: time.Second, JoinGroupBackoff: time.Second,
	})
}

func (s service) writer() *kafka.Writer {
	return &kafka.Writer{
		Addr: kafka.TCP(s.brokers...), Topic: "invoices", RequiredAcks: kafka.RequireAll, BatchTimeout: time.Millisecond,
		Balancer: &kafka.Hash{}, // without a key, round robin
	}
}

// each calls handle with what read returns, until the context ends.
func each(ctx context.Context, read func(context.Context) (kafka.Message, error), handle func(kafka.Message)) {
	for ctx.Err() == nil {
		if order, err := read(ctx); err == nil {
			handle(order)
		} else if ctx.Err() == nil {
			log.Fatal(err)
		}
	}
}

// options are those of every franz-go client, and more.
func (s service) options(more ...kgo.Opt) []kgo.Opt {
	return append(more, kgo.SeedBrokers(s.brokers...), kgo.DefaultProduceTopic("invoices"), kgo.ProducerLinger(0),
		kgo.MetadataMinAge(250*time.Millisecond), kgo.FetchMaxWait(500*time.Millisecond))
}

// member is options for a member of the group.
func (s service) member(more ...kgo.Opt) []kgo.Opt {
	return s.options(append(more, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.HeartbeatInterval(time.Second))...)
}
