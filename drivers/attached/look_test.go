package attached

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

func TestOnlyTopicsOfRunsAreLookedAt(t *testing.T) {
	for name, ours := range map[string]bool{
		"soak-0123456789abcdef-records":       true,
		"soak-0123456789abcdef-meta-17":       true,
		"soak-0123456789abcdef-txn":           true,
		"soak-0123456789abcdef-txn-copy":      false,
		"soak-0123456789abcdef-meta-orders":   false,
		"soak-0123456789ABCDEF-records":       false,
		"soak-0123456789abcde-records":        false,
		"soak-0123456789abcdef0-records":      false,
		"soak-0123456789abcdef-records-2":     false,
		"copy-soak-0123456789abcdef-records":  false,
		"soak-0123456789abcdef-records\nmore": false,
		"soak-orders-records":                 false,
	} {
		if (Rules{}.naming().runOfTopic(name) != "") != ours {
			t.Errorf("%q is taken for a run's topic: %v", name, !ours)
		}
	}
}

func TestWhatSpeaksForALivingRun(t *testing.T) {
	for _, c := range []struct {
		sight sight
		want  string // part of the reason, "" if the run is dead
	}{
		{sight{ends: []int64{0, 7}}, ""},
		{sight{ends: []int64{0, 7}, fresh: true}, "records of the last 60 minutes"},
		{sight{ends: []int64{0, 0}}, "nobody has ever written to it"},
		{sight{unclear: "partition 1 has no leader"}, "partition 1 has no leader"},
	} {
		if got := c.sight.alive(); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: %q, want %q", c.sight, got, c.want)
		}
	}
}

// A run that cannot write is silent, however long that takes.
func TestALiveRunMayBeUnableToWrite(t *testing.T) {
	topic := func(leader int32, isr ...int32) kadm.TopicDetail {
		return kadm.TopicDetail{Partitions: kadm.PartitionDetails{0: {Leader: leader, ISR: isr, Replicas: []int32{1, 2, 3}}}}
	}
	failed := topic(1, 1, 2, 3)
	failed.Err = kerr.TopicAuthorizationFailed
	for _, c := range []struct {
		topic kadm.TopicDetail
		want  string
	}{
		{topic(1, 1, 2, 3), ""},
		{topic(1, 1), "partition 0 has 1 of 3 replicas in sync"},
		{topic(-1, 1), "partition 0 has no leader"},
		{failed, "TOPIC_AUTHORIZATION_FAILED"},
	} {
		if got := unwritable(&c.topic); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}
