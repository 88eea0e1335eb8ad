package protocol

import (
	"encoding/hex"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// MetaRequest is a metadata operation as its one request; timeout is how long the client waits. The request carries the
// operation's id in a tag. The error tells of a kind that is none.
func MetaRequest(op *history.Operation, timeout time.Duration) (kmsg.Request, error) {
	m := op.Meta
	switch m.Kind {
	case history.MetaCreate:
		topic := request.NewTopic(m.Name, m.Partitions, m.Replication, request.SortedConfigs(m.Configs)...)
		req := request.CreateTopics(TimeoutMillis(timeout), topic)
		tagged(&req.UnknownTags, op)
		return request.InVersion(7, req), nil
	case history.MetaDelete:
		req := request.DeleteTopics(TimeoutMillis(timeout), m.Name)
		req.TopicNames = nil // the simulator does not encode requests: its broker would read both fields
		tagged(&req.UnknownTags, op)
		return request.InVersion(6, req), nil
	case history.MetaDescribe:
		req := request.Metadata(m.Name)
		tagged(&req.UnknownTags, op)
		return request.InVersion(12, req), nil
	case history.MetaWrite:
		// The empty value stands for "unset" in a read; writing it takes the setting away.
		change := request.SetConfig(m.Config, m.Value)
		req := request.IncrementalAlterConfigs(kmsg.ConfigResourceTypeTopic, m.Name, change)
		tagged(&req.UnknownTags, op)
		return request.InVersion(1, req), nil
	case history.MetaRead:
		req := request.DescribeTopicConfigs([]string{m.Config}, m.Name)
		tagged(&req.UnknownTags, op)
		return request.InVersion(4, req), nil
	}
	return nil, fmt.Errorf("no metadata operation is called %q", m.Kind)
}

// MetaAnswer takes the answer to MetaRequest: it fills in the operation's results and settles it.
func MetaAnswer(op *history.Operation, resp kmsg.Response) {
	m := op.Meta
	found := false
	switch resp := resp.(type) {
	case *kmsg.CreateTopicsResponse:
		m.Index = echoedIndex(&resp.UnknownTags)
		for i := range resp.Topics {
			if rt := &resp.Topics[i]; !found && rt.Topic == m.Name {
				found, m.Code, m.TopicID = true, rt.ErrorCode, topicID(rt.TopicID)
			}
		}
	case *kmsg.DeleteTopicsResponse:
		m.Index = echoedIndex(&resp.UnknownTags)
		for i := range resp.Topics {
			if rt := &resp.Topics[i]; !found && rt.Topic != nil && *rt.Topic == m.Name {
				found, m.Code, m.TopicID = true, rt.ErrorCode, topicID(rt.TopicID)
			}
		}
	case *kmsg.MetadataResponse:
		found = described(m, resp)
	case *kmsg.IncrementalAlterConfigsResponse:
		m.Index = echoedIndex(&resp.UnknownTags)
		for i := range resp.Resources {
			if rr := &resp.Resources[i]; !found && rr.ResourceName == m.Name {
				found, m.Code = true, rr.ErrorCode
			}
		}
	case *kmsg.DescribeConfigsResponse:
		found = configRead(m, resp)
	}
	if !found {
		Settle(op, history.Unknown, ErrNotAnswered)
		return
	}
	outcome := AdminOutcome(m.Code)
	switch {
	case m.Kind == history.MetaDescribe || m.Kind == history.MetaRead:
		outcome = ReadOutcome(m.Code)
	case m.Kind == history.MetaDelete && m.Code == codeUnknownTopicID:
		// Kafka looks the name up, and then deletes the id. Another deletion came in between.
		outcome = history.OK
	}
	Settle(op, outcome, nil)
	if outcome != history.OK {
		op.Error = CodeName(m.Code)
	}
}

func described(m *history.MetaOp, resp *kmsg.MetadataResponse) bool {
	m.Index = echoedIndex(&resp.UnknownTags)
	topic := request.TopicMetadata(resp, m.Name)
	if topic == nil {
		return false
	}
	m.Code = topic.ErrorCode
	// A topic without a leader for some partition is there all the same.
	if m.Code == CodeLeaderNotAvailable {
		m.Code = CodeNone
	}
	m.Exists = m.Code == CodeNone
	if m.Exists {
		m.TopicID = topicID(topic.TopicID)
	}
	return true
}

func configRead(m *history.MetaOp, resp *kmsg.DescribeConfigsResponse) bool {
	m.Index = echoedIndex(&resp.UnknownTags)
	for i := range resp.Resources {
		rr := &resp.Resources[i]
		if rr.ResourceName != m.Name {
			continue
		}
		m.Code = rr.ErrorCode
		m.Exists = m.Code == CodeNone
		for j := range rr.Configs {
			// A default is no value of this topic: the register is unset.
			rc := &rr.Configs[j]
			if rc.Name == m.Config && rc.Source == kmsg.ConfigSourceDynamicTopicConfig && rc.Value != nil {
				m.Value = *rc.Value
			}
		}
		return true
	}
	return false
}

// topicID is an id in hex, "" for none.
func topicID(id [16]byte) string {
	if id == [16]byte{} {
		return ""
	}
	return hex.EncodeToString(id[:])
}
