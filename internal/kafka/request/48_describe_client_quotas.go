package request

import "github.com/twmb/franz-go/pkg/kmsg"

// DescribeClientQuotas lists the quotas of users, client ids and addresses (KIP-546).

// DescribeClientQuotas asks for all quotas.
func DescribeClientQuotas() *kmsg.DescribeClientQuotasRequest {
	return kmsg.NewPtrDescribeClientQuotasRequest()
}
