package survey

import (
	"context"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/internal/text/english"
)

func (s *Survey) askQuotas(ctx context.Context, from Source) error {
	if !s.Knows(kmsg.DescribeClientQuotas) {
		return nil
	}
	resp, err := ask[*kmsg.DescribeClientQuotasResponse](ctx, from, AnyBroker, request.DescribeClientQuotas())
	if err != nil {
		return err
	}
	s.Quotas = map[string]float64{}
	for _, e := range resp.Entries {
		whose, mayApply := owner(e.Entity)
		for _, v := range e.Values {
			kind := v.Key + " of " + whose
			// JSON has neither NaN nor infinity.
			if old, has := s.Quotas[kind]; mayApply && math.Abs(v.Value) < math.MaxFloat64 && (!has || v.Value < old) {
				s.Quotas[kind] = v.Value
			}
		}
	}
	return kerr.ErrorForCode(resp.ErrorCode)
}

// owner says whose quota it is, without a name.
func owner(entity []kmsg.DescribeClientQuotasResponseEntryEntity) (whose string, mayApply bool) {
	var parts []string
	for _, e := range entity {
		switch {
		case e.Name == nil:
			parts = append(parts, "each "+e.Type)
		case e.Type == "client-id" && !strings.HasPrefix(*e.Name, "soak"):
			return "", false
		default:
			parts = append(parts, "one "+e.Type)
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, " and "), true
}

// QuotaWords names the quotas that may have throttled a client.
func (s *Survey) QuotaWords() string {
	if len(s.Quotas) == 0 {
		return "request_percentage, producer_byte_rate, consumer_byte_rate or controller_mutation_rate"
	}
	quota := func(kind string) string { return kind + " is " + strconv.FormatFloat(s.Quotas[kind], 'f', -1, 64) }
	return english.Join(slices.Sorted(maps.Keys(s.Quotas)), ", ", quota)
}
