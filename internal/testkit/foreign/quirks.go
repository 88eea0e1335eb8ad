package foreign

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// OnRequest changes the requests of one type.
func OnRequest[R kmsg.Request](change func(R)) Quirk {
	return func(req kmsg.Request, next Handler) (kmsg.Response, error) {
		if r, is := req.(R); is {
			change(r)
		}
		return next(req)
	}
}

// OnResponse changes the responses of one type.
func OnResponse[R kmsg.Response](change func(R)) Quirk {
	return func(req kmsg.Request, next Handler) (kmsg.Response, error) {
		resp, err := next(req)
		if r, is := resp.(R); is && err == nil {
			change(r)
		}
		return resp, err
	}
}

// Without leaves requests out of ApiVersions, and closes the connection if they come all the same.
func Without(keys ...kmsg.Key) Quirk {
	unlist := OnResponse(func(resp *kmsg.ApiVersionsResponse) {
		resp.ApiKeys = slices.DeleteFunc(resp.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool { return slices.Contains(keys, kmsg.Key(k.ApiKey)) })
	})
	return func(req kmsg.Request, next Handler) (kmsg.Response, error) {
		if slices.Contains(keys, kmsg.Key(req.Key())) {
			return nil, ErrClose
		}
		return unlist(req, next)
	}
}

// ClosesFrom closes the connection at a request from a version on, whatever is advertised.
func ClosesFrom(key kmsg.Key, version int16) Quirk {
	return func(req kmsg.Request, next Handler) (kmsg.Response, error) {
		if kmsg.Key(req.Key()) == key && req.GetVersion() >= version {
			return nil, ErrClose
		}
		return next(req)
	}
}

// ClosesWhenNamed closes the connection at an ApiVersions request that names the cluster, as one of
// version 5 does to any broker but a seed. A server that reads it as version 4 does that.
var ClosesWhenNamed Quirk = func(req kmsg.Request, next Handler) (kmsg.Response, error) {
	if r, is := req.(*kmsg.ApiVersionsRequest); is && r.ClusterID != nil {
		return nil, ErrClose
	}
	return next(req)
}

// AlwaysCreates ignores "do not auto-create". The broker must have auto-creation on.
var AlwaysCreates = OnRequest(func(req *kmsg.MetadataRequest) { req.AllowAutoTopicCreation = true })

// Replicas refuses to create topics if one of them has more replicas.
func Replicas(most int16) Quirk {
	return refusesTopics(kerr.InvalidReplicationFactor, func(t kmsg.CreateTopicsRequestTopic) bool { return t.ReplicationFactor > most })
}

// OddReplicas refuses to create topics if one of them has an even number, as Redpanda does.
var OddReplicas = refusesTopics(kerr.InvalidReplicationFactor, func(t kmsg.CreateTopicsRequestTopic) bool { return t.ReplicationFactor%2 == 0 })

// WithoutSetting refuses to create topics if one of them has this setting.
func WithoutSetting(name string) Quirk {
	return refusesTopics(kerr.InvalidConfig, func(t kmsg.CreateTopicsRequestTopic) bool {
		return slices.ContainsFunc(t.Configs, func(c kmsg.CreateTopicsRequestTopicConfig) bool { return c.Name == name })
	})
}

func refusesTopics(with *kerr.Error, such func(kmsg.CreateTopicsRequestTopic) bool) Quirk {
	return func(req kmsg.Request, next Handler) (kmsg.Response, error) {
		create, is := req.(*kmsg.CreateTopicsRequest)
		if !is || !slices.ContainsFunc(create.Topics, such) {
			return next(req)
		}
		resp := req.ResponseKind().(*kmsg.CreateTopicsResponse)
		for _, t := range create.Topics {
			refused := kmsg.NewCreateTopicsResponseTopic()
			refused.Topic, refused.ErrorCode = t.Topic, with.Code
			resp.Topics = append(resp.Topics, refused)
		}
		return resp, nil
	}
}

// LayoutOf writes the responses of one version in the layout of another.
func LayoutOf(key kmsg.Key, version, other int16) Quirk {
	return func(req kmsg.Request, next Handler) (kmsg.Response, error) {
		resp, err := next(req)
		if resp == nil || err != nil || kmsg.Key(req.Key()) != key || req.GetVersion() != version {
			return resp, err
		}
		resp.SetVersion(other)
		body := resp.AppendTo(nil)
		resp.SetVersion(version)
		return Raw{resp, body}, nil
	}
}

// StoresRetries gives producer ids, and then ignores them: a retried batch is stored twice.
var StoresRetries = OnRequest(func(req *kmsg.ProduceRequest) {
	for _, t := range req.Topics {
		for i, p := range t.Partitions {
			var b kmsg.RecordBatch
			if req.TransactionID != nil || b.ReadFrom(p.Records) != nil || b.Magic != 2 {
				continue
			}
			b.ProducerID, b.ProducerEpoch, b.FirstSequence = -1, -1, -1
			t.Partitions[i].Records = request.Seal(b)
		}
	}
})

// OneBatchAFetch returns only the first batch of each partition.
var OneBatchAFetch = OnResponse(func(resp *kmsg.FetchResponse) {
	const lengthAt, afterLength = 8, 12
	for _, t := range resp.Topics {
		for i, p := range t.Partitions {
			if b := p.RecordBatches; len(b) >= afterLength {
				t.Partitions[i].RecordBatches = b[:min(len(b), afterLength+int(be.Uint32(b[lengthAt:])))]
			}
		}
	}
})

// withoutTopicIDs gives each topic the zero id, whatever versions are advertised.
var withoutTopicIDs Quirk = func(req kmsg.Request, next Handler) (kmsg.Response, error) {
	resp, err := next(req)
	switch r := resp.(type) {
	case *kmsg.MetadataResponse:
		for i := range r.Topics {
			r.Topics[i].TopicID = [16]byte{}
		}
	case *kmsg.CreateTopicsResponse:
		for i := range r.Topics {
			r.Topics[i].TopicID = [16]byte{}
		}
	}
	return resp, err
}
