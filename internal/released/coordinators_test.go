package released

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/internal/testkit/longtest"
)

// The open transaction may have timed out by today's date, or not. Its producer's successor ends it
// either way, so the test does not depend on the clock.
func TestANodesOffsetsAndTransactionsAreKept(t *testing.T) {
	longtest.Medium(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	at := serve(t, third)
	read(t, at, len(records(t, third))) // waits for the broker
	successor, err := kgo.NewClient(kgo.SeedBrokers(at), kgo.TransactionalID("open"))
	if err != nil {
		t.Fatal(err)
	}
	defer successor.Close()
	if id, epoch, err := successor.ProducerID(ctx); id != 3 || epoch < 1 || err != nil {
		t.Fatalf("the successor of producer 3 in epoch 0 is %d in epoch %d, %v", id, epoch, err)
	}

	// Each partition has plain records after those of the open transaction.
	want := slices.DeleteFunc(records(t, third), func(r record) bool { return r.Key == "aborted" || r.Key == "open" })
	if d := cmp.Diff(want, read(t, at, len(want), kgo.FetchIsolationLevel(kgo.ReadCommitted()))); d != "" {
		t.Errorf("committed records (-want +got):\n%s", d)
	}

	// Each of the three transactions has a higher offset for the pipeline than the one before.
	for group, want := range map[string][]kadm.Offset{
		"billing":  {{Topic: "orders", Partition: 0, At: 2, Metadata: "plain"}, {Topic: "orders", Partition: 1, At: 1, Metadata: "plain"}},
		"pipeline": {{Topic: "payments", Partition: 0, At: 1, Metadata: "committed"}},
	} {
		fetched, err := kadm.NewClient(successor).FetchOffsets(kadm.RequireStable(ctx), group)
		if err != nil || fetched.Error() != nil {
			t.Fatal(err, fetched.Error())
		}
		var got []kadm.Offset
		for _, o := range fetched.Sorted() {
			got = append(got, kadm.Offset{Topic: o.Topic, Partition: o.Partition, At: o.At, Metadata: o.Metadata})
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("offsets of %s (-want +got):\n%s", group, d)
		}
	}
}
