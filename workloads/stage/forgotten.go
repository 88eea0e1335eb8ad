package stage

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/internal/actor"
)

const (
	// forgottenName is that of the forgotten client's group, member and transactional id.
	forgottenName  = actor.Prefix + history.ForgottenClient
	forgottenPause = time.Second // before each request

	// Its producer ids are drawn below this, so that some are those of living producers.
	forgottenProducerIDs = 4
)

// forgottenClient returns after its group and its transactional id have expired. That takes days,
// so no other client of a run meets a coordinator that does not know it.
type forgottenClient struct {
	env          *actor.Env
	coordinators []history.Coordinator // the only ones that it asks
}

// Run sends a random request of a member or of a producer every second, until the load is over.
func (f *forgottenClient) Run() {
	c := f.env.Client(history.ForgottenClient)
	defer c.Cut()
	rand := f.env.Rand(forgottenName)
	topic := f.env.Topics[0].Name
	f.env.Until(f.env.LoadOver, func() {
		for {
			f.env.Sleep(forgottenPause)
			key, requests := actor.Group(forgottenName), forgottenMemberRequests(topic)
			if gen.Pick(rand, f.coordinators...) == history.TransactionCoordinator {
				producer := history.ProducerEpoch{ID: int64(rand.Intn(forgottenProducerIDs))}
				key, requests = actor.Transactional(forgottenName), forgottenProducerRequests(topic, producer)
			}
			_, _ = c.ToCoordinator(key, gen.Pick(rand, requests...), 0) // a success is recorded
		}
	})
}

// Finish implements actor.Actor.
func (*forgottenClient) Finish() {}

// forgottenMemberRequests are the requests of a member that takes itself to be in generation 1.
func forgottenMemberRequests(topic string) []kmsg.Request {
	const timeout = 10 * time.Second
	member := history.Membership{Group: forgottenName, Member: forgottenName, Generation: 1}

	sync := request.SyncGroup(member, nil)
	sync.ProtocolType = nil

	commit := request.OffsetCommit(member, nil)
	commit.RetentionTimeMillis = 0
	request.AddToOffsetCommit(commit, history.TopicPartition{Topic: topic}, 0)

	noSubscription := kmsg.JoinGroupRequestProtocol{Name: "roundrobin"}
	join := request.JoinGroup(member, timeout, timeout, noSubscription)

	return []kmsg.Request{request.Heartbeat(member), sync, commit, join}
}

// forgottenProducerRequests are the requests of a producer that takes its epoch to be current.
func forgottenProducerRequests(topic string, producer history.ProducerEpoch) []kmsg.Request {
	return []kmsg.Request{
		request.AddPartitionsToTxn(forgottenName, producer, topic, 0),
		request.AddOffsetsToTxn(forgottenName, producer, forgottenName),
		request.EndTxn(forgottenName, producer, true),
		request.EndTxn(forgottenName, producer, false),
	}
}
