package soaktest_test

import (
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/internal/testkit/longtest"
	"soak/internal/testkit/standin"
	"soak/run/control"
	"soak/soaktest"
)

// The examples and the recipe start clusters. Users read them, so they cannot call longtest.Medium.
func TestMain(m *testing.M) {
	soaktest.Node()
	flag.Parse()
	if skip := flag.Lookup("test.skip").Value; longtest.Plain() && skip.String() == "" {
		_ = skip.Set("^Example|^TestACrashAfterTheCommit$") // it takes any string
	}
	soaktest.Main(m)
}

func TestRefusals(t *testing.T) {
	for _, c := range []struct {
		name string
		do   func(t testing.TB)
		want string
	}{
		{"driver", func(t testing.TB) { soaktest.Start(t, soaktest.Options{Driver: "podman"}) }, `unknown driver "podman": want process or docker`},
		{"client", func(t testing.TB) { soaktest.Start(t, soaktest.Options{Client: "sarama"}) }, `unknown client "sarama"`},
		{"bug", func(t testing.TB) { soaktest.Start(t, soaktest.Options{Bugs: []string{"nosuch"}}) }, "nosuch"},
		{"profile", func(t testing.TB) { soaktest.Start(t, soaktest.Options{Profile: "kafka", Driver: "process"}) }, "needs a value for home"},
		{"config", func(t testing.TB) { soaktest.Run(t, "quick", soaktest.Options{Config: "server.properties"}) }, "belongs to --profile"},
		{"nodes", func(t testing.TB) { soaktest.Start(t, soaktest.Options{Nodes: 2}) }, "nodes: 2"},
		{"interval", func(t testing.TB) { soaktest.Start(t, soaktest.Options{ElectionInterval: time.Millisecond}) }, "election_interval"},
		{"topic", func(t testing.TB) {
			soaktest.Start(t, soaktest.Options{Topics: []soaktest.Topic{{Name: "a b", Partitions: 1}}})
		}, `"a b" cannot be a test topic's name`},
		{"load", func(t testing.TB) { soaktest.Start(t, soaktest.Options{Load: &soaktest.Load{Records: -1}}) }, "rate"},
		{"scenario", func(t testing.TB) { soaktest.Run(t, "quik", soaktest.Options{}) }, `did you mean "quick"?`},
		{"yaml", func(t testing.TB) { soaktest.Run(t, "name: x\nnodess: 3\n", soaktest.Options{}) }, "scenario.yaml:2:1"},
		{"fault", func(t testing.TB) {
			soaktest.Run(t, "topics: [{name: a}]\nfaults:\n  - {kind: packet-loss, target: n1, at: 1, ppm: 1000}\n", soaktest.Options{})
		}, "the driver process cannot do the fault packet-loss"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := standin.New("TestX")
			w.Test(c.do)
			if got := w.Failures(); !strings.HasPrefix(got, "soaktest: ") || !strings.Contains(got, c.want) || strings.Contains(got, "\n") {
				t.Errorf("got %q, want something of %q", got, c.want)
			}
		})
	}
}

// `soak cluster status` and its like reach the cluster of a running test.
func TestOthersReachTheCluster(t *testing.T) {
	longtest.Medium(t)
	w := standin.New("TestReached")
	defer w.End()
	c := soaktest.Start(w, soaktest.Options{Load: &soaktest.Load{}})
	all, err := control.List()
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(all, func(i control.Info) bool { return slices.Equal(i.Bootstrap, c.Bootstrap()) })
	if i < 0 || all[i].Test != "TestReached" {
		t.Fatalf("the cluster at %v is not among %+v", c.Bootstrap(), all)
	}
	f := c.Fault("pause", "n2")
	s, err := control.AskStatus(t.Context(), all[i])
	if err != nil || s.State[1].State != "paused" || len(s.Faults) != 1 {
		t.Errorf("the status is %+v, %v", s, err)
	}
	f.Heal()
}
