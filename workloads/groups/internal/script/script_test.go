package script

import (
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
