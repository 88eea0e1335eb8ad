package attached

import (
	"slices"
	"strings"
	"testing"
)

func topicOf(name string, least int, isr ...int32) TopicState {
	return TopicState{Name: name, MinISR: least, Partitions: []PartitionState{{Leader: isr[0], Replicas: isr, ISR: isr}}}
}

func TestWhoSuffers(t *testing.T) {
	s := &State{Topics: []TopicState{
		topicOf("all", 3, 1, 2, 3), topicOf("audit", 1, 2), topicOf("lone", 2, 3), topicOf("orders", 2, 1, 2, 3),
		topicOf("pair", 2, 1, 2), topicOf("soak-0123456789abcdef-records", 2, 1, 2), topicOf("unread", 0, 1, 2),
	}}
	const dead, refuses = ": can neither be written nor read", ": takes no writes with acks=all"
	for away, want := range map[int][]string{
		1: {"audit" + dead, "lone" + dead, "pair" + refuses, "all" + refuses},
		2: {"audit" + dead, "lone" + dead, "pair" + dead, "unread" + dead, "all" + refuses, "orders" + refuses},
	} {
		var got []string
		for _, topic := range s.Sufferers(away) {
			got = append(got, topic.Name+": "+topic.Suffers(away))
		}
		if !slices.Equal(got, want) {
			t.Errorf("with %d away: %q, want %q", away, got, want)
		}
	}
}

func TestWhatDiffers(t *testing.T) {
	before := &State{Topics: []TopicState{topicOf("gone", 1, 1), topicOf("orders", 2, 1, 2, 3), topicOf("payments", 2, 2, 3), topicOf("quiet", 2, 3, 1)}}
	now := &State{Topics: []TopicState{topicOf("orders", 2, 1, 2, 3), topicOf("payments", 2, 2, 3), topicOf("quiet", 2, 3, 1)}}
	if says, elect := now.differs(before); len(says)+len(elect) != 0 { // somebody has removed a topic of their own
		t.Errorf("nothing differs, and it says %q, %v", says, elect)
	}
	now.Topics[0].Partitions[0].Leader = 2
	now.Topics[1].Partitions[0].ISR = []int32{2}
	says, elect := now.differs(before)
	if len(says) != 2 || !strings.Contains(says[0], "led by broker 2, and was by 1") || !strings.Contains(says[1], "[3] are not in sync") {
		t.Errorf("it says %q", says)
	}
	if len(elect) != 1 || elect["orders"] == nil {
		t.Errorf("to be elected: %v", elect)
	}
	before.Topics[3].Partitions[0].Leader = 1 // now the preferred one leads
	if says, elect := now.differs(before); len(says) != 2 || elect["quiet"] != nil {
		t.Errorf("it says %q and elects %v", says, elect)
	}
}

func TestConsumersSufferWhereTheHighWatermarkStandsStill(t *testing.T) {
	for _, holdsBack := range []bool{false, true} {
		pair := topicOf("pair", 2, 1, 2)
		pair.holdsBack = holdsBack
		if says := pair.Suffers(1); strings.HasSuffix(says, "and consumers get no new records") != holdsBack {
			t.Errorf("it stands still: %t; the topic %s", holdsBack, says)
		}
	}
}
