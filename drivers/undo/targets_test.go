package undo

import (
	"cmp"
	"slices"
	"testing"

	"soak/chaos"
)

func TestEntriesWithoutATagMeanTheSame(t *testing.T) {
	old := List{Brokers: []Broker{{ID: 1, Container: "c1", Name: "kafka-1"}, {ID: 2, Start: "start 2"}}}
	tagged := List{Brokers: slices.Clone(old.Brokers)}
	tagged.Brokers[0].Target, tagged.Brokers[1].Target = Compose, Commands
	for _, l := range []List{old, tagged} {
		if got := l.Commands(); !slices.Equal(got, []string{"start 2", "docker unpause kafka-1", "docker start kafka-1"}) {
			t.Errorf("%+v: %q", l, got)
		}
	}
}

func TestABrokerOfAnUnknownTargetStaysBroken(t *testing.T) {
	b, err := Open(t.TempDir(), List{Brokers: []Broker{{ID: 1, Target: "later"}}})
	if err = cmp.Or(err, b.Break([]int32{1}, chaos.Kill)); err != nil {
		t.Fatal(err)
	}
	if healed, err := b.Heal(t.Context()); err == nil || len(b.List().Broken) != 1 {
		t.Errorf("healed %v, %v", healed, err)
	}
}
