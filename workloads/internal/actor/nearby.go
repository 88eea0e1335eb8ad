package actor

import (
	"hash/crc32"
	"slices"

	"soak/history"
)

// rack is that of one of the nodes, by the client's name. It is "" if they have none.
func (c *Client) rack() string {
	nodes := c.env.Nodes
	return c.RackOf(nodes[crc32.ChecksumIEEE([]byte(c.Name()))%uint32(len(nodes))])
}

// FetchNearby is Fetch for a client with a rack: it reads from the follower that the leader prefers
// (KIP-392). What that one refuses, it reads from the leader.
func (c *Client) FetchNearby(leader int32, from []history.PartitionOffset, level Isolation) (got []Fetched) {
	rack := c.rack()
	if rack == "" {
		return c.Fetch(leader, from, level, 0)
	}
	resp, _ := c.askForRecords(leader, from, level, 0, rack) // without a response, each partition fails
	preferred := map[int32][]history.PartitionOffset{}
	for _, p := range from {
		f, err := c.fetched(resp, p, level)
		if err != nil {
			c.ForgetLeader(p.TopicPartition, leader)
			continue
		}
		if node := c.answerFor(resp, p.TopicPartition).PreferredReadReplica; f.Next == f.From && slices.Contains(c.env.Nodes, node) {
			preferred[node] = append(preferred[node], p)
		} else {
			got = append(got, f)
		}
	}
	var refused []history.PartitionOffset
	for _, node := range c.env.Nodes {
		read, rest := c.fetchFromFollower(node, preferred[node], level, rack)
		got, refused = append(got, read...), append(refused, rest...)
	}
	if len(refused) == 0 {
		return got
	}
	return append(got, c.Fetch(leader, refused, level, 0)...)
}

// fetchFromFollower does not move a position to the log's start: only the leader's counts.
func (c *Client) fetchFromFollower(
	node int32, from []history.PartitionOffset, level Isolation, rack string,
) (got []Fetched, refused []history.PartitionOffset) {
	if len(from) == 0 {
		return nil, nil
	}
	resp, _ := c.askForRecords(node, from, level, 0, rack)
	for _, p := range from {
		f, err := c.fetched(resp, p, level)
		if err != nil || c.answerFor(resp, p.TopicPartition).ErrorCode != 0 {
			refused = append(refused, p)
		} else {
			got = append(got, f)
		}
	}
	return got, refused
}
