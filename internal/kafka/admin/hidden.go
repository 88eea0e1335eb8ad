package admin

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// absentTopic must not begin with "soak": Soak's user usually has all rights on that prefix.
const absentTopic = "no-such-topic-asked-for-by-soak"

// TopicsHidden reports whether there may be topics that the user cannot see. Brokers leave them out
// of a listing silently, but they refuse such a user a name that does not exist.
func TopicsHidden(ctx context.Context, of kmsg.Requestor) (bool, error) {
	return Hidden(ctx, of, absentTopic)
}

// Hidden reports whether the user may not describe a topic, which need not exist. It asks for the
// topic's end, which needs the same permission: some servers create any topic that a Metadata
// request names, even if it says not to.
func Hidden(ctx context.Context, of kmsg.Requestor, topic string) (hidden bool, err error) {
	if client, is := of.(*kgo.Client); is { // it would look for the leader by such a request
		err = errors.New("no broker is known")
		for _, b := range client.DiscoveredBrokers() {
			if hidden, err = Hidden(ctx, b, topic); err == nil {
				break
			}
		}
		return hidden, err
	}
	resp, err := of.Request(ctx, request.ListOffsets(request.Latest, history.TopicPartition{Topic: topic}))
	return err == nil && slices.Contains(request.Codes(resp), kerr.TopicAuthorizationFailed.Code), err
}
