package core

// e2e/stalls lays this file over the broker. SOAK_STALL is "WORK MANNER NODE AFTER": for 25 s, from
// AFTER the first write that it got, a node (0: each) serves no request of that work. It refuses
// them, or is silent.

import (
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/internal/group"
)

const stallLength = 25 * time.Second

var (
	stallWork, stallManner string
	stallNode              int32
	stallAfter             time.Duration
	firstWrites            sync.Map // by *Node: a simulation has all nodes in one process
)

func init() {
	if text := os.Getenv("SOAK_STALL"); text != "" {
		var after string
		_, err := fmt.Sscan(text, &stallWork, &stallManner, &stallNode, &after)
		if err == nil {
			stallAfter, err = time.ParseDuration(after)
		}
		if err != nil {
			panic(fmt.Sprintf("SOAK_STALL=%q: %v", text, err))
		}
	}
}

// stalls reports whether the stall has taken a request.
func (n *Node) stalls(rq *request) bool {
	if _, write := rq.Req.(*kmsg.ProduceRequest); write {
		firstWrites.LoadOrStore(n, n.now)
	}
	first, began := firstWrites.Load(n)
	if !began || stallNode != 0 && stallNode != n.cfg.ID {
		return false
	}
	if since := time.Duration(n.now-first.(int64)) - stallAfter; since < 0 || since > stallLength {
		return false
	}
	work, refusal, wait := n.refusal(rq.Req)
	if work == "" || work != stallWork {
		return false
	}
	if stallManner != "silent" {
		n.after(wait, func() { n.reply(rq, refusal) })
	}
	return true
}

// refusal names a request's work, and has a response that makes the client try again.
func (n *Node) refusal(req kmsg.Request) (work string, resp kmsg.Response, wait time.Duration) {
	switch req := req.(type) {
	case *kmsg.ProduceRequest:
		resp := req.ResponseKind().(*kmsg.ProduceResponse)
		for _, t := range req.Topics {
			a := kmsg.ProduceResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
			for _, p := range t.Partitions {
				b := kmsg.NewProduceResponseTopicPartition()
				b.Partition, b.BaseOffset, b.ErrorCode = p.Partition, -1, errRequestTimedOut
				a.Partitions = append(a.Partitions, b)
			}
			resp.Topics = append(resp.Topics, a)
		}
		return "writes", resp, time.Duration(req.TimeoutMillis) * time.Millisecond
	case *kmsg.FetchRequest:
		return "reads", n.emptyFetch(req), time.Duration(req.MaxWaitMillis) * time.Millisecond
	case *kmsg.OffsetCommitRequest:
		return "commits", group.Refuse(req, errCoordinatorLoading), 0
	case *kmsg.JoinGroupRequest:
		return "rebalances", group.Refuse(req, errCoordinatorLoading), 0
	case *kmsg.EndTxnRequest:
		resp := req.ResponseKind().(*kmsg.EndTxnResponse)
		resp.ErrorCode = kerr.ConcurrentTransactions.Code
		return "transactions", resp, 0
	case *kmsg.CreateTopicsRequest, *kmsg.DeleteTopicsRequest, *kmsg.IncrementalAlterConfigsRequest:
		return "topics", answerAll(req, errRequestTimedOut), 2 * time.Second
	}
	return "", nil, 0
}

// emptyFetch has the true offsets of each partition, but no record.
func (n *Node) emptyFetch(req *kmsg.FetchRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.FetchResponse)
	for _, t := range req.Topics {
		a := kmsg.FetchResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		topic, unknown := n.topicOf(t.Topic, t.TopicID, req.Version >= 13)
		for _, p := range t.Partitions {
			b := kmsg.NewFetchResponseTopicPartition()
			r, code := n.replicaOf(topic, p.Partition, unknown)
			if b.Partition, b.ErrorCode = p.Partition, code; r != nil {
				b.HighWatermark, b.LastStableOffset, b.LogStartOffset = r.hw, r.lastStable(), r.start
			}
			a.Partitions = append(a.Partitions, b)
		}
		resp.Topics = append(resp.Topics, a)
	}
	return resp
}
