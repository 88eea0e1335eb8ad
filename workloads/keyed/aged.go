package keyed

import (
	"math"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/workload"
)

// nearLimit is how many milliseconds an aged timestamp may lie from its limit.
const nearLimit = 2

// The times at which a counter ends, in milliseconds since 1970. Those of the past count
// milliseconds in 32 bits. Those of the future count seconds in 32 bits, and nanoseconds in 64.
var (
	pastLimits   = []int64{nearLimit, math.MaxInt32, math.MaxUint32}
	futureLimits = []int64{math.MaxInt32 * 1000, math.MaxUint32 * 1000, math.MaxInt64/1_000_000 - nearLimit}
)

// AtLimits implements workload.Ageing. A compacted topic stays as it is.
func (s *settings) AtLimits() workload.Settings {
	c := *s
	c.Aged = c.Policy == policyDelete
	return &c
}

// unboundedTimes are the configs with which a topic takes any timestamp. Kafka 4 has a bound by
// default. They are nil if the server does not show that it knows them.
func (c *keyedClient) unboundedTimes() []string {
	const before, after = "message.timestamp.before.max.ms", "message.timestamp.after.max.ms"
	if len(c.Topics) == 0 {
		return nil
	}
	req := request.DescribeConfigs(kmsg.ConfigResourceTypeTopic, nil, c.Topics[0].Name)
	req.Version = c.Version(kmsg.DescribeConfigs, 1, 4)
	resp, _ := client.Send[kmsg.DescribeConfigsResponse](c.Client, c.AnyNode(), req, c.Patience) // else it is empty
	if len(resp.Resources) != 1 || request.Configs(resp.Resources[0].Configs).Value(after) == "" {
		return nil
	}
	unbounded := strconv.FormatInt(math.MaxInt64, 10)
	return []string{before, unbounded, after, unbounded}
}

func (c *keyedClient) agedTime() int64 {
	limits := pastLimits
	if c.future {
		limits = slices.Concat(pastLimits, futureLimits)
	}
	return gen.Pick(c.Rand, limits...) + int64(c.Rand.Between(-nearLimit, nearLimit))
}

// age gives each record of a batch a timestamp near a limit, so their deltas exceed 32 bits.
// It is only for plain batches: a broker forgets a producer by the timestamp of its last batch.
func (c *keyedClient) age(w *history.KeyedWriteOp) {
	for i := range w.Records {
		w.Records[i].Time = c.agedTime()
	}
}
