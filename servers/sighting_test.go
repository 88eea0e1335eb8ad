package servers

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func metadata(leader, epoch int32, isr ...int32) *kmsg.MetadataResponse {
	r := kmsg.NewPtrMetadataResponse()
	t := kmsg.NewMetadataResponseTopic()
	t.Topic = kmsg.StringPtr("soak-1-records")
	p := kmsg.NewMetadataResponseTopicPartition()
	p.Leader, p.LeaderEpoch, p.ISR, p.Replicas = leader, epoch, isr, []int32{1, 2, 3}
	t.Partitions = append(t.Partitions, p)
	r.Topics = append(r.Topics, t)
	return r
}

// Each broker answers from its own copy of the metadata. One that lags must not look like a change back and forth.
func TestOnlyChangesAreTold(t *testing.T) {
	var seen events
	s := NewSightedTopic("soak-1-records", &seen)
	told := func(want int, what string) {
		t.Helper()
		if len(seen) != want {
			t.Fatalf("%s: %d new events, want %d: %+v", what, len(seen), want, seen)
		}
		seen = nil
	}
	s.Answer(1, metadata(1, 4, 1, 2, 3))
	told(2, "the first answer: a broker and a partition")
	s.Answer(2, metadata(1, 4, 3, 2, 1))
	told(1, "another broker says the same")
	s.Answer(1, metadata(1, 4, 1, 2))
	told(1, "the leader says that a replica has left the ISR")
	s.Answer(2, metadata(1, 4, 1, 2, 3))
	told(0, "another broker does not know yet")
	s.Answer(2, metadata(2, 5, 2))
	told(1, "another broker knows of a new leader")
	s.Answer(1, metadata(1, 4, 1, 2))
	told(0, "the old leader does not")
	s.Silent(1, "refused")
	s.Silent(1, "refused")
	told(1, "a broker ceases to answer, once")
}
