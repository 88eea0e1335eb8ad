package e2e

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/drivers/owner"
	"soak/internal/testkit/longtest"
)

// Topics of dead runs go. All others stay, whoever made them.
func TestLongCleaningAClusterThatRuns(t *testing.T) {
	longtest.Mark(t)
	b := newByHand(t)
	i := b.up("process")
	t.Setenv("XDG_STATE_HOME", b.state)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(i.Bootstrap...), kgo.AllowAutoTopicCreation())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	write := func(topic string, at time.Time) error {
		return client.ProduceSync(ctx, &kgo.Record{Topic: topic, Timestamp: at, Value: []byte("x")}).FirstErr()
	}
	now, long := time.Now(), time.Now().Add(-2*time.Hour)
	for topic, at := range map[string]time.Time{
		"soak-0000000000000001-records": long, // dead
		"soak-0000000000000002-records": now,  // on another machine
		"soak-0000000000000003-records": now,  // dead, on this machine
		"soak-0000000000000004-records": long, // alive, on this machine
		"soak-0000000000000005-records": long, // alive, on a machine whose clock is wrong
		"soak-0000000000000001-meta-7":  now,  // of the dead run
		"soak-mine-records":             long,
		"orders":                        long,
	} {
		if err := write(topic, at); err != nil {
			t.Fatal(err)
		}
	}
	if err := owner.NoteTopic("0000000000000003"); err != nil {
		t.Fatal(err)
	}
	lock, err := owner.Acquire("0000000000000004")
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Release()
	wrong := make(chan struct{})
	go func() {
		defer close(wrong)
		for write("soak-0000000000000005-records", long) == nil && ctx.Err() == nil {
			time.Sleep(10 * time.Millisecond)
		}
	}()

	out := string(b.soak("clean", "--bootstrap", i.Bootstrap[0]))
	cancel()
	<-wrong
	for _, line := range []string{
		"removed topic soak-0000000000000001-records\n",
		"removed topic soak-0000000000000001-meta-7\n",
		"left topic soak-0000000000000002-records: it has records of the last 60 minutes",
		"removed topic soak-0000000000000003-records\n",
		"left topic soak-0000000000000004-records: its run is under way on this machine\n",
		"left topic soak-0000000000000005-records: a run on another machine writes to it\n",
	} {
		if !strings.Contains(out, line) {
			t.Errorf("soak clean did not say %q", line)
		}
	}
	left := topicNames(t, client)
	want := []string{"orders", "soak-0000000000000002-records", "soak-0000000000000004-records", "soak-0000000000000005-records", "soak-mine-records"}
	if !slices.Equal(left, want) {
		t.Errorf("topics %v are left, want %v", left, want)
	}
	if t.Failed() {
		t.Logf("soak clean said:\n%s", out)
	}
}

func topicNames(t *testing.T, client *kgo.Client) []string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	ask := kmsg.NewPtrMetadataRequest()
	meta, err := ask.RequestWith(ctx, client)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, topic := range meta.Topics {
		if !strings.HasPrefix(*topic.Topic, "__") { // the broker's own
			names = append(names, *topic.Topic)
		}
	}
	slices.Sort(names)
	return names
}
