package e2e

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/internal/testkit/longtest"
	"soak/soaktest"
)

// An application with a group and transactions loses both coordinators and some requests. Its
// markers lie between the records of Soak's load, and the run is judged as any other.
func TestLongAnApplicationSurvivesItsFaultsOnEachDriver(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	eachDriver(t, func(t *testing.T, driver string) {
		c := soaktest.Start(t, soaktest.Options{Driver: driver, ElectionInterval: 500 * time.Millisecond})
		shop := newShop(t, c)
		for _, f := range [][]string{
			{"answer-drop", "all", "request=EndTxn", "count=1"},
			{"request-late", "all", "request=Produce", "count=1", "by=100ms"},
			{"request-delay", "all", "request=EndTxn", "client_id=shop", "by=100ms"},
			{"kill", "transaction-coordinator(shop-1)"},
			{"kill", "group-coordinator:billing"},
		} {
			fault := c.Fault(f[0], f[1], f[2:]...)
			shop.order(kgo.TryAbort)
			shop.order(kgo.TryCommit)
			shop.bill()
			fault.Heal()
		}
		if err := shop.reader.CommitUncommittedOffsets(shop.ctx); err != nil {
			t.Error(err)
		}
		shop.reader.Close()
		shop.write("left open") // the final read must not wait for this transaction
		c.Check("acked-records", "record-order", "replica-agreement", "phantom-read", "high-watermark", "no-crash")
	})
}

// shop writes orders in transactions, and bills them in a group.
type shop struct {
	t                 *testing.T
	ctx               context.Context
	records           *soaktest.Producer
	writer, reader    *kgo.Client
	committed, billed []string
}

func newShop(t *testing.T, c *soaktest.Cluster) *shop {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	client := func(id string, more ...kgo.Opt) *kgo.Client {
		cl, err := kgo.NewClient(append(more, kgo.SeedBrokers(c.Bootstrap()...), kgo.ClientID(id), kgo.MetadataMinAge(100*time.Millisecond))...)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(cl.Close)
		return cl
	}
	c.CreateTopic("orders", 2)
	return &shop{
		t: t, ctx: ctx, records: c.Producer("records"),
		writer: client("shop", kgo.TransactionalID("shop-1"), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RetryTimeout(time.Minute)),
		reader: client("billing", kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted())),
	}
}

// write begins a transaction with an order, and with a record that Soak judges.
func (s *shop) write(order string) {
	s.t.Helper()
	if err := s.writer.BeginTransaction(); err != nil {
		s.t.Fatal(err)
	}
	sent := s.records.Send(0, 100)
	judged := &kgo.Record{Topic: "records", Value: sent.Value}
	if err := s.writer.ProduceSync(s.ctx, judged, &kgo.Record{Topic: "orders", Value: []byte(order)}).FirstErr(); err != nil {
		s.t.Fatal(err)
	}
	sent.Acked(judged.Offset)
}

func (s *shop) order(end kgo.TransactionEndTry) {
	s.t.Helper()
	order := fmt.Sprint(len(s.committed), end)
	s.write(order)
	if err := s.writer.EndTransaction(s.ctx, end); err != nil {
		s.t.Fatal(err)
	}
	if end == kgo.TryCommit {
		s.committed = append(s.committed, order)
	}
}

// bill wants every committed order, and no other. A rebalance may bring one again.
func (s *shop) bill() {
	s.t.Helper()
	for len(s.billed) < len(s.committed) && s.ctx.Err() == nil {
		for r := range s.reader.PollFetches(s.ctx).RecordsAll() {
			if !slices.Contains(s.billed, string(r.Value)) {
				s.billed = append(s.billed, string(r.Value))
			}
		}
	}
	if !slices.Equal(s.billed, s.committed) {
		s.t.Fatalf("billed %q of %q", s.billed, s.committed)
	}
}
