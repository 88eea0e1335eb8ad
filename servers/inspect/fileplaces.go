package inspect

import (
	"maps"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/kafka/admin"
	"soak/internal/text/english"
)

// This file judges where a user's files put the nodes and their data.

func (d Deployment) judgeMembership() []history.UnsafeSetting {
	switch {
	case d.Split != "":
		return []history.UnsafeSetting{{
			Kind: splitCluster, Setting: d.Split + ",", Harm: "so the nodes belong to different clusters",
			Fix: "make them agree; or, if you mean several clusters, give the files of one at a time",
		}}
	case d.Unreachable != "":
		return []history.UnsafeSetting{{
			Kind: wrongAddress, Setting: d.Unreachable + ",", Harm: "so the nodes cannot reach each other",
			Fix: "give each node an address of its own that the others can reach",
		}}
	}
	return nil
}

func (d Deployment) judgeZooKeeper() []history.UnsafeSetting {
	if d.ZooKeepers == 0 || d.ZooKeepers >= enoughReplicas {
		return nil
	}
	return []history.UnsafeSetting{{
		Kind: "few-controllers", Setting: "an ensemble of " + english.Count(d.ZooKeepers, "ZooKeeper server"),
		Harm: "stops all elections when one fails", Fix: "run three",
	}}
}

func (d Deployment) judgeFolders() (found []history.UnsafeSetting) {
	if len(d.Shared) > 0 {
		found = append(found, history.UnsafeSetting{
			Kind: sharedFolder, Setting: "having one data folder for " + strings.Join(d.Shared, ", "),
			Harm: "lets only one node start, as Kafka locks it", Fix: "give each node a volume of its own",
		})
	}
	for _, setting := range d.Folders {
		if _, dir, _ := strings.Cut(setting, "="); isTemporary(dir) {
			found = append(found, history.UnsafeSetting{
				Kind: "temporary-folder", Setting: setting, Harm: "keeps data where a reboot can erase it", Fix: "name a folder that lasts, and move each stopped node's data there",
			})
		}
	}
	return found
}

// judgeRacks places the replicas of a file's topics as Kafka does, and applies the checks of racks.
func (d Deployment) judgeRacks(file map[string]string) (found []history.UnsafeSetting) {
	c := clusterWith(withDefaults(file), 0)
	c.brokers = nodesIn(d.BrokerRacks)
	c.topics = slices.DeleteFunc(c.topics, func(t topic) bool {
		unnamed := (t.name == shareTopic || t.name == tierTopic) && hasDefault(file, topicSettingsOf[t.name][0])
		return unnamed || d.hides(file, topicSettingsOf[t.name]...)
	})
	order := rackByRack(c.brokers)
	for _, t := range c.topics {
		p := &t.partitions[0]
		p.replicas = order[:min(len(order), p.target)]
	}
	if rackStops(c) != nil {
		found = append(found, history.UnsafeSetting{
			Kind: "rack-stops", Setting: "having brokers in the racks " + strings.Join(d.BrokerRacks, ", "),
			Harm: "stops writes whenever a certain rack is unavailable", Fix: "use three racks",
		})
	}
	// The brokers' racks count too: all controllers may be in one of several.
	c = &cluster{brokers: nodesIn(slices.Concat(d.ControllerRacks, d.BrokerRacks)), quorum: &admin.Quorum{}}
	for _, voter := range c.brokers[:len(d.ControllerRacks)] {
		c.quorum.Voters = append(c.quorum.Voters, voter.ID)
	}
	if rackQuorum(c) != nil {
		found = append(found, history.UnsafeSetting{
			Kind: "rack-quorum", Setting: "having controllers in the racks " + strings.Join(d.ControllerRacks, ", "),
			Harm: "stops all elections whenever a certain rack is unavailable", Fix: "spread them over three racks",
		})
	}
	return found
}

func nodesIn(racks []string) (nodes []Broker) {
	for i, rack := range racks {
		nodes = append(nodes, Broker{ID: int32(i + 1), Rack: rack})
	}
	return nodes
}

// rackByRack takes one broker of each rack, then another of each, and so on.
func rackByRack(brokers []Broker) (order []int32) {
	turns, seen := map[int][]int32{}, map[string]int{}
	for _, b := range brokers {
		turns[seen[b.Rack]] = append(turns[seen[b.Rack]], b.ID)
		seen[b.Rack]++
	}
	for _, turn := range slices.Sorted(maps.Keys(turns)) {
		order = append(order, turns[turn]...)
	}
	return order
}
