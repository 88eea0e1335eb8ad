package recreate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	// lastTry is how long a step is tried after the load. It is above the checker's bound.
	lastTry = 40 * time.Second
	// remembered is how many deleted incarnations are known as such: more than a fault can hide
	// from a node.
	remembered = 4096

	codeUnknownTopicID = 100
)

var errUndescribed = errors.New("no node describes it")

// keeper takes a name through its incarnations.
type keeper struct {
	*topicClient
	first bool // it speaks for the workload in the run's notes
	gone  [][16]byte

	unreplicated bool // the server has refused the settings of replication, for a single replica
}

func (k *keeper) run() {
	defer func() { k.over = true }()
	if !lane.Rest(k, k.WarmUp()) || !k.hasTopicIDs() {
		return
	}
	for k.live() && k.step(history.StepDelete, func() error { return k.delete(k.now.id) }) {
		k.gone = append(k.gone[max(0, len(k.gone)-remembered):], k.now.id)
	}
	if k.first && k.fullyRead == 0 && len(k.gone) >= 3 {
		k.Note("the workload recreate could read only leaders: the ISR stood in for the other replicas")
	}
}

// hasTopicIDs sends two empty requests, to see their versions. A scenario may limit these too.
func (k *keeper) hasTopicIDs() bool {
	for _, probe := range []func() kmsg.Request{
		func() kmsg.Request { return fetchRequest(consumer) },
		func() kmsg.Request { return versioned(request.DeleteTopics(protocol.TimeoutMillis(k.ShortTimeout()))) },
	} {
		req := probe()
		needed := req.GetVersion()
		for ; ; req = probe() {
			if _, err := k.ToAny(req); err == nil {
				break
			} else if k.LoadOver() {
				k.leaveOut(err.Error())
				return false
			}
			k.rest(tick)
		}
		if req.GetVersion() < needed {
			k.leaveOut(fmt.Sprintf("%s v%d has no topic ids", kmsg.NameForKey(req.Key()), req.GetVersion()))
			return false
		}
	}
	return k.givesTopicIDs()
}

// givesTopicIDs looks at a record topic. A server may list the versions with ids, and give none.
func (k *keeper) givesTopicIDs() bool {
	for len(k.Site.Topics) > 0 && !k.LoadOver() {
		switch known := lane.Describe(k, k.AnyNode(), k.ShortTimeout(), k.Site.Topics[0].Name); {
		case len(known) == 0:
			k.rest(tick)
		case known[0].TopicID == [16]byte{}:
			k.leaveOut("Metadata gives no topic ids")
			return false
		default:
			return true
		}
	}
	return true
}

func (k *keeper) leaveOut(why string) {
	if k.first {
		k.LeaveOut("", "the workload recreate is left out: %s", why)
	}
}

// live makes an incarnation, and reports whether another shall follow. Most wait for all their
// replicas, so a node that was away must take up the new one. Some do not: it may miss several.
func (k *keeper) live() bool {
	born := k.Now()
	if !k.step(history.StepCreate, k.create) {
		return false
	}
	in := k.now
	k.refresh(in)
	if k.Offsets && !k.Foreign { // Kafka deletes offsets in the background
		k.offsets()
	}
	hasty := k.Rand.Intn(4) == 0
	if hasty {
		k.linger(k.Stretch(k.Life) >> k.Rand.Intn(6))
	}
	if !hasty || k.LoadOver() {
		if !k.step(history.StepWrite, k.written) || !k.step(history.StepReplicate, k.replicated()) {
			return false
		}
		k.linger(k.Stretch(k.Life))
		if !k.step(history.StepVerify, k.verified()) || k.LoadOver() {
			return false
		}
	}
	in.retired = true
	if slices.ContainsFunc(in.parts, (*part).servedByAll) {
		k.fullyRead++
	}
	lane.End(k, &history.Operation{Client: k.Name, Node: -1, Invoke: born, Outcome: history.OK,
		Tagged: history.Tag(&history.IncarnationOp{Topic: k.name, TopicID: in.hex(), Step: history.StepLive})})
	return true
}

// linger waits for about d, or until the load is over.
func (k *keeper) linger(d time.Duration) { lane.Rest(k, lane.Around(k.Rand, d)) }

// step tries until it succeeds, and reports whether it has. It gives up only long after the load.
func (k *keeper) step(step history.IncarnationStep, try func() error) bool {
	op, what := lane.Begin(k, k.Name, -1), &history.IncarnationOp{Topic: k.name, Step: step}
	op.Tagged = history.Tag(what)
	defer func() {
		if step != history.StepCreate || op.Outcome == history.OK {
			what.TopicID = k.now.hex()
		}
		lane.End(k, op)
	}()
	for loaded := op.Invoke; k.Now()-loaded < int64(lastTry); k.rest(tick / 2) {
		err := try()
		if err == nil {
			protocol.Settle(op, history.OK, nil)
			return true
		}
		if op.Error = err.Error(); !k.LoadOver() {
			loaded = k.Now()
		}
	}
	return false
}

