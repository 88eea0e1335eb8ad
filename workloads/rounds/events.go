package rounds

import (
	"cmp"
	"errors"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
	"soak/workloads/workload"
)

// eventKind is a sort of ordinary event.
type eventKind struct {
	name  string           // in scenarios
	needs workload.Feature // "": nothing

	plural    string
	ofCluster bool       // it is not aimed at one node
	requests  []kmsg.Key // that the server must know
	count     int        // in a round
	linger    time.Duration
	round     func(c *roundsClient, count int) error
}

// How many a round has. Three cold JVMs on two cores must bear them beside the other workloads.
const (
	connectionsPerRound = 16
	topicsPerRound      = 5
)

const (
	// afterRequest is above Kafka's time-out of a request. It may notice only then that a client left.
	afterRequest = 35 * time.Second
	// afterDeletion is above the default of log.segment.delete.delay.ms.
	afterDeletion = 61 * time.Second
)

// allEvents happen in this order: those of each node, and meanwhile those of the cluster.
var allEvents = []eventKind{
	{name: "abandon", plural: "connections that close while a fetch waits", count: connectionsPerRound, linger: afterRequest, round: (*roundsClient).abandonFetches},
	{name: "close", plural: "connections that close cleanly", count: connectionsPerRound, linger: afterRequest, round: each(connection(false))},
	{name: "reset", plural: "connections that are reset", count: connectionsPerRound, linger: afterRequest, round: each(connection(true))},
	{name: "session", plural: "fetch sessions that are opened and closed", count: 5, linger: afterRequest, round: each((*roundsClient).fetchSession)},
	{
		name: "topic", plural: "topics that are created, written and deleted", count: topicsPerRound, linger: afterDeletion, round: (*roundsClient).topics,
		ofCluster: true, needs: workload.TopicDeletion, requests: []kmsg.Key{kmsg.CreateTopics, kmsg.DeleteTopics},
	},
	{
		name: "group", plural: "groups that are joined, left and deleted", count: 5, linger: afterRequest, round: each((*roundsClient).group),
		ofCluster: true, needs: workload.Groups, requests: []kmsg.Key{kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.LeaveGroup, kmsg.DeleteGroups},
	},
	{
		name: "producer", plural: "producers that write once", count: 5, linger: afterRequest, round: (*roundsClient).producers,
		ofCluster: true, needs: workload.Idempotence, requests: []kmsg.Key{kmsg.CreateTopics, kmsg.InitProducerID},
	},
}

var errNoLeader = errors.New("the topic has no leader")

// connection has one response before it ends, so the node has surely accepted it.
func connection(reset bool) func(*roundsClient) error {
	return func(c *roundsClient) error {
		c.EndByReset(reset)
		defer c.HangUp()
		_, err := c.call(c.node, request.APIVersions(c.Version(kmsg.ApiVersions, 0, 3)))
		return err
	}
}

// fetch reads nothing, at the end of a partition that the node leads.
func (c *roundsClient) fetch(oldest int16) (*kmsg.FetchRequest, error) {
	req := request.Fetch(math.MaxInt32)
	req.Version = c.Version(kmsg.Fetch, oldest, 12)
	if req.Version < 0 || len(c.Topics) == 0 {
		return nil, errUnavailable
	}
	// At the start of the load, the topic may not be ready on this node.
	err := c.Retry(func() error { return c.addOwnPartition(req, c.Topics[0].Name) })
	if err == nil && req.Topics == nil {
		err = errUnavailable
	}
	return req, err
}

// addOwnPartition adds the end of a partition that the client's node leads to a fetch. It adds
// nothing if other nodes lead all partitions of the topic.
func (c *roundsClient) addOwnPartition(req *kmsg.FetchRequest, topic string) error {
	known := lane.Describe(c, c.node, c.Patience, topic)
	if len(known) == 0 {
		return errNoLeader
	}
	var leaderless error
	for _, p := range known[0].Partitions {
		if p.Leader == c.node {
			own := history.TopicPartition{Topic: topic, Partition: p.Partition}
			end, err := c.ListOffset(c.node, own, request.Latest)
			if err == nil {
				request.AddToFetch(req, own, end, 1<<20)
			}
			return err
		}
		if p.Leader < 0 {
			leaderless = errNoLeader
		}
	}
	return leaderless
}

