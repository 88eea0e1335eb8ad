// Package forgotten plays a client that returns after its group and its transactional id have
// expired. That takes days, so no other client of a run meets a coordinator that does not know it.
package forgotten

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/internal/actor"
)

const (
	name  = actor.Prefix + history.ForgottenClient // of its group, its member and its transactional id
	pause = time.Second                            // before each request

	generation = 1
	// Producer ids are drawn below this, so that some are those of living producers.
	producerIDs = 4
)

type client struct {
	env          *actor.Env
	coordinators []history.Coordinator
}

// New makes the client. It asks only the given coordinators.
func New(env *actor.Env, coordinators []history.Coordinator) actor.Actor {
	return &client{env, coordinators}
}

// Run implements actor.Actor.
func (a *client) Run() {
	c, rand := a.env.Client(history.ForgottenClient), a.env.Rand(name)
	defer c.Cut()
	topic := a.env.Topics[0].Name
	a.env.Until(a.env.LoadOver, func() {
		for {
			a.env.Sleep(pause)
			key, requests := actor.Group(name), ofMember(topic)
			if a.coordinators[rand.Intn(len(a.coordinators))] == history.TransactionCoordinator {
				key, requests = actor.Transactional(name), ofProducer(topic, int64(rand.Intn(producerIDs)))
			}
			_, _ = c.ToCoordinator(key, requests[rand.Intn(len(requests))], 0) // a success is recorded
		}
	})
}

// Finish implements actor.Actor.
func (*client) Finish() {}

func ofMember(topic string) []kmsg.Request {
	offset := kmsg.OffsetCommitRequestTopic{Topic: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{LeaderEpoch: -1}}}
	return []kmsg.Request{
		&kmsg.HeartbeatRequest{Group: name, MemberID: name, Generation: generation},
		&kmsg.SyncGroupRequest{Group: name, MemberID: name, Generation: generation},
		&kmsg.OffsetCommitRequest{Group: name, MemberID: name, Generation: generation, Topics: []kmsg.OffsetCommitRequestTopic{offset}},
		&kmsg.JoinGroupRequest{
			Group: name, MemberID: name, ProtocolType: "consumer", SessionTimeoutMillis: 10_000, RebalanceTimeoutMillis: 10_000,
			Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "roundrobin"}},
		},
	}
}

func ofProducer(topic string, id int64) []kmsg.Request {
	return []kmsg.Request{
		&kmsg.AddPartitionsToTxnRequest{TransactionalID: name, ProducerID: id, Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0}}}},
		&kmsg.AddOffsetsToTxnRequest{TransactionalID: name, ProducerID: id, Group: name},
		&kmsg.EndTxnRequest{TransactionalID: name, ProducerID: id, Commit: true},
		&kmsg.EndTxnRequest{TransactionalID: name, ProducerID: id},
	}
}
