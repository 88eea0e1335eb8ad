package clientprotocol

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// lastByName are the last versions that name a topic. Later ones have only its id.
var lastByName = map[kmsg.Key]int16{kmsg.Produce: 12, kmsg.Fetch: 12, kmsg.OffsetCommit: 9, kmsg.OffsetFetch: 9, kmsg.TxnOffsetCommit: 5}

// MaxVersion is the newest version that can carry a request. A server may list versions with topic
// ids, and still give no ids. The Java client then names its topics, too.
func MaxVersion(req kmsg.Request) int16 {
	if lacksTopicID(req) {
		return lastByName[kmsg.Key(req.Key())]
	}
	return req.MaxVersion()
}

// Limited keeps a request to its MaxVersion. It is for a kgo.Broker: a kgo.Client routes a request
// by its type, and needs OffsetsByName instead.
func Limited(req kmsg.Request) kmsg.Request { return cappedRequest{req} }

type cappedRequest struct{ kmsg.Request }

func (l cappedRequest) MaxVersion() int16 { return MaxVersion(l.Request) }

// OffsetsByName limits a new client as another one is limited, and has it name topics in
// OffsetFetch. In a request that it is given, franz-go would send the zero id.
func OffsetsByName(other *kgo.Client) kgo.Opt {
	return limitLike(other, kmsg.OffsetFetch, lastByName[kmsg.OffsetFetch])
}

func lacksTopicID(req kmsg.Request) bool {
	var none [16]byte
	switch r := req.(type) {
	case *kmsg.ProduceRequest:
		return slices.ContainsFunc(r.Topics, func(t kmsg.ProduceRequestTopic) bool { return t.TopicID == none })
	case *kmsg.FetchRequest:
		return slices.ContainsFunc(r.Topics, func(t kmsg.FetchRequestTopic) bool { return t.TopicID == none })
	case *kmsg.OffsetCommitRequest:
		return slices.ContainsFunc(r.Topics, func(t kmsg.OffsetCommitRequestTopic) bool { return t.TopicID == none })
	case *kmsg.TxnOffsetCommitRequest:
		return slices.ContainsFunc(r.Topics, func(t kmsg.TxnOffsetCommitRequestTopic) bool { return t.TopicID == none })
	case *kmsg.OffsetFetchRequest:
		return slices.ContainsFunc(r.Groups, func(g kmsg.OffsetFetchRequestGroup) bool {
			allTopics := g.Topics == nil // the response would have only their ids
			return allTopics || slices.ContainsFunc(g.Topics, func(t kmsg.OffsetFetchRequestGroupTopic) bool { return t.TopicID == none })
		})
	}
	return false
}
