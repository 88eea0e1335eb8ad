package reassign

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/state"
	"soak/internal/text/english"
	"soak/workloads/connect"
)

// askTime is how long a broker may take to answer. Then another one is asked.
const askTime = 3 * time.Second

const askMillis = int32(askTime / time.Millisecond)

// wire is admin on a real cluster. It stays with a broker until that fails: the broker may be down
// or cut off, or it does not reach the controller. One goroutine at a time may use it.
type wire struct {
	c  Config
	at int // in c.Brokers

	mu      sync.Mutex // for askEach
	clients map[int32]*kgo.Client

	overdue []*pendingMoves
}

func (w *wire) close() {
	for _, client := range w.clients {
		client.Close()
	}
	clear(w.clients)
	for _, p := range w.overdue {
		p.client.Close()
	}
	w.overdue = nil
}

// client has one connection, to a broker.
func (w *wire) client(id int32) (*kgo.Client, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	i := slices.IndexFunc(w.c.Brokers, func(b connect.Broker) bool { return b.ID == id })
	switch {
	case i < 0:
		return nil, fmt.Errorf("there is no broker n%d", id)
	case w.clients[id] != nil:
		return w.clients[id], nil
	}
	client, err := w.c.Open(kgo.SeedBrokers(w.c.Brokers[i].Address), kgo.ClientID("soak-reassign"), kgo.DisableClientMetrics(), kgo.RequestRetries(0),
		kgo.RequestTimeoutOverhead(overdueTime))
	if err == nil {
		w.clients[id] = client
	}
	return client, err
}

// askBroker sends one request, once.
func (w *wire) askBroker(ctx context.Context, id int32, req kmsg.Request) (kmsg.Response, error) {
	client, err := w.client(id)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	return client.SeedBrokers()[0].Request(ctx, req)
}

// askEach asks brokers side by side, and returns the answers that came.
func askEach[R kmsg.Response](ctx context.Context, w *wire, brokers []int32, build func(id int32) kmsg.Request) map[int32]R {
	answers := map[int32]R{}
	var all sync.WaitGroup
	for _, id := range brokers {
		all.Go(func() {
			if resp, err := w.askBroker(ctx, id, build(id)); err == nil {
				w.mu.Lock()
				defer w.mu.Unlock()
				answers[id] = resp.(R)
			}
		})
	}
	all.Wait()
	return answers
}

// ask sends a request to the present broker, and has read look for an error in the answer.
func ask[R kmsg.Response](ctx context.Context, w *wire, req kmsg.Request, read func(R) error) error {
	id, send := w.c.Brokers[w.at].ID, w.askBroker
	if kmsg.Key(req.Key()) == kmsg.AlterPartitionAssignments {
		send = w.askForMoves
	}
	resp, err := send(ctx, id, req)
	if err == nil {
		err = read(resp.(R))
	}
	if err != nil {
		w.at = (w.at + 1) % len(w.c.Brokers)
		return fmt.Errorf("%s to n%d: %w", kmsg.NameForKey(req.Key()), id, err)
	}
	return nil
}

// offered fails if the server lacks the requests for moves.
func (w *wire) offered(ctx context.Context) error {
	return ask(ctx, w, request.APIVersions(0), func(resp *kmsg.ApiVersionsResponse) error {
		if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
			return err
		}
		offered := request.Offered(resp)
		_, alters := offered[kmsg.AlterPartitionAssignments]
		_, lists := offered[kmsg.ListPartitionReassignments]
		if !alters || !lists {
			return fmt.Errorf("%w: it lacks AlterPartitionReassignments or ListPartitionReassignments", chaos.ErrNotOffered)
		}
		return nil
	})
}

// look asks for the moves first. Only the controller lists them, so the broker that answers is in
// touch with it, and its metadata is recent. It leaves out the partitions of overdue requests.
func (w *wire) look(ctx context.Context) (*sight, error) {
	s := &sight{partitions: map[history.TopicPartition]placement{}, inDoubt: w.inDoubt()}
	list := request.ListPartitionReassignments(askMillis)
	err := ask(ctx, w, list, func(resp *kmsg.ListPartitionReassignmentsResponse) error {
		for p, r := range request.Reassignments(resp) {
			s.partitions[p] = placement{r.Replicas, r.AddingReplicas, r.RemovingReplicas}
		}
		return kerr.ErrorForCode(resp.ErrorCode)
	})
	if err != nil {
		if why := w.offered(ctx); errors.Is(why, chaos.ErrNotOffered) {
			return nil, why
		}
		return nil, err
	}
	return s, ask(ctx, w, request.MetadataOfAll(), func(resp *kmsg.MetadataResponse) error {
		s.alive = request.BrokerIDs(resp)
		for p, described := range request.PartitionMetadata(resp) {
			if !s.partitions[p].moving() {
				s.partitions[p] = placement{replicas: described.Replicas}
			}
		}
		for _, p := range s.inDoubt {
			delete(s.partitions, p)
		}
		return nil
	})
}

