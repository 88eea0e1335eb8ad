package request

import "github.com/twmb/franz-go/pkg/kmsg"

// DescribeCluster gives the cluster's id and its brokers, without any topic (KIP-700).
//
//   - v1: the client may ask for the controllers instead (KIP-919).

// DescribeCluster asks for the brokers.
func DescribeCluster() *kmsg.DescribeClusterRequest { return kmsg.NewPtrDescribeClusterRequest() }
