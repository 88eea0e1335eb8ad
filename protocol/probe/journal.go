package probe

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/protocol/internal/gotest"
	"soak/protocol/internal/show"
)

// sentRequest is an entry of the journal, which has all requests of a probe in their order.
type sentRequest struct {
	gotest.Step
	trial *trial
	shown exchange
}

var routes = map[kmsg.Key]gotest.Route{
	kmsg.CreateTopics: gotest.Controller, kmsg.DeleteTopics: gotest.Controller,
	kmsg.Produce: gotest.Leader, kmsg.Fetch: gotest.Leader, kmsg.ListOffsets: gotest.Leader,
	kmsg.JoinGroup: gotest.GroupCoordinator, kmsg.SyncGroup: gotest.GroupCoordinator, kmsg.Heartbeat: gotest.GroupCoordinator,
	kmsg.LeaveGroup: gotest.GroupCoordinator, kmsg.DeleteGroups: gotest.GroupCoordinator, kmsg.DescribeGroups: gotest.GroupCoordinator,
	kmsg.OffsetCommit: gotest.GroupCoordinator, kmsg.OffsetFetch: gotest.GroupCoordinator, kmsg.TxnOffsetCommit: gotest.GroupCoordinator,
	kmsg.InitProducerID: gotest.TransactionCoordinator, kmsg.AddPartitionsToTxn: gotest.TransactionCoordinator,
	kmsg.AddOffsetsToTxn: gotest.TransactionCoordinator, kmsg.EndTxn: gotest.TransactionCoordinator,
}

// remember adds a request that is about to be sent. It copies it, as checks use a request again.
func (t *trial) remember(addr string, req kmsg.Request) {
	copied := reflect.New(reflect.TypeOf(req).Elem())
	copied.Elem().Set(reflect.ValueOf(req).Elem())
	s := &sentRequest{Step: gotest.Step{Request: copied.Interface().(kmsg.Request)}, trial: t}
	s.To, s.shown = routes[s.key()], exchange{request: show.Request(req), response: "none"}
	if s.asksPlainID() || t.check.name == missingPartition { // which has no leader
		s.To = gotest.AnyBroker
	}
	broker := slices.IndexFunc(t.brokerIDs(), func(id int32) bool { return t.address(id) == addr })
	if s.To == gotest.AnyBroker && addr != t.seed && broker >= 0 {
		s.To, s.Broker = gotest.GivenBroker, broker
	}
	t.sent = s
	if t.Tests {
		t.journal.add(s)
	}
}

func (s *sentRequest) key() kmsg.Key { return kmsg.Key(s.Request.Key()) }

// asksPlainID reports whether it asks for the producer id of no transaction.
func (s *sentRequest) asksPlainID() bool {
	req, is := s.Request.(*kmsg.InitProducerIDRequest)
	return is && req.TransactionalID == nil
}

// names lists the topics, groups and transactional ids of the request.
func (s *sentRequest) names() (names []string) {
	for _, v := range gotest.Leaves(s.Request) {
		if v.Kind() == reflect.String && strings.HasPrefix(v.String(), s.trial.Prefix) {
			names = append(names, v.String())
		}
	}
	return names
}

// recordsOf names a topic's records as a state of their own, since a group needs only the topic.
func recordsOf(topic string) string { return "records of " + topic }

// dependsOn lists the states that decide the response.
func (s *sentRequest) dependsOn() []string {
	states := s.names()
	if s.To == gotest.Leader {
		for _, name := range s.names() {
			states = append(states, recordsOf(name))
		}
	}
	return states
}

// changes lists the states that the request has changed.
func (s *sentRequest) changes() []string {
	if req, is := s.Request.(*kmsg.MetadataRequest); is {
		if req.AllowAutoTopicCreation || s.trial.check == stillMissing {
			return s.names()
		}
		return nil
	}
	if s.refused() {
		return nil
	}
	switch req := s.Request.(type) {
	case *kmsg.CreateTopicsRequest, *kmsg.DeleteTopicsRequest, *kmsg.InitProducerIDRequest, *kmsg.EndTxnRequest, *kmsg.DeleteGroupsRequest:
		return s.names()
	case *kmsg.ProduceRequest:
		return []string{recordsOf(req.Topics[0].Topic)}
	case *kmsg.AddPartitionsToTxnRequest:
		return []string{req.TransactionalID}
	case *kmsg.AddOffsetsToTxnRequest:
		return []string{req.TransactionalID}
	case *kmsg.TxnOffsetCommitRequest:
		return []string{req.Group}
	case *kmsg.JoinGroupRequest, *kmsg.SyncGroupRequest, *kmsg.LeaveGroupRequest, *kmsg.OffsetCommitRequest:
		return s.names()[:1] // the group
	}
	return nil
}

// refused is also true without a response, unless none was due.
func (s *sentRequest) refused() bool {
	if s.Response == nil {
		produce, is := s.Request.(*kmsg.ProduceRequest)
		return !is || produce.Acks != 0
	}
	code := request.Code(s.Response)
	return code != 0 && code != kerr.MemberIDRequired.Code
}

// preparing lists the earlier requests that the last one depends on. Of another check it takes
// the first version that has worked, and a trial that must be there.
func preparing(journal []*sentRequest, last *sentRequest, required *trial) (steps []*sentRequest) {
	journal = journal[:slices.Index(journal, last)]
	states := last.dependsOn()
	for _, s := range journal {
		if s.trial == last.trial {
			states = append(states, s.dependsOn()...)
		}
	}
	for known := 0; known < len(states); {
		known = len(states)
		steps = slices.DeleteFunc(slices.Clone(journal), func(s *sentRequest) bool {
			return !slices.ContainsFunc(s.changes(), func(state string) bool { return slices.Contains(states, state) })
		})
		steps = oneTrialEach(steps, last.trial, required)
		for _, s := range steps {
			for _, state := range s.dependsOn() {
				if !slices.Contains(states, state) {
					states = append(states, state)
				}
			}
		}
	}
	trials := []*trial{last.trial, required}
	for _, s := range steps {
		trials = append(trials, s.trial)
	}
	return slices.DeleteFunc(slices.Clone(journal), func(s *sentRequest) bool {
		givesID := s.asksPlainID() && !s.refused() && slices.Contains(trials, s.trial)
		return !givesID && !slices.Contains(steps, s)
	})
}

func oneTrialEach(steps []*sentRequest, required ...*trial) []*sentRequest {
	// A check may make several objects, each in a trial of its own.
	type task struct {
		check check
		state string
	}
	chosen := map[task]*trial{}
	for _, s := range steps {
		k := task{s.trial.check, s.changes()[0]}
		if chosen[k] == nil || chosen[k].failed && !s.trial.failed {
			chosen[k] = s.trial
		}
	}
	required = slices.AppendSeq(required, maps.Values(chosen))
	return slices.DeleteFunc(steps, func(s *sentRequest) bool { return !slices.Contains(required, s.trial) })
}
