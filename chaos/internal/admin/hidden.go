package admin

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// HiddenSince is the version of Metadata that TopicsHidden needs. An older request could create
// the topic that it asks for.
const HiddenSince = 4

// absentTopic must not begin with "soak": Soak's user usually has all rights on that prefix.
const absentTopic = "no-such-topic-asked-for-by-soak"

// TopicsHidden reports whether there may be topics that the user cannot see. Brokers leave them out
// of a listing silently, but they refuse such a user a name that does not exist.
func TopicsHidden(ctx context.Context, of kmsg.Requestor) (bool, error) {
	req, name := kmsg.NewPtrMetadataRequest(), kmsg.NewMetadataRequestTopic()
	name.Topic = kmsg.StringPtr(absentTopic)
	req.Topics, req.AllowAutoTopicCreation = append(req.Topics, name), false
	resp, err := req.RequestWith(ctx, of)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(resp.Topics, func(t kmsg.MetadataResponseTopic) bool {
		return t.ErrorCode == kerr.TopicAuthorizationFailed.Code
	}), nil
}
