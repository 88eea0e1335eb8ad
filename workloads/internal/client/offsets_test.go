package client

import (
	"fmt"
	"testing"

	"soak/history"
)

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
