package search

import "testing"

func TestWhatARestartUndoesHasTheCauseOfItsChange(t *testing.T) {
	cause := func(lines ...string) string {
		q, err := parseSequence(append(lines, string(killAll)))
		if err != nil {
			t.Fatal(err)
		}
		return q.lastCause()
	}
	const create = `CreateTopics v7 {Topics: [{Topic: $c, NumPartitions: 1, ReplicationFactor: 1}]}`
	plain := cause(create)
	if deleted := cause(create, `DeleteTopics v5 {TopicNames: [$c]}`); deleted == plain {
		t.Errorf("a lost topic and a lost deletion have the same cause, %q", plain)
	}
}
