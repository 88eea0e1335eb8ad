package scenario

import (
	"errors"
	"strings"
	"testing"
	"time"

	"soak/chaos"
)

func TestAFaultGivenFieldByField(t *testing.T) {
	f, err := ParseFault(map[string]string{"kind": "partition-one-way", "target": "leader(it's: {odd}-3)", "way": "in", "for": "5s", "clients": "true"}, 3)
	if err != nil {
		t.Fatal(err)
	}
	if f.Kind != chaos.OneWay || f.Target != "leader(it's: {odd}-3)" || f.Way != "in" || f.For.In(time.Second) != 5*time.Second || !f.Clients {
		t.Errorf("read as %+v", f)
	}
	if f, err := ParseFault(map[string]string{"kind": "all-apart"}, 3); err != nil || f.Target != TargetAll {
		t.Errorf("all-apart without a target: %+v, %v", f, err)
	}
	if f, err := ParseFault(map[string]string{"kind": "kill", "target": "leader:orders-0"}, 3); err != nil || f.Target != "leader(orders-0)" {
		t.Errorf("the leader of a partition, without quotes: %+v, %v", f, err)
	}
	for kind, every := range map[string]time.Duration{"connection-reset": 500 * time.Millisecond, "flapping-partition": 500 * time.Millisecond,
		"rolling-restart": 2 * time.Second, "crash-loop": 2 * time.Second} {
		if f, err := ParseFault(map[string]string{"kind": kind, "target": "n1"}, 3); err != nil || f.Every != every {
			t.Errorf("%s without every: %+v, %v; want every %s", kind, f, err, every)
		}
	}
	for _, c := range []struct {
		fields     map[string]string
		want, hint string
	}{
		{map[string]string{"kind": "kil", "target": "n1"}, `unknown kind "kil"`, `did you mean "kill"?`},
		{map[string]string{"target": "n1"}, "kind is missing", "kinds: kill"},
		{map[string]string{"kind": "client-crash", "target": "clients"}, "only the simulator can do client-crash", "connection-delay, power-loss, disk-loss, disk-crash, disk-full"},
		{map[string]string{"kind": "kill", "target": "the leader"}, `unknown target "the leader"`, "leader:orders-0, group-coordinator:GROUP, transaction-coordinator:ID, n2, n1+n3"},
		{map[string]string{"kind": "kill", "target": "leader:orders"}, `target "leader:orders": want leader:TOPIC-PARTITION`, ""},
		{map[string]string{"kind": "kill", "target": "n4"}, "the cluster has 3 nodes", ""},
		{map[string]string{"kind": "kill", "target": "folower"}, `unknown target "folower"`, `did you mean "follower"?`},
		{map[string]string{"kind": "kill", "target": "n1", "way": "in"}, "way does not belong to kill", ""},
		{map[string]string{"kind": "link-delay", "target": "n1"}, "link-delay needs by", "as in by: 50ms"},
		{map[string]string{"kind": "kill", "target": "n1", "frequency": "1"}, `unknown field "frequency"`, "fields:"},
		{map[string]string{"kind": "kill", "target": strings.Repeat("n", 300)}, "more than 256 bytes", ""},
	} {
		_, err := ParseFault(c.fields, 3)
		var e *Error
		if !errors.As(err, &e) || !strings.Contains(e.Error(), c.want) || !strings.Contains(e.Hint, c.hint) {
			t.Errorf("%v: %v, want %q with the hint %q", c.fields, err, c.want, c.hint)
		}
		if e != nil && e.Line != 0 {
			t.Errorf("%v: names line %d of a text that nobody wrote", c.fields, e.Line)
		}
	}
}
