package request

import "github.com/twmb/franz-go/pkg/kmsg"

// DescribeClientQuotas asks for all quotas of users, client IDs and addresses (KIP-546).
func DescribeClientQuotas() *kmsg.DescribeClientQuotasRequest {
	return kmsg.NewPtrDescribeClientQuotasRequest()
}