// abandonFetches does not count a fetch that is answered at once, as the load may fill it.
func (c *roundsClient) abandonFetches(count int) error {
	const serverWaits, clientWaits = 500, 20 * time.Millisecond
	quick, err := c.fetch(4)
	if err != nil {
		return err
	}
	waiting := *quick
	waiting.MinBytes, waiting.MaxWaitMillis = 1<<20, serverWaits
	for tries := 2 * count; count > 0; tries-- {
		if tries == 0 {
			return errUnavailable
		}
		if _, err := c.call(c.node, quick); err != nil { // it opens the connection
			return err
		}
		sent := waiting // the library may still hold the last one
		if _, err := c.Ask(c.node, &sent, clientWaits); err != nil && lane.Lost(err) == history.Unknown {
			count--
		}
	}
	return nil
}

func (c *roundsClient) fetchSession() error {
	const withSessions, opens, closes = 7, 0, -1
	req, err := c.fetch(withSessions)
	if err != nil {
		return err
	}
	req.SessionEpoch = opens
	resp, err := c.call(c.node, req)
	if err != nil {
		return err
	}
	if req.SessionID, req.SessionEpoch = resp.(*kmsg.FetchResponse).SessionID, closes; req.SessionID == 0 {
		return errUnavailable
	}
	_, err = c.call(c.node, req)
	return err
}

// topics shares the requests to the controller, which a cold server serves slowly.
func (c *roundsClient) topics(count int) error {
	timeout := protocol.TimeoutMillis(c.Patience)
	create := request.CreateTopics(timeout)
	var names []string
	for range count {
		name := c.newName()
		names = append(names, name)
		create.Topics = append(create.Topics, request.NewTopic(name, 1, c.Replicas()))
	}
	remove := request.DeleteTopics(timeout, names...)
	create.Version = c.Version(kmsg.CreateTopics, 0, 7)
	remove.Version = c.Version(kmsg.DeleteTopics, 0, 5)
	if _, err := c.call(c.AnyNode(), create); err != nil {
		return err
	}
	var failed error
	for _, name := range names {
		if failed == nil {
			failed = c.write(name, client.Plain)
		}
	}
	_, err := c.call(c.AnyNode(), remove)
	return cmp.Or(failed, err)
}

// write does not wait for followers, which take up to a second to find a new topic.
func (c *roundsClient) write(topic string, by protocol.Sequence) error {
	return c.Retry(func() error {
		l := router.NewLeader(topic, 0)
		if !c.FindLeader(l) {
			return errNoLeader
		}
		req := request.Produce(l.TopicPartition, client.Batch(by, c.Now()/1e6, "round"))
		req.Version, req.TimeoutMillis = c.Version(kmsg.Produce, 3, 11), protocol.TimeoutMillis(c.Patience)
		if by == client.Plain {
			req.Acks = 1
		}
		_, err := c.call(l.Node, req)
		return err
	})
}

func (c *roundsClient) producers(count int) error {
	topic := c.Prefix + "rounds.producers"
	if !c.EnsureTopic(topic, 1) {
		return errUnavailable
	}
	return each(func(c *roundsClient) error {
		req := request.InitIdempotent()
		req.Version = c.Version(kmsg.InitProducerID, 0, 4)
		var resp kmsg.Response
		err := c.Retry(func() (err error) { // a broker may first have to get a block of ids
			resp, err = c.call(c.AnyNode(), req)
			return err
		})
		if err != nil {
			return err
		}
		given := resp.(*kmsg.InitProducerIDResponse)
		return c.write(topic, protocol.Sequence{Producer: given.ProducerID, Epoch: given.ProducerEpoch})
	})(c, count)
}

func (c *roundsClient) group() error {
	const session, rebalance = 10 * time.Second, 3 * time.Second
	k := &router.Coordinator{Key: c.newName()}
	if !c.FindCoordinator(k) {
		return errors.New("the group has no coordinator")
	}
	join := request.JoinGroup(history.Membership{Group: k.Key}, session, rebalance, request.Subscribe("range"))
	join.Version = c.Version(kmsg.JoinGroup, 1, 9)
	resp, err := c.call(k.Node, join)
	if errors.Is(err, kerr.MemberIDRequired) {
		join.MemberID = resp.(*kmsg.JoinGroupResponse).MemberID
		resp, err = c.call(k.Node, join)
	}
	if err != nil {
		return err
	}
	member := request.ReadJoinGroup(resp, k.Key)
	nothing := request.Assign(member.Member, kmsg.ConsumerMemberAssignment{})
	for _, req := range []kmsg.Request{
		request.InVersion(c.Version(kmsg.SyncGroup, 0, 4), request.SyncGroup(member, nil, nothing)),
		request.InVersion(c.Version(kmsg.LeaveGroup, 0, 2), request.LeaveGroup(member)),
		request.InVersion(c.Version(kmsg.DeleteGroups, 0, 2), request.DeleteGroups(k.Key)),
	} {
		if _, err := c.call(k.Node, req); err != nil {
			return err
		}
	}
	return nil
}
