package traffic

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/tap"
)

// Refusable are the requests to which a fault can respond with an error code.
var Refusable = []history.Request{
	history.RequestProduce, history.RequestOffsetCommit, history.RequestHeartbeat,
	history.RequestAddOffsets, history.RequestTxnOffsetCommit, history.RequestEndTxn,
}

// codeOf returns the first error code of a response to a request that is recorded.
func (r *Request) codeOf(rest []byte) (code int16) {
	resp := r.body.ResponseKind()
	if !tap.Decode(resp, rest) {
		return kerr.UnknownServerError.Code
	}
	if r.key == kmsg.Produce || r.key == kmsg.OffsetCommit || r.key == kmsg.TxnOffsetCommit || r.key == kmsg.EndTxn {
		code = request.Code(resp)
	}
	if len(r.Shared) > 0 {
		code = acknowledgementCode(resp)
	}
	return code
}

// refusal is a response with the action's code for every partition, from behind the correlation id.
func (w *Watch) refusal(r *Request, act Action) []byte {
	resp, code := r.body.ResponseKind(), act.Refuse
	switch resp := resp.(type) {
	case *kmsg.ProduceResponse:
		for _, t := range r.body.(*kmsg.ProduceRequest).Topics {
			topic := kmsg.ProduceResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
			for _, p := range t.Partitions {
				x := kmsg.NewProduceResponseTopicPartition()
				x.Partition, x.ErrorCode, x.BaseOffset = p.Partition, code, -1
				if act.RefuseOnly != "" && w.topic(t.Topic, t.TopicID) != act.RefuseOnly {
					x.ErrorCode = kerr.NotEnoughReplicas.Code
				}
				topic.Partitions = append(topic.Partitions, x)
			}
			resp.Topics = append(resp.Topics, topic)
		}
	case *kmsg.OffsetCommitResponse:
		for _, t := range r.body.(*kmsg.OffsetCommitRequest).Topics {
			topic := kmsg.OffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: code})
			}
			resp.Topics = append(resp.Topics, topic)
		}
	case *kmsg.TxnOffsetCommitResponse:
		for _, t := range r.body.(*kmsg.TxnOffsetCommitRequest).Topics {
			topic := kmsg.TxnOffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.TxnOffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: code})
			}
			resp.Topics = append(resp.Topics, topic)
		}
	case *kmsg.HeartbeatResponse:
		resp.ErrorCode = code
	case *kmsg.AddOffsetsToTxnResponse:
		resp.ErrorCode = code
	case *kmsg.EndTxnResponse:
		resp.ErrorCode = code
	}
	var noTags []byte
	if resp.IsFlexible() {
		noTags = []byte{0}
	}
	return resp.AppendTo(noTags)
}