// create succeeds when the name has an incarnation that is new to the keeper. An earlier request
// without an answer may have made it.
func (k *keeper) create() error {
	op := &history.Operation{ID: k.Name, Meta: &history.MetaOp{
		Kind: history.MetaCreate, Name: k.name, Partitions: int32(1 + k.Rand.Intn(int(k.Partitions))), Replication: k.Replicas(),
		Configs: map[string]string{ // whatever the server's defaults are, no record may go
			"min.insync.replicas": strconv.Itoa(int(min(2, k.Replicas()))), "retention.ms": "-1", "retention.bytes": "-1",
			"unclean.leader.election.enable": "false",
		},
	}}
	if k.unreplicated {
		delete(op.Meta.Configs, "min.insync.replicas")
		delete(op.Meta.Configs, "unclean.leader.election.enable")
	}
	req, err := protocol.MetaRequest(op, k.ShortTimeout())
	if err != nil {
		return err
	}
	resp, err := k.ToAny(req)
	if err != nil {
		return err
	}
	answers := resp.(*kmsg.CreateTopicsResponse).Topics
	if len(answers) != 1 {
		return protocol.ErrNotAnswered
	}
	id, code := answers[0].TopicID, answers[0].ErrorCode
	if code != protocol.CodeNone && code != protocol.CodeTopicExists {
		k.unreplicated = k.unreplicated || code == protocol.CodeInvalidConfig && k.Replicas() == 1
		return client.CodeError(code)
	}
	if code != protocol.CodeNone || id == [16]byte{} {
		t, err := k.DescribeTopic(k.name)
		if err != nil {
			return fmt.Errorf("it is said to exist, but %w", errUndescribed)
		}
		id = t.TopicID
	}
	if slices.Contains(k.gone, id) { // a controller with old metadata may have denied that it exists
		return cmp.Or(k.delete(id), errors.New("the deleted topic is said to exist"))
	}
	k.now = &incarnation{id: id}
	return nil
}

func (k *keeper) delete(id [16]byte) error {
	req := versioned(request.DeleteTopicByID(protocol.TimeoutMillis(k.ShortTimeout()), id))
	resp, err := k.ToAny(req)
	if err != nil {
		return err
	}
	answers := resp.(*kmsg.DeleteTopicsResponse).Topics
	if len(answers) != 1 {
		return protocol.ErrNotAnswered
	}
	if code := answers[0].ErrorCode; code != protocol.CodeNone && code != codeUnknownTopicID && code != protocol.CodeUnknownTopic {
		return client.CodeError(code)
	}
	return nil
}

func (k *keeper) written() error {
	if k.now.parts == nil {
		k.refresh(k.now)
		return errUndescribed
	}
	for _, p := range k.now.parts {
		if p.acked == 0 {
			return fmt.Errorf("%s has acknowledged nothing: %s", p.TopicPartition, cmp.Or(p.problem, "no write was answered"))
		}
	}
	return nil
}

// replicated succeeds when each replica has served a record. The ISR stands in for that until the
// server has shown that it serves from followers.
func (k *keeper) replicated() func() error {
	tries := 0
	return func() error {
		if tries++; tries%8 == 0 {
			k.refresh(k.now)
		}
		for _, p := range k.now.parts {
			for _, node := range p.ReplicaNodes {
				if p.read[node] == 0 && (k.followersRead() || !slices.Contains(p.ISR, node)) {
					return fmt.Errorf("n%d serves no committed record of %s", node, p.TopicPartition)
				}
			}
		}
		return nil
	}
}

// verified succeeds when a consumer has got all that is acknowledged by now.
func (k *keeper) verified() func() error {
	in := k.now
	var cursors []*cursor
	var ends []int64
	for _, p := range in.parts {
		cursors, ends = append(cursors, &cursor{part: p}), append(ends, p.acked)
	}
	return func() error {
		for i, at := range cursors {
			if err := k.readTo(in, at, ends[i]); err != nil {
				k.refresh(in)
				return err
			}
		}
		return nil
	}
}

// readTo fetches for as long as that brings records. A response ends with its segment, so a pause
// after each would make a log of many small segments look stuck.
func (k *keeper) readTo(in *incarnation, at *cursor, end int64) error {
	for at.next < end {
		node, err := at.leaderNode()
		if err != nil {
			return err
		}
		from := at.next
		if err := k.fetch(in, node, consumer, at); err != nil {
			return err
		}
		if at.next <= from {
			return fmt.Errorf("n%d serves %s below offset %d only, and offset %d was acknowledged", node, at.TopicPartition, at.next, end-1)
		}
	}
	return nil
}
