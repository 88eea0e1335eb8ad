package attached

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
)

// topicRefusal is an ErrRefused with what may help.
type topicRefusal struct {
	error
	hint string
}

func (r *topicRefusal) Unwrap() error { return r.error }

// Advice returns the hint.
func (r *topicRefusal) Advice() string { return r.hint }

// refusal says that the cluster does not allow one of the run's topics.
func (t *Topic) refusal(name string, err error) *topicRefusal {
	return &topicRefusal{fmt.Errorf("%w: %s: %w", ErrRefused, name, err), t.hintFor(err)}
}

var errUnusable = errors.New("the user may not both write and read it")

func (t *Topic) hintFor(err error) string {
	const manual = " (docs/your-cluster.md)"
	onTopics := " on topics with the prefix " + string(t.naming()) + manual
	switch is := func(target error) bool { return errors.Is(err, target) }; {
	case is(ErrUndeletable) && is(kerr.TopicAuthorizationFailed):
		return "allow Delete" + onTopics + "; or --keep-topic accepts that the topic stays"
	case is(ErrUndeletable):
		return "--keep-topic accepts that the topic stays until its records expire"
	case is(errUnusable):
		return "allow Write and Read" + onTopics
	case is(kerr.TopicAuthorizationFailed), is(kerr.ClusterAuthorizationFailed):
		return "if your names must begin in a certain way, add --prefix team.; or allow Create, Delete, Describe, Read and Write" + onTopics
	case is(kerr.PolicyViolation), is(kerr.InvalidConfig):
		return "follow the cluster's policy with --prefix, --partitions, --replication-factor and --topic-config KEY=VALUE; " +
			"soak sets cleanup.policy, retention.ms and retention.bytes, and KEY= leaves one to the cluster"
	case is(kerr.InvalidReplicationFactor):
		return "start all brokers, or give a lower --replication-factor"
	case is(kerr.InvalidPartitions):
		return "give another number with --partitions"
	case is(kerr.InvalidTopicException):
		return "give another --prefix"
	}
	return "soak inspect shows what is wrong with the cluster; try again once all brokers are up"
}
