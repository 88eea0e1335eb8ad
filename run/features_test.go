package run

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/testkit/longtest"
	"soak/servers"
	"soak/workloads/workload"
)

func TestOnlyAServerThatSaysSoLacksAFeature(t *testing.T) {
	longtest.Medium(t)
	type failing = map[kmsg.Key]*kerr.Error
	yes, no := new(true), new(false)
	for name, c := range map[string]struct {
		silent     bool // it advertises neither feature
		errors     failing
		profile    servers.Profile
		notOffered []string
		obstacle   string
		err        string
	}{
		"an odd code for a stranger": {errors: failing{kmsg.Heartbeat: kerr.IllegalGeneration}},
		"a limit":                    {errors: failing{kmsg.JoinGroup: kerr.InvalidSessionTimeout}},
		"unsupported":                {errors: failing{kmsg.JoinGroup: kerr.UnsupportedVersion}, notOffered: []string{"groups", "offsets", "transactions"}},
		"forbidden":                  {errors: failing{kmsg.InitProducerID: kerr.TransactionalIDAuthorizationFailed}, notOffered: []string{"transactions"}},
		"joining fails":              {errors: failing{kmsg.JoinGroup: kerr.IllegalGeneration}, obstacle: "consumer groups, but they do not work: JoinGroup: ILLEGAL_GENERATION"},
		"starting fails":             {errors: failing{kmsg.AddOffsetsToTxn: kerr.InvalidTxnState}, obstacle: "transactions, but they do not work: AddOffsetsToTxn"},
		"disclaimed":                 {errors: failing{kmsg.InitProducerID: kerr.InvalidRequest}, profile: servers.Profile{Transactions: no}, notOffered: []string{"transactions"}},
		"promised, not advertised":   {silent: true, profile: servers.Profile{Groups: yes}, err: "the profile says groups: true, and"},
		"promised, unsupported":      {errors: failing{kmsg.InitProducerID: kerr.UnsupportedVersion}, profile: servers.Profile{Transactions: yes}, err: "transactions: true, and the server refuses"},
	} {
		t.Run(name, func(t *testing.T) {
			plan, err := scenario.Load("full")
			if err != nil {
				t.Fatal(err)
			}
			f, to := serveFake(t, answers{coordinates: !c.silent, errors: c.errors})
			c.profile.Name = "mine"
			r, err := New(Options{Plan: plan, Driver: "process", Server: &c.profile})
			if err != nil {
				t.Fatal(err)
			}
			err = r.awaitCoordinators(t.Context(), to.Client, to.Brokers())
			if (err != nil) != (c.err != "") || !strings.Contains(fmt.Sprint(err), c.err) {
				t.Fatalf("%v, want %q", err, c.err)
			}
			r.logf = t.Logf
			r.describeSkipped()
			r.describeSkipped()                                                 // as at each phase
			want := slices.Sorted(slices.Values(append(c.notOffered, "share"))) // the fake has no share groups
			if c.err != "" {                                                    // the run has ended before it could know
				want = nil
			}
			if !slices.Equal(r.Desc.NotOffered, want) {
				t.Errorf("not offered: %q", r.Desc.NotOffered)
			}
			named := func(o history.Obstacle) bool { return o.Decisive() && strings.Contains(o.What, c.obstacle) }
			if all := r.Desc.Obstacles; len(all) != min(1, len(c.obstacle)) || len(all) == 1 && !named(all[0]) {
				t.Errorf("obstacles: %+v", all)
			}
			if c.profile.Transactions != no {
				return
			}
			for _, w := range r.load(plan.Workloads).Active() {
				if text := w.Settings.Explain(); strings.Contains(text, "transaction") || f.got(kmsg.InitProducerID) {
					t.Errorf("transactions are used: %s", text)
				}
			}
		})
	}
}

func TestATransactionIsStartedIfAnyWorkloadHasGroups(t *testing.T) {
	plan, err := scenario.Parse("mine.yaml", []byte("duration: 1m\ntopics: [{name: a}]\nworkloads: {produce: {}, transactions: {optional: true}, groups: {optional: true}}\n"))
	if err != nil {
		t.Fatal(err)
	}
	f, to := serveFake(t, answers{coordinates: true})
	r, err := New(Options{Plan: plan, Driver: "process", Server: &servers.Profile{Name: "mine"}})
	if err != nil {
		t.Fatal(err)
	}
	if err := r.awaitCoordinators(t.Context(), to.Client, to.Brokers()); err != nil || !f.got(kmsg.AddOffsetsToTxn) {
		t.Errorf("no transaction was started: %v", err)
	}
}

func TestARepeatKeepsItsTransactionsOnTheOlderProtocol(t *testing.T) {
	const load = "duration: 1m\ntopics: [{name: a}]\nworkloads: {produce: {}, transactions: {optional: true}}\n"
	for storedFor, wantsThem := range map[string]bool{"": false, "mine": true} {
		plan, err := scenario.Parse("mine.yaml", []byte(load))
		if err != nil {
			t.Fatal(err)
		}
		plan.Server, plan.Adapt = storedFor, true
		plan.AvoidKnownBugs = false
		_, to := serveFake(t, answers{coordinates: true, olderLevel: true})
		r, err := New(Options{Plan: plan, Driver: "process", Server: &servers.Profile{Name: "mine"}})
		if err != nil {
			t.Fatal(err)
		}
		if err := r.awaitCoordinators(t.Context(), to.Client, to.Brokers()); err != nil {
			t.Fatal(err)
		}
		isTransactions := func(w workload.Configured) bool { return w.Name == "transactions" }
		if hasThem := slices.ContainsFunc(r.load(plan.Workloads).Active(), isTransactions); hasThem != wantsThem {
			t.Errorf("a schedule stored for %q has transactions: %t", storedFor, hasThem)
		}
	}
}
