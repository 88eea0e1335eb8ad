package extremes

import (
	"context"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/protocol/internal/show"
)

// requestLimit is a setting that has an error code of its own.
type requestLimit struct {
	setting string
	// measure says how much a request asks for. topic is "" for a setting of the broker.
	measure func(kmsg.Request) (amount int, topic string)
}

type limitedRequest struct {
	key  kmsg.Key
	code int16
}

// limits measure only the first partition of a request, as the load names no more.
var limits = map[limitedRequest]requestLimit{
	{kmsg.Produce, kerr.MessageTooLarge.Code}: {"max.message.bytes", func(req kmsg.Request) (int, string) {
		topic := req.(*kmsg.ProduceRequest).Topics[0]
		return len(topic.Partitions[0].Records), topic.Topic
	}},
	{kmsg.OffsetCommit, kerr.OffsetMetadataTooLarge.Code}: {"offset.metadata.max.bytes", func(req kmsg.Request) (int, string) {
		return len(request.Text(req.(*kmsg.OffsetCommitRequest).Topics[0].Partitions[0].Metadata)), ""
	}},
	{kmsg.InitProducerID, kerr.InvalidTransactionTimeout.Code}: {"transaction.max.timeout.ms", func(req kmsg.Request) (int, string) {
		return int(req.(*kmsg.InitProducerIDRequest).TransactionTimeoutMillis), ""
	}},
}

// exchangeWithinLimits is exchange. It returns a symptom if a limit refuses what does not exceed
// it, by the broker's own description. The limit may just have changed, so that must happen twice.
func (c *loadClient) exchangeWithinLimits(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	key := kmsg.Key(req.Key())
	for isRepeat := false; ; isRepeat = true {
		resp, err := c.exchange(ctx, broker, req)
		if err != nil {
			return nil, err
		}
		l, isLimited := limits[limitedRequest{key, request.Code(resp)}]
		if !isLimited {
			return resp, nil
		}
		amount, topic := l.measure(req)
		most, isKnown := c.describedLimit(ctx, broker, l.setting, topic)
		switch {
		case !isKnown || amount > most:
			return resp, nil
		case isRepeat:
			s := withinLimit.seen(l.setting, "%s is refused with %d, although %s is %d", key.Name(), amount, l.setting, most)
			s.facts.Got, s.facts.Due = show.Code(request.Code(resp)), show.Code(0)
			return resp, s.titled(key.Name() + " is refused within " + l.setting).shownBy(req)
		}
		pause(ctx)
	}
}

// describedLimit is unknown for a topic that compresses anew, as a batch may then grow.
func (c *loadClient) describedLimit(ctx context.Context, broker int32, setting, topic string) (most int, isKnown bool) {
	req := request.DescribeBrokerConfigs([]string{setting}, broker)
	if topic != "" {
		req = request.DescribeTopicConfigs([]string{setting, "compression.type"}, topic)
	}
	resp, _ := c.send(ctx, broker, req) // without a response, no value is known
	configs := request.ConfigsOf(resp)
	most, err := strconv.Atoi(configs.Value(setting))
	codec := configs.Value("compression.type")
	return most, err == nil && (codec == "" || codec == "producer")
}
