package search

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/request"
)

// probeClient makes one try of a probe.
type probeClient struct {
	ctx      context.Context
	stage    *stage
	topic    string
	newest   string // as in service
	patience time.Duration
	sending  func(kmsg.Key) // is called before each request; may be nil
}

// plainVersions are the last with topics' names, and with the older protocol of transactions.
var plainVersions = map[kmsg.Key]int16{
	kmsg.Produce: 11, kmsg.Fetch: 12, kmsg.OffsetCommit: 8, kmsg.OffsetFetch: 8, kmsg.AddPartitionsToTxn: 3, kmsg.EndTxn: 3,
}

// ask fails unless the response has no error, or a welcome one.
func (c *probeClient) ask(broker int32, req kmsg.Request, welcome ...*kerr.Error) (kmsg.Response, *probeFailure) {
	key := kmsg.Key(req.Key())
	if c.sending != nil {
		c.sending(key)
	}
	resp := c.stage.askUpTo(c.ctx, broker, req, cmp.Or(plainVersions[key], req.MaxVersion()), c.patience)
	failure := &probeFailure{brokerRequest: brokerRequest{broker, key}, sent: req, got: string(silent)}
	if resp == nil {
		return nil, failure
	}
	refusal := code(request.Code(resp))
	if refusal == 0 || codeSet(welcome).has(refusal) {
		c.stage.cluster.journal.noteServed(failure.brokerRequest)
		return resp, nil
	}
	failure.got, failure.isFinal = clientharm.CodeName(int16(refusal)), !waited.has(refusal) && !lagging.has(refusal)
	return nil, failure
}

// describe asks each broker, as one may stop alone.
func (c *probeClient) describe() *probeFailure {
	for _, broker := range c.stage.cluster.Brokers() {
		if _, failure := c.ask(broker, request.Metadata()); failure != nil {
			return failure
		}
	}
	return nil
}

// createTopic asks for a partition on each broker.
func (c *probeClient) createTopic() *probeFailure {
	st, brokers := c.stage, c.stage.cluster.Brokers()
	resp, failure := c.ask(brokers[0], request.Metadata())
	if failure != nil {
		return failure
	}
	controller := resp.(*kmsg.MetadataResponse).ControllerID
	if !slices.Contains(brokers, controller) {
		controller = brokers[0]
	}
	topic := request.NewTopic(c.newest, int32(len(brokers)), int16(st.replicas))
	for _, pinned := range st.traits.pinned() {
		topic.Configs = append(topic.Configs, request.Config(pinned.name, pinned.value))
	}
	_, failure = c.ask(controller, request.CreateTopics(int32(c.patience.Milliseconds()), topic), kerr.TopicAlreadyExists)
	return failure
}

// eachLeader calls send for each partition of the topic, until one fails.
func (c *probeClient) eachLeader(send func(leader int32, p history.TopicPartition) *probeFailure) *probeFailure {
	brokers := c.stage.cluster.Brokers()
	req := request.Metadata(c.topic)
	resp, failure := c.ask(brokers[0], req)
	if failure != nil {
		return failure
	}
	topic := request.TopicMetadata(resp.(*kmsg.MetadataResponse), c.topic)
	if topic == nil || len(topic.Partitions) == 0 {
		at := brokerRequest{brokers[0], kmsg.Metadata}
		return &probeFailure{brokerRequest: at, sent: req, got: "no partitions"}
	}
	for _, p := range topic.Partitions {
		if failure := send(p.Leader, history.TopicPartition{Topic: c.topic, Partition: p.Partition}); failure != nil {
			return failure
		}
	}
	return nil
}

func (c *probeClient) write() *probeFailure {
	return c.eachLeader(func(leader int32, p history.TopicPartition) *probeFailure {
		records := request.Batch{
			By: history.ProducerEpoch{ID: -1, Epoch: -1}, Sequence: -1, Millis: time.Now().UnixMilli(),
			Records: []kmsg.Record{{Key: []byte("k"), Value: []byte("v")}},
		}
		req := request.Produce(p, records.Encode())
		req.TimeoutMillis = int32(c.patience.Milliseconds())
		_, failure := c.ask(leader, req)
		return failure
	})
}

// read relies on the probe of writes for the records of a new topic.
func (c *probeClient) read() *probeFailure {
	const bytes = 1024
	return c.eachLeader(func(leader int32, p history.TopicPartition) *probeFailure {
		req := request.Fetch(bytes)
		req.MinBytes, req.MaxWaitMillis = 1, 500
		request.AddToFetch(req, p, 0, bytes)
		resp, failure := c.ask(leader, req)
		if fetched, _ := request.ReadFetch(resp).Sole(); failure == nil && len(fetched.RecordBatches) == 0 {
			at := brokerRequest{leader, kmsg.Fetch}
			return &probeFailure{brokerRequest: at, sent: req, got: "no records"}
		}
		return failure
	})
}

// askCoordinator sends requests in turn. Each is made from the response before it.
func (c *probeClient) askCoordinator(sort int8, name string, requests ...func(before kmsg.Response) kmsg.Request) *probeFailure {
	resp, failure := c.ask(c.stage.cluster.Brokers()[0], request.FindCoordinator(sort, name))
	coordinator := c.stage.traits.coordinatorIn(resp)
	for i := 0; i < len(requests) && failure == nil; i++ {
		resp, failure = c.ask(coordinator, requests[i](resp), kerr.MemberIDRequired)
	}
	return failure
}

func (c *probeClient) commit() *probeFailure {
	group, p := c.newest, history.TopicPartition{Topic: c.topic}
	return c.askCoordinator(request.OfGroup, group,
		func(kmsg.Response) kmsg.Request {
			return request.OffsetCommit(request.NonMember(group), nil, history.PartitionOffset{TopicPartition: p})
		},
		func(kmsg.Response) kmsg.Request { return request.OffsetFetch(group, false, p) },
	)
}

// join takes a new group each time, as it would otherwise wait for the member of the last check.
func (c *probeClient) join() *probeFailure {
	const session = 10 * time.Second
	group := c.uniqueName()
	return c.askCoordinator(request.OfGroup, group, func(kmsg.Response) kmsg.Request {
		return request.JoinGroup(history.Membership{Group: group}, session, session, request.Subscribe("range", c.topic))
	})
}

// transact takes a new id each time, as the last check's transaction may still be ending.
func (c *probeClient) transact() *probeFailure {
	id := c.uniqueName()
	var by history.ProducerEpoch
	return c.askCoordinator(request.OfTransaction, id,
		func(kmsg.Response) kmsg.Request { return request.InitProducerID(id, time.Minute) },
		func(granted kmsg.Response) kmsg.Request {
			by = request.ReadInitProducerID(granted)
			return request.AddPartitionsToTxn(id, by, c.topic, 0)
		},
		func(kmsg.Response) kmsg.Request { return request.EndTxn(id, by, true) },
	)
}

func (c *probeClient) uniqueName() string {
	return fmt.Sprint(c.newest, "-", time.Now().UnixNano())
}
