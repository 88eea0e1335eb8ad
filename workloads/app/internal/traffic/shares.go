package traffic

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/tap"
)

// This file reads what the members of share groups acknowledge, and what they get again.

// ackTypes leaves out gaps and renewals, which say nothing about a record's fate.
var ackTypes = map[int8]history.AppAck{1: history.AppAccept, 2: history.AppRelease, 3: history.AppReject}

// acknowledgements lists those of a ShareFetch or a ShareAcknowledge.
func (w *Watch) acknowledgements(body kmsg.Request) (all []history.AppShared) {
	note := func(topic [16]byte, partition int32, first, last int64, types []int8) {
		at := history.TopicPartition{Topic: w.topic("", topic), Partition: partition}
		if w.isInput(at.Topic) {
			all = append(all, ackRanges(at, first, last, types)...)
		}
	}
	switch b := body.(type) {
	case *kmsg.ShareFetchRequest:
		for _, t := range b.Topics {
			for _, p := range t.Partitions {
				for _, x := range p.AcknowledgementBatches {
					note(t.TopicID, p.Partition, x.FirstOffset, x.LastOffset, x.AcknowledgeTypes)
				}
			}
		}
	case *kmsg.ShareAcknowledgeRequest:
		for _, t := range b.Topics {
			for _, p := range t.Partitions {
				for _, x := range p.AcknowledgementBatches {
					note(t.TopicID, p.Partition, x.FirstOffset, x.LastOffset, x.AcknowledgeTypes)
				}
			}
		}
	}
	return all
}

// ackRanges takes a batch, which has one type for all its offsets, or one for each.
func ackRanges(at history.TopicPartition, first, last int64, types []int8) (all []history.AppShared) {
	for i, code := range types {
		ack, known := ackTypes[code]
		offset := first + int64(i)
		switch {
		case !known:
		case len(types) == 1:
			all = append(all, history.AppShared{TopicPartition: at, First: first, Last: last, Ack: ack})
		case i > 0 && types[i-1] == code:
			all[len(all)-1].Last = offset
		default:
			all = append(all, history.AppShared{TopicPartition: at, First: offset, Last: offset, Ack: ack})
		}
	}
	return all
}

// acknowledgementCode is the first error that says that an acknowledgement has failed.
func acknowledgementCode(resp kmsg.Response) int16 {
	fetched, is := resp.(*kmsg.ShareFetchResponse)
	if !is {
		return request.Code(resp)
	}
	for _, t := range fetched.Topics {
		for _, p := range t.Partitions {
			if p.AcknowledgeErrorCode != 0 {
				return p.AcknowledgeErrorCode
			}
		}
	}
	return fetched.ErrorCode
}

func (r *Request) acquires() bool { return r.key == kmsg.ShareFetch && r.body != nil }

// redeliveries lists the records in the response to a ShareFetch that the group has had before.
func (w *Watch) redeliveries(r *Request, rest []byte) (all []history.AppShared) {
	resp := &kmsg.ShareFetchResponse{Version: r.body.GetVersion()}
	if !tap.Decode(resp, rest) {
		return nil
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			at := history.TopicPartition{Topic: w.topic("", t.TopicID), Partition: p.Partition}
			for _, x := range p.AcquiredRecords {
				if x.DeliveryCount > 1 && w.isInput(at.Topic) {
					all = append(all, history.AppShared{TopicPartition: at, First: x.FirstOffset, Last: x.LastOffset, Delivery: x.DeliveryCount})
				}
			}
		}
	}
	return all
}
