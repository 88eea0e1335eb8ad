package retries

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/internal/client"
	"soak/workloads/protocol"
)

// stray sends one request to any node, as a client with old metadata does. The checker responses
// judges the refusals from the traffic, so they are dropped here.
func stray(c *client.Client, about history.TopicPartition, ofGroups bool) {
	switch node := c.AnyNode(); c.Rand.Intn(5) {
	case 0:
		_, _ = c.ListOffset(node, about, request.Latest)
	case 1:
		req := protocol.ConsumeRequest(0)
		protocol.AddPartition(req, about.Topic, about.Partition, -1, 0)
		req.Version, req.Topics[0].Partitions[0].PartitionMaxBytes = c.Version(kmsg.Fetch, 10, 12), 1024
		_, _ = c.Ask(node, req, c.ShortTimeout())
	case 2:
		if !ofGroups {
			return
		}
		req := request.OffsetFetch(about.Topic, false, about)
		req.Version = c.Version(kmsg.OffsetFetch, 2, 7)
		_, _ = c.Ask(node, req, c.ShortTimeout())
	default:
		newID(c)
	}
}
