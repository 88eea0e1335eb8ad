package soaktest_test

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/segmentio/kafka-go"

	"soak/soaktest"
)

// commitsFirst has the bug: ReadMessage commits a record before it returns it.
func commitsFirst(ctx context.Context, r *kafka.Reader, bill func(order string)) error {
	m, err := r.ReadMessage(ctx)
	if err == nil {
		bill(string(m.Value))
	}
	return err
}

// billsFirst commits only what it has billed.
func billsFirst(ctx context.Context, r *kafka.Reader, bill func(order string)) error {
	m, err := r.FetchMessage(ctx)
	if err != nil {
		return err
	}
	bill(string(m.Value))
	return r.CommitMessages(ctx, m)
}

func TestACrashAfterTheCommit(t *testing.T) {
	c := soaktest.Start(t, soaktest.Options{Load: &soaktest.Load{}})
	if got := billedAroundACrash(t, c, "early", commitsFirst); !slices.Equal(got, []string{"b", "c"}) {
		t.Errorf("commitsFirst billed %q, and should have lost a", got)
	}
	if got := billedAroundACrash(t, c, "late", billsFirst); !slices.Equal(got, []string{"a", "b", "c"}) {
		t.Errorf("billsFirst billed %q", got)
	}
}

type step func(context.Context, *kafka.Reader, func(order string)) error

// billedAroundACrash has a consumer crash at its first commit, and a second one take over.
func billedAroundACrash(t *testing.T, c *soaktest.Cluster, name string, consume step) (billed []string) {
	c.CreateTopic(name, 1)
	w := &kafka.Writer{
		Addr: kafka.TCP(c.Bootstrap()...), Topic: name, RequiredAcks: kafka.RequireAll, BatchSize: 3,
		Transport: &kafka.Transport{}, // the shared one would not know the new topic yet
	}
	defer w.Close()
	orders := []kafka.Message{{Value: []byte("a")}, {Value: []byte("b")}, {Value: []byte("c")}}
	if err := w.WriteMessages(t.Context(), orders...); err != nil {
		t.Fatal(err)
	}
	config := kafka.ReaderConfig{
		Brokers: c.Bootstrap(), Topic: name, GroupID: name,
		MaxWait: 100 * time.Millisecond, JoinGroupBackoff: 100 * time.Millisecond, // only for speed
	}
	bill := func(order string) { billed = append(billed, order) }

	// The recipe begins.
	held := c.Fault("answer-delay", "all", "request=OffsetCommit", "count=1")
	first, crashed := kafka.NewReader(config), make(chan error, 1)
	life, crash := context.WithCancel(t.Context())
	go func() { crashed <- consume(life, first, bill) }()
	held.Wait() // the broker has stored the commit, and the consumer has not heard of it
	crash()
	<-crashed
	held.Heal()
	first.Close()
	// The recipe ends.

	second := kafka.NewReader(config)
	defer second.Close()
	for !slices.Contains(billed, "c") {
		if err := consume(t.Context(), second, bill); err != nil {
			t.Fatal(err)
		}
	}
	return billed
}

func TestTheManualShowsThisRecipe(t *testing.T) {
	source, err := os.ReadFile("recipe_test.go")
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../docs/your-app.md")
	if err != nil {
		t.Fatal(err)
	}
	_, recipe, _ := strings.Cut(string(source), "// The recipe begins.")
	recipe, _, _ = strings.Cut(recipe, "// The recipe ends.")
	recipe = strings.ReplaceAll(recipe, "\n\t", "\n")
	if !strings.Contains(string(page), "```go"+recipe+"```\n") {
		t.Errorf("docs/your-app.md does not show the recipe as it is here:\n%s", recipe)
	}
}
