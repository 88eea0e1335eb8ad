package survey

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/request"
)

// Deletion says whether a topic could be removed again. The zero value is unknown.
type Deletion string

// What is known of it. Each reads as a sentence.
const (
	Deletes         Deletion = "topics can be deleted"
	DeletionMissing Deletion = "the server does not know DeleteTopics"
	DeletionOff     Deletion = "delete.topic.enable is false"
	DeletionDenied  Deletion = "the user lacks the permission Delete on topics"
)

// Impossible reports whether nobody can delete a topic.
func (d Deletion) Impossible() bool { return d == DeletionMissing || d == DeletionOff }

// firstWithDisabled is the version of DeleteTopics from which Kafka says TOPIC_DELETION_DISABLED.
const firstWithDisabled = 3

// AskDeletion deletes a topic that does not exist. The brokers' settings cannot tell: a controller
// may have others.
func (s *Survey) AskDeletion(ctx context.Context, from Source, missing string) {
	if !s.Knows(kmsg.DeleteTopics) {
		s.Deletion = DeletionMissing
		return
	}
	req := request.DeleteTopics(serverMillis, missing)
	err := s.atController(ctx, from, func(controller int32) error {
		resp, err := ask[*kmsg.DeleteTopicsResponse](ctx, from, controller, req)
		if err != nil || len(resp.Topics) != 1 {
			return cmp.Or(err, errOtherTopic)
		}
		return kerr.ErrorForCode(resp.Topics[0].ErrorCode)
	})
	switch {
	case errors.Is(err, kerr.TopicDeletionDisabled), errors.Is(err, kerr.InvalidRequest) && req.Version < firstWithDisabled:
		s.Deletion = DeletionOff
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		s.Deletion = DeletionDenied
	case err == nil, errors.Is(err, kerr.UnknownTopicOrPartition):
		s.Deletion = Deletes
	default:
		s.failed("the deletion of topics", err)
	}
}

// AskPermission completes AskDeletion on a server with users. DeleteTopics says that a topic is
// missing before it looks at the permission. DeleteRecords needs the same one, and looks first.
func (s *Survey) AskPermission(ctx context.Context, from Source, missing string) {
	if s.Deletion != Deletes || !s.Knows(kmsg.DeleteRecords) {
		return
	}
	start := history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: missing}}
	resp, err := from(ctx, AnyBroker, request.DeleteRecords(serverMillis, start))
	if s.failed("the permission to delete", err) != nil {
		return
	}
	if slices.Contains(request.Codes(resp), kerr.TopicAuthorizationFailed.Code) {
		s.Deletion = DeletionDenied
	}
}

const (
	serverMillis    = 5000 // leaves the server time to say that a request took too long
	controllerTries = 10
	controllerPause = 200 * time.Millisecond
)

var errOtherTopic = errors.New("the response is not about the topic of the request")

// atController follows a controller that moves.
func (s *Survey) atController(ctx context.Context, from Source, send func(controller int32) error) (err error) {
	for range controllerTries {
		to := s.Controller
		if !slices.ContainsFunc(s.Brokers, func(b Broker) bool { return b.ID == to }) {
			to = AnyBroker
		}
		if err = send(to); !errors.Is(err, kerr.NotController) || concurrent.Sleep(ctx, controllerPause) != nil {
			break
		}
		if meta, err := askBrokers(ctx, from); err == nil {
			s.Controller = meta.ControllerID
		}
	}
	return err
}

// SawTopic takes the defaults from the response to a creation, or to its validation.
func (s *Survey) SawTopic(t kmsg.CreateTopicsResponseTopic) {
	for _, c := range t.Configs {
		if c.Value != nil && inherited[c.Name] != "" && kmsg.ConfigSource(c.Source) != kmsg.ConfigSourceDynamicTopicConfig {
			put(&s.Topic, c.Name, *c.Value)
		}
	}
}

func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

// Trial says how the settings of topics are tried.
type Trial struct {
	Name     func() string // of a new topic, which the caller removes
	Replicas int16
	// Validate creates nothing. It is for Kafka: other servers may then skip their checks.
	Validate bool
}

// AskTopic adds those of a topic's settings to Refused that the controller does not take. Most
// servers take all, so it tries them one by one only after a refusal.
func (s *Survey) AskTopic(ctx context.Context, from Source, t Trial, settings map[string]string) {
	refusal := func(names ...string) (why string) {
		topic := request.NewTopic(t.Name(), 1, t.Replicas)
		for _, name := range names {
			topic.Configs = append(topic.Configs, request.Config(name, settings[name]))
		}
		req := request.CreateTopics(serverMillis, topic)
		req.ValidateOnly = t.Validate
		s.failed("the settings of topics", s.atController(ctx, from, func(controller int32) (err error) {
			why, err = create(ctx, from, controller, req)
			return err
		}))
		return why
	}
	names := slices.Sorted(maps.Keys(settings))
	if len(names) == 0 || !s.Knows(kmsg.CreateTopics) || refusal(names...) == "" {
		return
	}
	if why := refusal(); why != "" { // so no setting is to blame
		s.failed("the settings of topics", errors.New(why))
		return
	}
	for _, name := range names {
		if why := refusal(name); why != "" {
			put(&s.Refused, name+"="+settings[name], why)
		}
	}
}

// AskReplicas adds a replication factor to OtherReplicas if the controller refuses it, as Redpanda
// does even ones. The server must be known to take t.Replicas.
func (s *Survey) AskReplicas(ctx context.Context, from Source, t Trial, wanted int16) {
	taken := wanted
	for taken < t.Replicas && s.refusesReplicas(ctx, from, t, taken) {
		taken++
	}
	if taken != wanted {
		put(&s.OtherReplicas, wanted, taken)
	}
}

func (s *Survey) refusesReplicas(ctx context.Context, from Source, t Trial, replicas int16) bool {
	req := request.CreateTopics(serverMillis, request.NewTopic(t.Name(), 1, replicas))
	req.ValidateOnly = t.Validate
	var refusal string
	err := s.atController(ctx, from, func(controller int32) (err error) {
		refusal, err = create(ctx, from, controller, req)
		return err
	})
	if errors.Is(err, kerr.InvalidReplicationFactor) {
		return true
	}
	s.failed("the replication factors", err)
	return strings.HasPrefix(refusal, kerr.PolicyViolation.Message)
}

func create(ctx context.Context, from Source, controller int32, req *kmsg.CreateTopicsRequest) (refusal string, err error) {
	resp, err := ask[*kmsg.CreateTopicsResponse](ctx, from, controller, req)
	if err != nil || len(resp.Topics) != 1 {
		return "", cmp.Or(err, errOtherTopic)
	}
	t := resp.Topics[0]
	code := kerr.TypedErrorForCode(t.ErrorCode)
	switch {
	case code != kerr.InvalidConfig && code != kerr.PolicyViolation && code != kerr.InvalidRequest:
		return "", kerr.ErrorForCode(t.ErrorCode)
	case t.ErrorMessage == nil || *t.ErrorMessage == "":
		return code.Message, nil
	}
	return fmt.Sprintf("%s, %.200q", code.Message, *t.ErrorMessage), nil
}
