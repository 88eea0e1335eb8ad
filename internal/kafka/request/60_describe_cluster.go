package request

import "github.com/twmb/franz-go/pkg/kmsg"

// DescribeCluster asks for the cluster's ID and its brokers, without any topic (KIP-700). Version 1
// can ask for the controllers instead (KIP-919).
func DescribeCluster() *kmsg.DescribeClusterRequest { return kmsg.NewPtrDescribeClusterRequest() }
