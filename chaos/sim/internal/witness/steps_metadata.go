package witness

import (
	"fmt"
	"slices"
	"strings"

	"soak/broker/meta"
	"soak/history"
)

// noteEntry tells what a raft entry has done to the configs and the size of a topic.
func (n *Node) noteEntry(a *history.Apply, state *meta.State) {
	t := state.Topic(a.Key)
	if n.w.scribe == nil || t == nil {
		return
	}
	if was := n.w.scribe.topics[t.ID]; was != nil && (len(was.Partitions) != len(t.Partitions) || !slices.Equal(was.Configs, t.Configs)) {
		n.step("topic", "applies raft entry %d: topic %s now has %s. Before, it had %s", state.Index, t.Name, topicWords(t, was), topicWords(was, t)).onTopic(t.Name).tell()
	}
	n.w.scribe.topics[t.ID] = &meta.Topic{Configs: slices.Clone(t.Configs), Partitions: t.Partitions}
}

// topicWords say what a topic has where another differs.
func topicWords(t, other *meta.Topic) string {
	var parts []string
	if len(t.Partitions) != len(other.Partitions) {
		parts = append(parts, fmt.Sprintf("%d partitions", len(t.Partitions)))
	}
	for _, c := range t.Configs {
		if !slices.Contains(other.Configs, c) {
			parts = append(parts, c.Key+"="+c.Value)
		}
	}
	for _, c := range other.Configs {
		if _, has := t.Config(c.Key); !has {
			parts = append(parts, "no "+c.Key)
		}
	}
	return strings.Join(parts, ", ")
}
