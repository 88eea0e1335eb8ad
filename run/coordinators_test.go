package run

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos/scenario"
	"soak/drivers/attached"
	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/results"
	"soak/servers"
	"soak/workloads/coordinator"
	"soak/workloads/workload"
)

func coordinatedLoad(t *testing.T) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse("mine.yaml", []byte("duration: 1m\ntopics: [{name: a}]\nworkloads: {produce: {}, groups: {}, transactions: {pipeline: 2}}\n"))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

const lacksBoth = "has no consumer groups and no transactions"

func TestTheReferenceBrokerNeedsNoControllersOfItsOwn(t *testing.T) {
	plan := coordinatedLoad(t)
	plan.Controllers = 1
	r, err := New(Options{Plan: plan, Driver: "process"})
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(r.Desc.ScenarioYAML, "controllers") || len(r.Desc.Notes) != 1 || plan.Controllers != 1 {
		t.Errorf("notes %q of\n%s", r.Desc.Notes, r.Desc.ScenarioYAML)
	}
}

func TestAProfilesServerGetsOptionalWorkloadsIfItHasThem(t *testing.T) {
	plan, err := scenario.Load("mixed")
	if err != nil {
		t.Fatal(err)
	}
	for _, has := range []bool{false, true} {
		_, to := serveFake(t, answers{coordinates: has})
		r, err := New(Options{Plan: plan, Driver: "process", Server: &servers.Profile{Name: "mine"}})
		if err != nil {
			t.Fatal(err)
		}
		if err := r.awaitCoordinators(t.Context(), to.Client, to.Brokers()); err != nil {
			t.Fatal(err)
		}
		r.logf = t.Logf
		r.describeSkipped()
		r.describeSkipped() // as at each phase
		if r.skips("groups") == has || r.skips("transactions") == has || r.skips("consume") {
			t.Errorf("a server that coordinates: %v; it lacks %v", has, *r.lacks.Load())
		}
		members := slices.ContainsFunc(r.Desc.Payloads, func(p history.PayloadUse) bool { return p.Kind == history.KindMember })
		if d := r.Desc; members != has || len(d.Notes) != map[bool]int{false: 2}[has] {
			t.Errorf("a server that coordinates: %v; notes %q, payloads %v", has, d.Notes, d.Payloads)
		}
	}
}

func TestOptionalTransactionsAreLeftOutUnderTheOlderProtocol(t *testing.T) {
	mixed, err := scenario.Load("mixed")
	if err != nil {
		t.Fatal(err)
	}
	for plan, want := range map[*scenario.Scenario]bool{mixed: true, coordinatedLoad(t): false} {
		_, to := serveFake(t, answers{coordinates: true})
		r, err := New(Options{Plan: plan, Driver: "process", Server: &servers.Profile{Name: "mine"}})
		if err != nil {
			t.Fatal(err)
		}
		older := func(options ...kgo.Opt) (*kgo.Client, error) {
			return to.Client(append(options, clientprotocol.Options("3.9")...)...)
		}
		if err := r.awaitCoordinators(t.Context(), older, to.Brokers()); err != nil {
			t.Fatal(err)
		}
		if r.skips("transactions") != want || r.skips("groups") {
			t.Errorf("%s lacks %v", plan.Name, *r.lacks.Load())
		}
	}
}

// Kafka 4 offers EndTxn 5 at any level.
func TestOptionalTransactionsAreLeftOutBelowLevelTwo(t *testing.T) {
	mixed, err := scenario.Load("mixed")
	if err != nil {
		t.Fatal(err)
	}
	_, to := serveFake(t, answers{coordinates: true, olderLevel: true})
	r, err := New(Options{Plan: mixed, Driver: "process", Server: &servers.Profile{Name: "mine"}})
	if err != nil {
		t.Fatal(err)
	}
	if err := r.awaitCoordinators(t.Context(), to.Client, to.Brokers()); err != nil {
		t.Fatal(err)
	}
	if lacks := *r.lacks.Load(); len(lacks) != 1 || !strings.HasSuffix(lacks["transactions"], coordinator.Tearable) {
		t.Errorf("it lacks %v", lacks)
	}
}

func TestAProfilesServerIsRefusedWhatItLacks(t *testing.T) {
	for _, has := range []bool{false, true} {
		_, to := serveFake(t, answers{coordinates: has})
		r, err := New(Options{Plan: coordinatedLoad(t), Driver: "process", Server: &servers.Profile{Name: "mine"}})
		if err != nil {
			t.Fatal(err)
		}
		err = r.awaitCoordinators(t.Context(), to.Client, to.Brokers())
		if refused, is := errors.AsType[*coordinator.Refusal](err); has && err != nil || !has && !(is && strings.Contains(refused.Msg, "profile mine "+lacksBoth)) {
			t.Errorf("a server that coordinates: %v; %v", has, err)
		}
	}
}

