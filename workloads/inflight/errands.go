package inflight

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

// errand is a type of request that may wait for other nodes. The other workloads keep fetches
// and transactions in flight.
type errand struct {
	key kmsg.Key
	// prepare returns a request that gives the client's node real work; nil if there is none now.
	prepare func(*inflightClient) kmsg.Request
}

var (
	ofTopics = [...]errand{
		{kmsg.DescribeConfigs, (*inflightClient).describeConfigs}, {kmsg.IncrementalAlterConfigs, (*inflightClient).alterConfigs},
		{kmsg.Produce, (*inflightClient).produce}, {kmsg.DeleteRecords, (*inflightClient).deleteRecords},
	}
	ofGroups = [...]errand{
		{kmsg.OffsetCommit, (*inflightClient).commit}, {kmsg.OffsetFetch, (*inflightClient).fetchOffset},
		{kmsg.OffsetDelete, (*inflightClient).deleteOffset}, {kmsg.DeleteGroups, (*inflightClient).deleteGroup},
		{kmsg.JoinGroup, (*inflightClient).join},
	}
	ofTransactions = [...]errand{{kmsg.InitProducerID, (*inflightClient).initProducer}}
)

func errandsOf(config *settings) []errand {
	all := ofTopics[:]
	if config.Groups {
		all = slices.Concat(all, ofGroups[:])
	}
	if config.Transactions {
		all = slices.Concat(all, ofTransactions[:])
	}
	return all
}

const configKey = "retention.ms"

func (c *inflightClient) describeConfigs() kmsg.Request {
	req := request.DescribeTopicConfigs([]string{configKey}, c.name)
	req.Version = c.Version(kmsg.DescribeConfigs, 0, 4)
	return req
}

func (c *inflightClient) alterConfigs() kmsg.Request {
	const day = int(24 * time.Hour / time.Millisecond)
	version := c.Version(kmsg.IncrementalAlterConfigs, 0, 1)
	change := request.SetConfig(configKey, strconv.Itoa(day+c.Rand.Intn(day)))
	return request.InVersion(version, request.IncrementalAlterConfigs(kmsg.ConfigResourceTypeTopic, c.name, change))
}

// produce has a time-out that ends within any fault.
func (c *inflightClient) produce() kmsg.Request {
	at, leads := c.ledPartition()
	if !leads {
		return nil
	}
	req := request.Produce(at, client.Batch(client.Plain, c.Now()/1e6, "key"))
	req.Version, req.TimeoutMillis = c.Version(kmsg.Produce, 3, 11), 2000
	return req
}

// deleteRecords deletes all before a new record. The short time-out ends within a fault, and the
// long one after it.
func (c *inflightClient) deleteRecords() kmsg.Request {
	at, leads := c.ledPartition()
	if !leads {
		return nil
	}
	written, err := c.Produce(c.node, at, client.Batch(client.Plain, c.Now()/1e6, "key"))
	if err != nil || written.ErrorCode != 0 || written.BaseOffset <= 0 {
		return nil
	}
	version := c.Version(kmsg.DeleteRecords, 0, 2)
	before := history.PartitionOffset{TopicPartition: at, Offset: written.BaseOffset}
	return request.InVersion(version, request.DeleteRecords(gen.Pick[int32](c.Rand, 3000, 15000), before))
}

func (c *inflightClient) ledPartition() (_ history.TopicPartition, leads bool) {
	for _, t := range lane.Describe(c, c.node, c.ShortTimeout(), c.name) {
		for _, p := range t.Partitions {
			if p.Leader == c.node {
				return history.TopicPartition{Topic: c.name, Partition: p.Partition}, true
			}
		}
	}
	return history.TopicPartition{}, false
}

// names is how many groups or transactional ids one client has.
const names = 8

// coordinated returns a name of the client's own that its node says it coordinates, or "".
func (c *inflightClient) coordinated(sort int8) string {
	const tries = 3
	for range tries {
		name := fmt.Sprintf("%s%s.%d", c.Prefix, c.Name, c.turn)
		req := request.FindCoordinator(sort, name)
		req.Version = c.Version(kmsg.FindCoordinator, int16(sort), 4)
		resp, err := c.Ask(c.node, req, c.ShortTimeout())
		if request.Err(resp, err) != nil {
			return ""
		}
		if request.Coordinator(resp).NodeID == c.node {
			return name
		}
		c.turn = (c.turn + 1) % names
	}
	return ""
}

func (c *inflightClient) commitTo(group string) kmsg.Request {
	req := request.OffsetCommit(request.NonMember(group), nil)
	req.Version = c.Version(kmsg.OffsetCommit, 2, 8)
	request.AddToOffsetCommit(req, history.TopicPartition{Topic: c.name}, 0)
	return req
}

func (c *inflightClient) commit() kmsg.Request {
	group := c.coordinated(request.OfGroup)
	if group == "" {
		return nil
	}
	return c.commitTo(group)
}

// groupWithOffset returns a group of the client's node that has an offset for partition 0, or "".
func (c *inflightClient) groupWithOffset() string {
	group := c.coordinated(request.OfGroup)
	if group == "" || !c.succeeds(c.commitTo(group)) {
		return ""
	}
	return group
}

func (c *inflightClient) fetchOffset() kmsg.Request {
	group := c.coordinated(request.OfGroup)
	if group == "" {
		return nil
	}
	req := request.OffsetFetch(group, false, history.TopicPartition{Topic: c.name})
	req.Version = c.Version(kmsg.OffsetFetch, 1, 8)
	return req
}

func (c *inflightClient) deleteOffset() kmsg.Request {
	group := c.groupWithOffset()
	if group == "" {
		return nil
	}
	req := request.OffsetDelete(group, history.TopicPartition{Topic: c.name})
	return request.InVersion(c.Version(kmsg.OffsetDelete, 0, 0), req)
}

func (c *inflightClient) deleteGroup() kmsg.Request {
	group := c.groupWithOffset()
	if group == "" {
		return nil
	}
	return request.InVersion(c.Version(kmsg.DeleteGroups, 0, 2), request.DeleteGroups(group))
}

// join waits for a member that never joins again. It takes turns among its groups, so that it also
// meets those which its node coordinates only until another node is back.
func (c *inflightClient) join() kmsg.Request {
	const lastWithoutInvitation = 3
	c.turn = (c.turn + 1) % names
	version := c.Version(kmsg.JoinGroup, 1, lastWithoutInvitation)
	newMember := history.Membership{Group: c.coordinated(request.OfGroup)}
	req := request.JoinGroup(newMember, 10*time.Second, 6*time.Second, request.Subscribe("range"))
	req.Version = version
	if req.Group == "" || request.Err(c.Ask(c.node, new(*req), patience)) != nil {
		return nil
	}
	return req
}

func (c *inflightClient) initProducer() kmsg.Request {
	if !c.Transacts() {
		return nil
	}
	id := c.coordinated(request.OfTransaction)
	if id == "" {
		return nil
	}
	return request.InVersion(c.Version(kmsg.InitProducerID, 0, 4), request.InitProducerID(id, client.ShortestTimeout))
}
