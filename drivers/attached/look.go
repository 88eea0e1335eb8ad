package attached

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// runTopics are those of one run.
type runTopics struct {
	names   []string
	records *kadm.TopicDetail // the one of Plan; nil if it is gone
}

// listTopics returns the topics of runs, by the run's id.
func (n naming) listTopics(ctx context.Context, client *kgo.Client) (map[string]runTopics, error) {
	all, err := kadm.NewClient(client).ListTopics(ctx)
	if err != nil {
		return nil, err
	}
	found := map[string]runTopics{}
	for _, name := range all.Names() {
		t := all[name]
		run := n.runOfTopic(t.Topic)
		if run == "" {
			continue
		}
		of := found[run]
		of.names = append(of.names, t.Topic)
		if t.Topic == n.of(run)+records {
			of.records = &t
		}
		found[run] = of
	}
	return found, nil
}

// sight is what one look at a topic shows.
type sight struct {
	unclear string  // why it shows nothing
	ends    []int64 // log ends, by partition
	fresh   bool    // it has a record that is younger than idle
}

// alive says why the topic's run may be alive, "" if nothing speaks for it.
func (s sight) alive() string {
	switch {
	case s.unclear != "":
		return s.unclear
	case s.fresh:
		return fmt.Sprintf("it has records of the last %.0f minutes, so a run on another machine may still use it", idle.Minutes())
	case !slices.ContainsFunc(s.ends, func(end int64) bool { return end > 0 }):
		return "nobody has ever written to it: a run on another machine may be about to"
	}
	return ""
}

// look asks the leaders how far a topic reaches, and whether it has young records.
func look(ctx context.Context, client *kgo.Client, t *kadm.TopicDetail) sight {
	if why := unwritable(t); why != "" {
		return sight{unclear: why + ", so a run on another machine may be waiting for the cluster"}
	}
	admin := kadm.NewClient(client)
	ends, err := admin.ListEndOffsets(ctx, t.Topic)
	young, failed := admin.ListOffsetsAfterMilli(ctx, time.Now().Add(-idle).UnixMilli(), t.Topic)
	if err := cmp.Or(err, failed, ends.Error(), young.Error()); err != nil {
		return sight{unclear: "its records cannot be looked at: " + err.Error()}
	}
	var s sight
	for _, p := range t.Partitions.Numbers() {
		end, answered := ends.Lookup(t.Topic, p)
		if !answered {
			return sight{unclear: fmt.Sprintf("its records cannot be looked at: partition %d was not answered", p)}
		}
		first, _ := young.Lookup(t.Topic, p)
		s.ends = append(s.ends, end.Offset)
		s.fresh = s.fresh || first.Timestamp > 0 // of a record: kadm names the end of the log if there is none
	}
	return s
}

// unwritable says why a live run may be unable to write to a topic, "" if it could.
func unwritable(t *kadm.TopicDetail) string {
	if t.Err != nil {
		return "the cluster says of it: " + t.Err.Error()
	}
	for _, p := range t.Partitions.Sorted() {
		if p.Leader < 0 {
			return fmt.Sprintf("partition %d has no leader", p.Partition)
		}
		if len(p.ISR) < len(p.Replicas) {
			return fmt.Sprintf("partition %d has %d of %d replicas in sync", p.Partition, len(p.ISR), len(p.Replicas))
		}
	}
	return ""
}
