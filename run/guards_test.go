package run

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/drivers/attached"
	"soak/drivers/commands"
	"soak/history"
	"soak/internal/testkit/longtest"
	"soak/workloads/connect"
)

var combined = []int32{0, 1, 2}

func failing(key kmsg.Key, err *kerr.Error) answers {
	return answers{voters: combined, errors: map[kmsg.Key]*kerr.Error{key: err}}
}

// attachKilling prepares a run that may kill every broker.
func attachKilling(t *testing.T, to *connect.Cluster, plan attached.Breaks) (b *Breaking, notes string, err error) {
	plan.Can = map[int32][]string{}
	for _, broker := range to.Brokers() {
		plan.Can[broker.ID] = []string{chaos.Kill}
	}
	b = &Breaking{Breaks: plan}
	r, _, err := planOn(to, Target{Rate: 1}, b).attach(t.Context())
	if err != nil {
		return nil, "", err
	}
	return b, strings.Join(r.Desc.Notes, "\n"), nil
}

func TestAttachRefusesToTakeTheControllersMajority(t *testing.T) {
	one, two, majority := attached.Breaks{}, attached.Breaks{AtOnce: 2}, attached.Breaks{AtOnce: 2, Majority: true}
	for name, c := range map[string]struct {
		cluster answers
		plan    attached.Breaks
		broken  []int32 // nil: refused
		note    string
	}{
		"three combined nodes":       {answers{voters: combined}, one, combined, ""},
		"two of them at once":        {answers{voters: combined}, two, nil, ""},
		"which is accepted":          {answers{voters: combined}, majority, combined, "every topic can stop"},
		"one of them is unavailable": {answers{voters: combined, late: []int32{2}}, one, nil, ""},
		"a separate controller":      {answers{voters: []int32{9}}, one, combined, ""},
		"ZooKeeper":                  {answers{}, one, combined, ""},
		"broker 0 is the controller": {answers{voters: []int32{0}}, one, []int32{1, 2}, "broker 0 is left alone"},
		"two combined nodes":         {answers{brokers: 2, voters: []int32{0, 1}}, one, nil, ""},
		"a single node":              {answers{brokers: 1, voters: []int32{0}}, one, []int32{0}, "every topic can stop"},
		"unguarded, but visible":     {answers{voters: combined}, attached.Breaks{AtOnce: 2, Unguarded: []attached.Guard{attached.GuardQuorum}}, nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, to := serveFake(t, c.cluster)
			b, notes, err := attachKilling(t, to, c.plan)
			if refusal, is := errors.AsType[*attached.Refusal](err); is && c.broken == nil && refusal.Guard == attached.GuardQuorum {
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := slices.Sorted(maps.Keys(b.Can)); !slices.Equal(got, c.broken) || !strings.Contains(notes, c.note) || (notes == "") != (c.note == "") {
				t.Errorf("%v may be broken, with the notes %q", got, notes)
			}
		})
	}
}

func TestABlindGuardRefusesUnlessItIsWaived(t *testing.T) {
	for name, c := range map[string]struct {
		cluster answers
		guard   attached.Guard
		hint    string
	}{
		"quorum denied":      {failing(kmsg.DescribeQuorum, kerr.ClusterAuthorizationFailed), attached.GuardQuorum, "allow Describe on the cluster"},
		"quorum slow":        {failing(kmsg.DescribeQuorum, kerr.RequestTimedOut), attached.GuardQuorum, "try again"},
		"quorum not offered": {answers{roles: "broker,controller"}, attached.GuardQuorum, "directly"},
		"topics hidden":      {failing(kmsg.Metadata, kerr.TopicAuthorizationFailed), attached.GuardTopics, "allow Describe on all topics"},
		"settings denied":    {failing(kmsg.DescribeConfigs, kerr.TopicAuthorizationFailed), attached.GuardTopics, "allow DescribeConfigs"},
		"settings fail":      {failing(kmsg.DescribeConfigs, kerr.UnknownServerError), attached.GuardTopics, "try again"},
		"Redpanda":           {answers{id: "redpanda.7f3c"}, attached.GuardCatchUp, "--unguarded catch-up"},
	} {
		t.Run(name, func(t *testing.T) {
			_, to := serveFake(t, c.cluster)
			_, _, err := attachKilling(t, to, attached.Breaks{})
			if refusal, is := errors.AsType[*attached.Refusal](err); !is || refusal.Guard != c.guard || !strings.Contains(refusal.Hint, c.hint) {
				t.Errorf("guarded: %v", err)
			}
			if _, notes, err := attachKilling(t, to, attached.Breaks{Unguarded: []attached.Guard{c.guard}}); !strings.Contains(notes, "cannot see") {
				t.Errorf("unguarded: notes %q, %v", notes, err)
			}
		})
	}
}

