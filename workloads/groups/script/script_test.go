package script

import (
	"fmt"
	"testing"

	"soak/history"
)

func TestGroupsReadBusyTopicsThatKeepTheirRecords(t *testing.T) {
	known := map[rune]history.TopicInfo{'a': {}, 'b': {}, 'i': {Idle: 1}, 'r': {RetentionMillis: 1}, 's': {RetentionBytes: 1}}
	for _, c := range []struct {
		all  string
		most int
		want string
	}{{"iarbs", 0, "ab"}, {"iarbs", 1, "a"}, {"ab", 3, "ab"}, {"irs", 0, "rs"}, {"i", 0, "i"}} {
		var all []history.TopicInfo
		for _, name := range c.all {
			topic := known[name]
			topic.Name = string(name)
			all = append(all, topic)
		}
		var got string
		for _, topic := range Topics(all, c.most) {
			got += topic.Name
		}
		if got != c.want {
			t.Errorf("at most %d of %s: got %s, want %s", c.most, c.all, got, c.want)
		}
	}
}

func TestOnlyRecordsThatAreLeftKeepAGroupBehind(t *testing.T) {
	p := history.TopicPartition{Topic: "orders"}
	for _, c := range []struct {
		committed, start, end int64
		want                  string
	}{{10, 0, 10, "[]"}, {-1, 0, 0, "[]"}, {4, 10, 10, "[]"}, {4, 9, 10, "[orders-0 at 4]"}, {-1, 0, 1, "[orders-0 at -1]"}} {
		got := Offsets{p: c.committed}.Behind([]history.PartitionOffset{{TopicPartition: p, Offset: c.end}}, Offsets{p: c.start})
		if fmt.Sprint(got) != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
