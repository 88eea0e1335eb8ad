package bursts

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/protocol"
)

// The bursts of records and of topics.

var (
	recordRequests = []requestSender{(*burstsClient).produce, (*burstsClient).fetch, (*burstsClient).listOffsets, (*burstsClient).describeTopic}

	ofRecords = family{locate: (*burstsClient).findLeader, bursts: recordRequests, repeats: repeats, mixed: recordRequests}
	ofTopics  = family{
		locate: (*burstsClient).findController, bursts: []requestSender{(*burstsClient).createTopic, (*burstsClient).deleteTopic},
		repeats: 1, mixed: []requestSender{(*burstsClient).listTopics},
	}
)

func (c *burstsClient) partition() history.TopicPartition {
	return history.TopicPartition{Topic: c.topic, Partition: c.object()}
}

func (c *burstsClient) findLeader() bool {
	leader := &router.Leader{TopicPartition: c.partition()}
	found := c.FindLeader(leader)
	c.node = leader.Node
	return found
}

func (c *burstsClient) produce() error {
	written, err := c.Produce(c.node, c.partition(), client.Batch(client.Plain, c.Now()/1e6, "key"))
	if err == nil && written.ErrorCode == 0 {
		c.written[c.object()] = max(written.BaseOffset, 0)
	}
	return err
}

// fetch reads near the end of the log, where it meets the writes.
func (c *burstsClient) fetch() error {
	const maxBytes = 4 << 10
	req := request.InVersion(c.Version(kmsg.Fetch, 4, 12), request.Fetch(maxBytes))
	request.AddToFetch(req, c.partition(), c.written[c.object()], maxBytes)
	return c.send(req)
}

func (c *burstsClient) listOffsets() error {
	_, err := c.ListOffset(c.node, c.partition(), gen.Pick[int64](c.Rand, request.Earliest, request.Latest))
	return err
}

func (c *burstsClient) metadata(topics ...string) *kmsg.MetadataRequest {
	return request.InVersion(c.Version(kmsg.Metadata, 1, 12), request.Metadata(topics...))
}

func (c *burstsClient) describeTopic() error { return c.send(c.metadata(c.topic)) }

// listTopics names no topic, since some servers would create a deleted one again.
func (c *burstsClient) listTopics() error {
	return c.send(request.InVersion(c.Version(kmsg.Metadata, 1, 12), request.MetadataOfAll()))
}

func (c *burstsClient) findController() bool {
	c.node = c.AnyNode()
	resp, err := client.Send[kmsg.MetadataResponse](c.Client, c.node, c.metadata(), c.ShortTimeout())
	if err == nil && slices.Contains(c.Nodes, resp.ControllerID) {
		c.node = resp.ControllerID
	}
	return err == nil
}

// createTopic waits until the client's last topic is gone, so that faults leave no pile of them.
// It uses no name twice, as that provokes known bugs of older Kafka releases.
func (c *burstsClient) createTopic() error {
	if c.created != "" {
		return nil
	}
	c.created = fmt.Sprintf("%s-%d", c.nameOf("topic"), c.pass)
	req := request.CreateTopics(protocol.TimeoutMillis(timeout), request.NewTopic(c.created, 1, c.Replicas()))
	return c.send(request.InVersion(c.Version(kmsg.CreateTopics, 0, 7), req))
}

func (c *burstsClient) deleteTopic() error {
	if c.created == "" {
		return nil
	}
	req := request.DeleteTopics(protocol.TimeoutMillis(timeout), c.created)
	req.Version = c.Version(kmsg.DeleteTopics, 0, 6)
	resp, err := c.Ask(c.node, req, timeout)
	if err != nil {
		return err
	}
	switch request.Code(resp) {
	case 0, kerr.UnknownTopicOrPartition.Code, kerr.UnknownTopicID.Code: // Kafka may give either
		c.created = ""
	}
	return nil
}