func (w *wire) minInSync(ctx context.Context, topics []string) (map[string]int, error) {
	const name = "min.insync.replicas"
	req := request.DescribeTopicConfigs([]string{name}, topics...)
	least := map[string]int{}
	return least, ask(ctx, w, req, func(resp *kmsg.DescribeConfigsResponse) error {
		for _, r := range resp.Resources {
			if err := kerr.ErrorForCode(r.ErrorCode); err != nil {
				return err
			}
			least[r.ResourceName], _ = strconv.Atoi(request.Configs(r.Configs).Value(name)) // servers without the setting have 0
		}
		return nil
	})
}

func (w *wire) sizes(ctx context.Context, brokers []int32) map[history.TopicPartition]int64 {
	sizes := map[history.TopicPartition]int64{}
	describe := func(int32) kmsg.Request { return request.DescribeLogDirsOfAll() }
	for _, resp := range askEach[*kmsg.DescribeLogDirsResponse](ctx, w, brokers, describe) {
		for _, r := range request.StoredReplicas(resp) {
			sizes[r.TopicPartition] = max(sizes[r.TopicPartition], r.Bytes)
		}
	}
	return sizes
}

func (w *wire) alter(ctx context.Context, goals map[history.TopicPartition][]int32) (accepted []history.TopicPartition, err error) {
	partitions := slices.SortedFunc(maps.Keys(goals), state.ComparePartitions)
	req := request.AlterPartitionReassignments(askMillis, partitions, goals)
	err = ask(ctx, w, req, func(resp *kmsg.AlterPartitionAssignmentsResponse) error {
		refused := kerr.ErrorForCode(resp.ErrorCode)
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				key := history.TopicPartition{Topic: t.Topic, Partition: p.Partition}
				switch why := kerr.ErrorForCode(p.ErrorCode); {
				case why == nil:
					accepted = append(accepted, key)
				case goals[key] != nil: // a move may be over before it is cancelled, or too far
					refused = fmt.Errorf("%s to %s: %w", key, english.Nodes(goals[key], "+"), why)
				}
			}
		}
		return refused
	})
	return accepted, err
}

func (w *wire) elect(ctx context.Context, partitions []history.TopicPartition) (elected int, err error) {
	req := request.ElectLeaders(askMillis, partitions...)
	err = ask(ctx, w, req, func(resp *kmsg.ElectLeadersResponse) error {
		elected = len(request.Elected(resp)) // for the others it leads already, or is not in sync
		return kerr.ErrorForCode(resp.ErrorCode)
	})
	return elected, err
}

// throttleChanges set a value for leaders and one for followers. An empty value is removed.
func throttleChanges(suffix, leaders, followers string) []request.ConfigChange {
	return []request.ConfigChange{
		request.SetConfig("leader.replication.throttled."+suffix, leaders),
		request.SetConfig("follower.replication.throttled."+suffix, followers),
	}
}

// configured reads the answer to new settings. A server may move replicas and know no throttle:
// its moves are only shorter.
func configured(resp *kmsg.IncrementalAlterConfigsResponse) error {
	for _, r := range resp.Resources {
		if err := kerr.ErrorForCode(r.ErrorCode); err != nil && !errors.Is(err, kerr.InvalidConfig) && !errors.Is(err, kerr.UnknownTopicOrPartition) {
			return err
		}
	}
	return nil
}

func (w *wire) throttle(ctx context.Context, topics map[string]throttled) error {
	changes := map[string][]request.ConfigChange{}
	for topic, t := range topics {
		changes[topic] = throttleChanges("replicas", t.leaders, t.followers)
	}
	req := request.IncrementalAlterConfigsOfMany(kmsg.ConfigResourceTypeTopic, changes)
	return ask(ctx, w, req, configured)
}

// limit asks each broker itself, as Kafka takes its settings from no other.
func (w *wire) limit(ctx context.Context, brokers []int32, bytesPerSecond int64) (done []int32) {
	rate := ""
	if bytesPerSecond > 0 {
		rate = strconv.FormatInt(bytesPerSecond, 10)
	}
	changes := throttleChanges("rate", rate, rate)
	alter := func(id int32) kmsg.Request {
		return request.IncrementalAlterConfigs(kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(id)), changes...)
	}
	for id, resp := range askEach[*kmsg.IncrementalAlterConfigsResponse](ctx, w, brokers, alter) {
		if configured(resp) == nil {
			done = append(done, id)
		}
	}
	return done
}
