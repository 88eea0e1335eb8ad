package admin

import (
	"cmp"
	"fmt"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/workloads/internal/client"
)

// watchCluster asks any node for what all must agree on.
func (c *adminClient) watchCluster() {
	for turn := 0; c.Rest(4 * c.every); turn++ {
		switch node := c.AnyNode(); turn % 3 {
		case 0:
			c.describeCluster(node)
		case 1:
			c.describeBrokers(node)
		default:
			c.describeVersions(node)
		}
	}
}

func address(node int32, host string, port int32) facts {
	return facts{is(fmt.Sprintf("address of n%d", node), fmt.Sprintf("%s:%d", host, port))}
}

func (c *adminClient) describeCluster(node int32) {
	req := request.InVersion(c.Version(kmsg.DescribeCluster, 0, 1), request.DescribeCluster())
	k := c.begin(node, req)
	resp, err := client.Send[kmsg.DescribeClusterResponse](c.Client, node, req, c.RandomTimeout())
	saw := facts{is("id", resp.ClusterID)}
	for _, b := range resp.Brokers {
		saw = append(saw, address(b.NodeID, b.Host, b.Port)...)
	}
	k.end(cmp.Or(err, client.CodeError(resp.ErrorCode)), saw)
}

// describeBrokers asks for no topic. In version 0 that would mean all.
func (c *adminClient) describeBrokers(node int32) {
	req := request.InVersion(c.Version(kmsg.Metadata, 1, 13), request.Metadata())
	req.AllowAutoTopicCreation = true // older versions cannot say otherwise
	k := c.begin(node, req)
	resp, err := client.Send[kmsg.MetadataResponse](c.Client, node, req, c.RandomTimeout())
	var saw facts
	if resp.ClusterID != nil && req.Version >= 2 {
		saw = facts{is("id", *resp.ClusterID)}
	}
	for _, b := range resp.Brokers {
		saw = append(saw, address(b.NodeID, b.Host, b.Port)...)
	}
	k.end(cmp.Or(err, client.CodeError(resp.ErrorCode)), saw)
}

// describeVersions leaves other servers alone: their lists follow the controller's.
func (c *adminClient) describeVersions(node int32) {
	if c.Foreign {
		return
	}
	req := request.APIVersions(c.Version(kmsg.ApiVersions, 0, 4))
	k := c.begin(node, req)
	resp, err := client.Send[kmsg.ApiVersionsResponse](c.Client, node, req, c.RandomTimeout())
	sum := crc32.NewIEEE()
	for _, served := range resp.ApiKeys {
		fmt.Fprintln(sum, served.ApiKey, served.MinVersion, served.MaxVersion)
	}
	k.end(cmp.Or(err, client.CodeError(resp.ErrorCode)), facts{is("checksum of the versions", fmt.Sprintf("%08x", sum.Sum32()))})
}
