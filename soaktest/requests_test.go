package soaktest_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/internal/standin"
	"soak/soaktest"
)

func newClient(t *testing.T, c *soaktest.Cluster, id string, more ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(more, kgo.SeedBrokers(c.Bootstrap()...), kgo.ClientID(id), kgo.MetadataMinAge(100*time.Millisecond))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// Soak's load sends Produce all the time, and so does another client of the test.
func TestAFaultOfRequestsHitsOnlyWhomItIsFor(t *testing.T) {
	w := standin.New("TestHit")
	c := soaktest.Start(w, soaktest.Options{})
	c.CreateTopic("orders", 1)
	write := func(id string) {
		t.Helper()
		if err := newClient(t, c, id).ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
			t.Error(err)
		}
	}
	named := c.Fault("request-drop", "all", "request=Produce", "client_id=shop", "count=2")
	nobody := c.Fault("answer-drop", "all", "request=Fetch")
	write("bystander")
	if named.Hits() != 0 {
		t.Errorf("%d hits before the client has written", named.Hits())
	}
	write("shop")
	named.Wait()
	if named.Hits() != 2 || nobody.Hits() != 0 {
		t.Errorf("%d and %d hits, want 2 and 0", named.Hits(), nobody.Hits())
	}
	w.End()
	want := "soaktest: fault 2, answer-drop of Fetch to n1, n2, n3 (all), was not confirmed: no such request came"
	if got := w.Failures(); !strings.HasPrefix(got, want) || strings.Contains(got, "VIOLATED") {
		t.Errorf("the test failed with %q, want %q", got, want)
	}
}

// An application with a group and transactions loses both coordinators and some requests. Its
// markers lie between the records of Soak's load, and the run is judged as any other.
func applicationSurvives(t *testing.T, o soaktest.Options) *soaktest.Result {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	c := soaktest.Start(t, o)
	records := c.Producer("records")
	c.CreateTopic("orders", 2)
	writer := newClient(t, c, "shop", kgo.TransactionalID("shop-1"), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RetryTimeout(time.Minute))
	var committed []string
	transact := func(end kgo.TransactionEndTry) {
		t.Helper()
		order, sent := fmt.Sprint(len(committed), end), records.Send(0, 100)
		if err := writer.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		judged := &kgo.Record{Topic: "records", Value: sent.Value}
		if err := writer.ProduceSync(ctx, judged, &kgo.Record{Topic: "orders", Value: []byte(order)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		sent.Acked(judged.Offset)
		if err := writer.EndTransaction(ctx, end); err != nil {
			t.Fatal(err)
		}
		if end == kgo.TryCommit {
			committed = append(committed, order)
		}
	}
	reader := newClient(t, c, "billing", kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	var billed []string
	bill := func() {
		t.Helper()
		for len(billed) < len(committed) && ctx.Err() == nil {
			for r := range reader.PollFetches(ctx).RecordsAll() {
				if !slices.Contains(billed, string(r.Value)) {
					billed = append(billed, string(r.Value))
				}
			}
		}
		if !slices.Equal(billed, committed) {
			t.Fatalf("billed %q of %q", billed, committed)
		}
	}
	for _, f := range [][]string{
		{"answer-drop", "all", "request=EndTxn", "count=1"},
		{"request-late", "all", "request=Produce", "count=1", "by=100ms"},
		{"request-delay", "all", "request=EndTxn", "client_id=shop", "by=100ms"},
		{"kill", "transaction-coordinator(shop-1)"},
		{"kill", "group-coordinator:billing"},
	} {
		fault := c.Fault(f[0], f[1], f[2:]...)
		transact(kgo.TryAbort)
		transact(kgo.TryCommit)
		bill()
		fault.Heal()
	}
	if err := reader.CommitUncommittedOffsets(ctx); err != nil {
		t.Error(err)
	}
	reader.Close()
	return c.Judge()
}
