package request

import "github.com/twmb/franz-go/pkg/kmsg"

// DescribeTransactions asks a coordinator for the state, the producer and the partitions of
// transactional IDs (KIP-664).
func DescribeTransactions(ids ...string) *kmsg.DescribeTransactionsRequest {
	return &kmsg.DescribeTransactionsRequest{TransactionalIDs: ids}
}