func TestRedpandaNeedsMajorities(t *testing.T) {
	_, to := serveFake(t, answers{id: "redpanda.7f3c"})
	b, notes, err := attachKilling(t, to, attached.Breaks{AtOnce: 2, Majority: true, Unguarded: []attached.Guard{attached.GuardCatchUp}})
	if err != nil {
		t.Fatal(err)
	}
	if orders := b.Before.Topics[0]; orders.Suffers(1) != "" || orders.Suffers(2) != "can neither be written nor read" || !strings.Contains(notes, "every topic can stop") {
		t.Errorf("one away: %q, two: %q, notes %q", orders.Suffers(1), orders.Suffers(2), notes)
	}
}

func TestLikeTakesTheTargetOfAReassignment(t *testing.T) {
	_, to := serveFake(t, answers{moving: true})
	if _, topic, err := planOn(to, Target{Rate: 1, Like: "orders"}, nil).attach(t.Context()); err != nil || topic.Replicas != 1 {
		t.Errorf("%d replicas, %v", topic.Replicas, err)
	}
	denied := failing(kmsg.ListPartitionReassignments, kerr.ClusterAuthorizationFailed)
	denied.moving = true
	_, to = serveFake(t, denied)
	if _, _, err := planOn(to, Target{Rate: 1, Like: "orders"}, nil).attach(t.Context()); err == nil || !strings.Contains(err.Error(), "Describe on the cluster") {
		t.Errorf("without the permission: %v", err)
	}
}

// objections receives why no fault may begin.
type objections chan string

func (objections) Stats(history.NodeMetric) {}
func (o objections) Event(e history.Event) {
	if seen, is := e.Body.(*history.TopicsSeen); is {
		o <- seen.Blind + seen.Quorum
	}
}

func (o objections) await(t *testing.T, want string) {
	t.Helper()
	for hung := time.After(time.Minute); ; {
		select {
		case got := <-o:
			if strings.Contains(got, want) && (got == "") == (want == "") {
				return
			}
		case <-hung:
			t.Fatalf("no objection %q", want)
		}
	}
}

func TestGuardsKeepLookingDuringARun(t *testing.T) {
	longtest.Medium(t)
	server, to := serveFake(t, answers{voters: combined})
	b, _, err := attachKilling(t, to, attached.Breaks{})
	if err != nil {
		t.Fatal(err)
	}
	heard := make(objections, 100)
	permit := &attached.Permit{Hand: commands.New(commands.Config{}), Before: b.Before, AtOnce: 1, Breaks: &b.Breaks}
	c, err := attached.New(to, attached.Topic{Name: "soak-0123456789abcdef-records", Run: "0123456789abcdef"}, permit, heard)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(context.Background())
	if err := c.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	heard.await(t, "")
	for _, step := range []struct {
		cluster answers
		want    string
	}{
		{answers{voters: combined, late: []int32{2}}, "2 of 3 controllers are up"},
		{failing(kmsg.DescribeQuorum, kerr.ClusterAuthorizationFailed), "Describe on the cluster"},
		{failing(kmsg.Metadata, kerr.TopicAuthorizationFailed), "Describe on all topics"},
		{answers{voters: combined}, ""},
	} {
		server.Lock()
		server.answers = step.cluster
		server.Unlock()
		heard.await(t, step.want)
	}
}

func TestKeepTopicRunsWhereNothingCanBeDeleted(t *testing.T) {
	_, to := serveFake(t, failing(kmsg.DeleteTopics, kerr.TopicDeletionDisabled))
	for keep, want := range map[bool]error{false: attached.ErrUndeletable, true: nil} {
		r, _, err := planOn(to, Target{Rate: 1, KeepTopic: keep}, nil).attach(t.Context())
		if !errors.Is(err, want) {
			t.Fatalf("keep %t: %v", keep, err)
		}
		if !keep {
			continue
		}
		c, err := r.parts.cluster(objections(nil))
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(c.Start(t.Context()), c.Close(t.Context())); !errors.Is(err, want) {
			t.Errorf("keep %t: %v", keep, err)
		}
	}
}

// Brokers without DescribeQuorum may run ZooKeeper, or KRaft behind a proxy: their settings tell.
func TestBrokersThatShowNoSettingsAreNotTakenForZooKeepers(t *testing.T) {
	cluster := failing(kmsg.DescribeConfigs, kerr.ClusterAuthorizationFailed)
	cluster.voters = nil
	_, to := serveFake(t, cluster)
	_, _, err := attachKilling(t, to, attached.Breaks{Unguarded: []attached.Guard{attached.GuardTopics}})
	if refusal, is := errors.AsType[*attached.Refusal](err); !is || refusal.Guard != attached.GuardQuorum {
		t.Error(err)
	}
}
