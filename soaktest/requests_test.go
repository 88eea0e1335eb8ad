package soaktest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/internal/testkit/longtest"
	"soak/internal/testkit/standin"
	"soak/soaktest"
)

func newClient(t *testing.T, c *soaktest.Cluster, id string) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.ClientID(id), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// Soak's load sends Produce all the time, and so does another client of the test.
func TestAFaultOfRequestsHitsOnlyWhomItIsFor(t *testing.T) {
	longtest.Medium(t)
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