func TestAnAttachedClusterIsRefusedBeforeAnythingIsMade(t *testing.T) {
	type denied = map[kmsg.Key]*kerr.Error
	for _, c := range []struct {
		cluster answers
		keep    bool
		want    string // "": it is accepted
	}{
		{answers{}, false, "the cluster " + lacksBoth},
		{answers{coordinates: true}, false, ""},
		{answers{coordinates: true, errors: denied{kmsg.Heartbeat: kerr.GroupAuthorizationFailed, kmsg.EndTxn: kerr.TransactionalIDAuthorizationFailed}},
			false, "lacks: Read on groups, Write on transactional ids"},
		{answers{coordinates: true, olderLevel: true, errors: denied{kmsg.EndTxn: kerr.TransactionalIDAuthorizationFailed}},
			false, "lacks: Write on transactional ids"},
		{answers{coordinates: true, errors: denied{kmsg.DescribeConfigs: kerr.TopicAuthorizationFailed}}, false, ""},
		{answers{coordinates: true, errors: denied{kmsg.DeleteGroups: kerr.GroupAuthorizationFailed}}, false, "lacks: Delete on groups"},
		{answers{coordinates: true, errors: denied{kmsg.DeleteGroups: kerr.GroupAuthorizationFailed}}, true, ""},
	} {
		f, to := serveFake(t, c.cluster)
		plan, err := Prepare(t.Context(), Target{Bootstrap: []string{to.Brokers()[0].Address}, Scenario: coordinatedLoad(t), KeepTopic: c.keep})
		if err == nil {
			plan.Close()
		}
		if p, is := errors.AsType[*results.Problem](err); (err == nil) != (c.want == "") || err != nil && !(is && strings.Contains(p.Msg, c.want) && p.Hint != "") {
			t.Errorf("%v, want %q", err, c.want)
		}
		if f.got(kmsg.FindCoordinator, kmsg.InitProducerID, kmsg.CreateTopics) {
			t.Errorf("%q: the plan has changed the cluster", c.want)
		}
	}
}

func TestAStartedBrokerCountsBeforeMetadataListsIt(t *testing.T) {
	_, to := serveFake(t, answers{coordinates: true, brokers: 2, internalReplicas: "3"})
	client, err := to.Client()
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for started, isRefused := range map[int]bool{2: true, 3: false} {
		probe := coordinator.Probe{Client: client, Needs: []workload.Feature{workload.Transactions}, Brokers: started}
		if err := probe.Fits(t.Context()); (err != nil) != isRefused {
			t.Errorf("with %d brokers: %v", started, err)
		}
	}
}

func TestACoordinatorMustWork(t *testing.T) {
	type failing = map[kmsg.Key]*kerr.Error
	for _, c := range []struct {
		cluster answers
		want    string
	}{
		{answers{brokers: 2, internalReplicas: "3"}, "__transaction_state needs 3 brokers, and the cluster has 2"},
		{answers{errors: failing{kmsg.InitProducerID: kerr.UnsupportedVersion}}, "refuses transactions"},
		{answers{errors: failing{kmsg.FindCoordinator: kerr.TransactionalIDAuthorizationFailed}}, "may not use transactions"},
		{answers{internalReplicas: "3", errors: failing{kmsg.FindCoordinator: kerr.CoordinatorNotAvailable}}, "no working coordinator of transactions"},
		{answers{errors: failing{kmsg.InitProducerID: kerr.CoordinatorLoadInProgress}}, "no working coordinator of transactions"},
	} {
		c.cluster.coordinates = true
		_, to := serveFake(t, c.cluster)
		client, err := to.Client()
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		within := time.Minute
		if strings.HasPrefix(c.want, "no working") {
			within = 300 * time.Millisecond
		}
		err = coordinator.Probe{Client: client, Needs: []workload.Feature{workload.Transactions}}.Await(t.Context(), within)
		if refused, is := errors.AsType[*coordinator.Refusal](err); !is || !strings.Contains(refused.Msg, c.want) {
			t.Errorf("%v, want %q", err, c.want)
		}
	}
}

func TestThePlanNamesWhatARunMakesAndWhatStays(t *testing.T) {
	target := commandsTarget(t, answers{id: "staging", voters: combined, coordinates: true, internalReplicas: "3"})
	target.Scenario, target.Consent = coordinatedLoad(t), "staging"
	plan, err := Prepare(t.Context(), target)
	if err != nil {
		t.Fatal(err)
	}
	defer plan.Close()
	r, topic, err := plan.Attach(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, internal := range []string{"__consumer_offsets", "__transaction_state"} {
		names := func(s string) bool { return strings.Contains(s, internal) }
		if !slices.ContainsFunc(plan.Warnings, names) || !slices.ContainsFunc(r.Desc.Notes, names) {
			t.Errorf("%s is not announced: %q, %q", internal, plan.Warnings, r.Desc.Notes)
		}
	}
	u := topic.Uses
	if len(u.Topics) != 2 || len(u.Groups) != 6 || len(u.TransactionalIDs) != 2 {
		t.Errorf("%+v", u)
	}
	for _, name := range slices.Concat(u.Topics, u.Groups, u.TransactionalIDs) {
		if !strings.HasPrefix(name, attached.Prefix(r.Desc.ID)) {
			t.Errorf("%s is not named after the run", name)
		}
	}
	for _, name := range u.Topics {
		if !(&attached.TopicState{Name: name}).Own() {
			t.Errorf("the guards and soak clean take %s for somebody else's", name)
		}
	}
}
