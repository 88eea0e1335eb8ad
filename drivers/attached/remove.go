package attached

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
)

// removePause is the pause between two looks whether a topic is gone.
const removePause = 100 * time.Millisecond

// Remove deletes topics. It tries until ctx ends, unless the cluster refuses for good.
func Remove(ctx context.Context, admin *kgo.Client, topics ...string) error {
	for {
		err := remove(ctx, admin, topics)
		if refused, answered := errors.AsType[*kerr.Error](err); err == nil || answered && !refused.Retriable {
			return err
		}
		if concurrent.Sleep(ctx, removePause) != nil {
			return err
		}
	}
}

func remove(ctx context.Context, admin *kgo.Client, topics []string) error {
	answers, err := kadm.NewClient(admin).DeleteTopics(ctx, topics...)
	if err != nil {
		return err
	}
	var left error
	for _, a := range answers {
		if a.Err != nil && !errors.Is(a.Err, kerr.UnknownTopicOrPartition) {
			left = errors.Join(left, a.Err)
		}
	}
	return left
}

// ErrUndeletable says that the run's topic could not be removed at the end, or that this is
// unknown. Topic.Keep accepts that.
var ErrUndeletable = errors.New("the topic may be impossible to remove")

// deletionEnabled deletes a topic that does not exist yet, to see whether the cluster deletes any.
func deletionEnabled(ctx context.Context, admin *kgo.Client, topic string) error {
	err := remove(ctx, admin, []string{topic})
	if _, answered := errors.AsType[*kerr.Error](err); answered && !errors.Is(err, kerr.TopicDeletionDisabled) {
		return nil // creating the topic gives the better message
	}
	return err
}

// mayRemove asks whether the user has the permission to delete a topic that was just created. Who lacks it should know
// before the load begins, and not after hours. Servers that do not say are taken to allow it.
func mayRemove(ctx context.Context, admin *kgo.Client, topic string) error {
	return allowed(ctx, admin, topic, kmsg.ACLOperationDelete)
}

// allowed returns kerr.TopicAuthorizationFailed if the user lacks a permission on a new topic.
func allowed(ctx context.Context, admin *kgo.Client, topic string, needs ...kmsg.ACLOperation) error {
	for {
		found, err := kadm.NewClient(admin).ListTopics(kadm.WithAuthorizedOps(ctx), topic)
		if errors.Is(err, kerr.TopicAuthorizationFailed) {
			return err
		}
		if err == nil && !errors.Is(found[topic].Err, kerr.UnknownTopicOrPartition) {
			has := found[topic].AuthorizedOperations
			if len(has) > 0 && slices.ContainsFunc(needs, func(op kmsg.ACLOperation) bool { return !slices.Contains(has, op) }) {
				return kerr.TopicAuthorizationFailed
			}
			return nil
		}
		if concurrent.Sleep(ctx, removePause) != nil { // a broker may know of the topic later than the controller
			return ctx.Err()
		}
	}
}
