// Package olddata keeps what lasts all night: a topic, a producer, a group member and its offsets.
// After each round it looks at them, and adds a few records. It also removes what a round has left.
// Package run calls it.
//
//	k, err := olddata.New(config)
//	k.Look(ctx, like, record) // at the end of each round
//	err = k.Sweep(ctx)        // between two rounds
//
// It must not judge: it records history.OldDataOp, for the checker old-data.
package olddata

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/concurrent"
	"soak/workloads"
	"soak/workloads/gen"
)

const (
	// name is that of the topic and of the group.
	name       = "all-night"
	partitions = 3
	perRound   = 5 // records of each partition

	// lookLimit leaves the member time for a session of 45 s and a rebalance.
	lookLimit = 75 * time.Second
	// doubtLimit is how long a wrong answer is asked for again: metadata may lag.
	doubtLimit = 10 * time.Second
	retryPause = 250 * time.Millisecond
)

// Config says how to reach the cluster, and what it offers.
type Config struct {
	Clients     workloads.Config
	Idempotence bool
	NoDeletion  bool // of topics
	// Groups reports whether the server has them. It is asked once.
	Groups func(context.Context, *kgo.Client) bool
}

// Keeper is used by one goroutine at a time.
type Keeper struct {
	c       Config
	clients *workloads.Clients
	client  *kgo.Client
	admin   *kadm.Client
	since   int64 // 0 before the topic is there
	logs    [partitions]partition

	member *kgo.Client // nil if the server has no groups
}

// partition is what the cluster has acknowledged.
type partition struct {
	nextSeq          uint64
	acked            []history.Span
	received         atomic.Int64 // by the member: the offset behind the newest record
	committed, tried int64

	// Of the last look:
	left       *history.OldDataOp // what the leader had; nil unless it had lost records
	offsetLost bool
}

// Judged has later looks go on from what the last one has found. Only the round of a loss knows
// the faults that may excuse it. Without a verdict of that round, the next finds the loss again.
func (k *Keeper) Judged() {
	for p := range k.logs {
		log := &k.logs[p]
		if log.left != nil {
			log.acked = slices.Clone(log.left.Read)
		}
		if log.offsetLost {
			log.committed = 0
		}
	}
}

// New connects to nothing yet.
func New(c Config) (_ *Keeper, err error) {
	k := &Keeper{c: c}
	c.Clients.Batch, c.Clients.ValueBytes, c.Clients.Shape = perRound, 0, gen.Shape{}
	if k.clients, err = workloads.New(c.Clients); err != nil {
		return nil, err
	}
	if k.client, err = k.clients.NewClient(kgo.MetadataMinAge(retryPause)); err != nil {
		k.clients.Close()
		return nil, err
	}
	k.admin = kadm.NewClient(k.client)
	return k, nil
}

// Close ends the clients, and says nothing to the cluster, which may be gone.
func (k *Keeper) Close(ctx context.Context) {
	if k.member != nil {
		gone, cancel := context.WithCancel(ctx)
		cancel()
		_ = k.member.LeaveGroupContext(gone) // it does not wait for the answer
		go k.member.Close()
	}
	k.client.Close()
	k.clients.Close()
}

// Like is how the round has made its own topics.
type Like struct {
	Replicas int16
	MinISR   int
}

// look is one round's.
type look struct {
	*Keeper
	like   Like
	record func(*history.Operation)
}

// Look verifies what is old in a healthy cluster. record is called from many goroutines.
func (k *Keeper) Look(ctx context.Context, like Like, record func(*history.Operation)) {
	ctx, cancel := context.WithTimeout(ctx, lookLimit)
	defer cancel()
	l := look{k, like, record}
	for p := range k.logs {
		k.logs[p].left, k.logs[p].offsetLost = nil, false
	}
	if k.since == 0 {
		began := time.Now()
		if err := l.begin(ctx); err != nil {
			l.note(began, 0, &history.OldDataOp{Part: history.OldRecords}, fmt.Errorf("creating it: %w", err))
			return
		}
	} else if began := time.Now(); l.gone(ctx) {
		l.note(began, 0, &history.OldDataOp{Part: history.OldRecords, Gone: true}, nil)
		return
	}
	var all sync.WaitGroup
	for p := range int32(partitions) {
		all.Go(func() {
			old := slices.Clone(k.logs[p].acked)
			if l.write(ctx, p); old == nil {
				old = k.logs[p].acked
			}
			l.readAll(ctx, p, old)
			if k.member != nil {
				l.fetchOffset(ctx, p)
				l.commit(ctx, p)
			}
		})
	}
	all.Wait()
}

func (l look) note(began time.Time, node int32, o *history.OldDataOp, err error) {
	o.Topic, o.Since = name, l.since
	op := &history.Operation{
		ID: fmt.Sprintf("old-%s.%d.%d", o.Part, o.Partition, node), Client: name, Node: node,
		Invoke: began.UnixNano(), Complete: time.Now().UnixNano(), Outcome: history.OK, Tagged: history.Tag(o),
	}
	if err != nil {
		op.Outcome, op.Error = history.Failed, err.Error()
	}
	l.record(op)
}

// errDoubt is an answer that looks wrong.
var errDoubt = errors.New("the answer is not the expected one")

// persist tries until ctx ends. An answer that stays wrong is no error: it is there to be recorded.
func persist(ctx context.Context, try func() error) error {
	var doubted time.Time
	for {
		err := try()
		wrong := errors.Is(err, errDoubt)
		if wrong && doubted.IsZero() {
			doubted = time.Now()
		}
		if err == nil || wrong && time.Since(doubted) >= doubtLimit {
			return nil
		}
		if concurrent.Sleep(ctx, retryPause) != nil {
			return err
		}
	}
}

// gone reports whether the cluster keeps saying that it has no such topic. No answer is not that.
func (l look) gone(ctx context.Context) (gone bool) {
	err := persist(ctx, func() error {
		topics, err := l.admin.ListTopics(ctx, name)
		if gone = err == nil && errors.Is(topics[name].Err, kerr.UnknownTopicOrPartition); gone {
			return errDoubt
		}
		return err
	})
	return gone && err == nil
}

// begin creates the topic, and has the member join.
func (l look) begin(ctx context.Context) error {
	// A server's short segments would add files in each round. One that refuses a setting goes
	// without it, and the last is the first to go.
	settings := [][2]string{{"min.insync.replicas", fmt.Sprint(max(1, l.like.MinISR))}, {"retention.ms", "-1"}, {"segment.ms", "604800000"}}
	err := persist(ctx, func() error {
		configs := map[string]*string{}
		for _, s := range settings {
			configs[s[0]] = &s[1]
		}
		_, err := l.admin.CreateTopic(ctx, partitions, l.like.Replicas, configs, name)
		if errors.Is(err, kerr.TopicAlreadyExists) { // an earlier try got no answer
			return nil
		}
		if (errors.Is(err, kerr.InvalidConfig) || errors.Is(err, kerr.PolicyViolation)) && len(settings) > 0 {
			settings = settings[:len(settings)-1]
		}
		return err
	})
	if err == nil && l.c.Groups(ctx, l.client) {
		err = l.join()
	}
	if err == nil {
		l.since = time.Now().UnixNano()
	}
	return err
}

func (k *Keeper) join() (err error) {
	k.member, err = k.clients.NewClient(
		kgo.ConsumerGroup(name), kgo.ConsumeTopics(name), kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.MetadataMinAge(time.Second), kgo.FetchMaxWait(time.Second))
	if err != nil {
		return err
	}
	go func() {
		for fetches := (kgo.Fetches{}); !fetches.IsClientClosed(); {
			fetches = k.member.PollFetches(context.Background())
			fetches.EachRecord(func(r *kgo.Record) {
				if r.Partition >= 0 && r.Partition < partitions {
					k.logs[r.Partition].received.Store(r.Offset + 1)
				}
			})
			if fetches.NumRecords() == 0 {
				time.Sleep(retryPause) // an error may come again at once
			}
		}
	}()
	return nil
}

// write uses one producer all night. A write without an answer leaves a gap in the sequence.
func (l look) write(ctx context.Context, p int32) {
	began, log := time.Now(), &l.logs[p]
	err := persist(ctx, func() error {
		q := &history.ProduceOp{Topic: name, Partition: p, Producer: 1, FirstSeq: log.nextSeq, Count: perRound, Acked: -1, Acks: -1, Idempotent: l.c.Idempotence}
		op := &history.Operation{Client: name, Invoke: time.Now().UnixNano(), Produce: q}
		log.nextSeq += perRound
		if l.clients.Do(ctx, op); op.Outcome != history.OK {
			return errors.New(op.Error)
		}
		for i, offset := range q.Offsets {
			if offset >= 0 {
				log.acked = extend(log.acked, history.Span{Offset: offset, Producer: 1, Seq: q.FirstSeq + uint64(i), Count: 1})
			}
		}
		return nil
	})
	l.note(began, 0, &history.OldDataOp{Part: history.OldProducer, Partition: p}, err)
}

// extend joins neighbours, so that a healthy night needs one span.
func extend(spans []history.Span, s history.Span) []history.Span {
	if n := len(spans) - 1; n >= 0 {
		if last := &spans[n]; last.Offset+int64(last.Count) == s.Offset && last.Seq+uint64(last.Count) == s.Seq {
			last.Count += s.Count
			return spans
		}
	}
	return append(spans, s)
}

// readAll reads the leader, and each follower in sync that lets itself be read.
func (l look) readAll(ctx context.Context, p int32, acked []history.Span) {
	began := time.Now()
	var reads map[int32]*history.OldDataOp
	var ofLeader *history.OldDataOp
	err := persist(ctx, func() (doubt error) {
		leader, followers, err := l.inSync(ctx, p)
		if err != nil {
			return err
		}
		reads = map[int32]*history.OldDataOp{}
		for _, node := range append(followers, leader) {
			o := &history.OldDataOp{Part: history.OldRecords, Partition: p, Acked: acked, Idempotent: l.c.Idempotence}
			if o.Read, err = l.read(ctx, p, node); err != nil {
				continue
			}
			if reads[node] = o; missesSome(o) {
				doubt = errDoubt
			}
		}
		if err != nil { // the leader's
			return err
		}
		ofLeader = reads[leader]
		return doubt
	})
	if err != nil {
		l.note(began, 0, &history.OldDataOp{Part: history.OldRecords, Partition: p}, err)
		return
	}
	for _, node := range slices.Sorted(maps.Keys(reads)) {
		l.note(began, node, reads[node], nil)
	}
	if missesSome(ofLeader) {
		l.logs[p].left = ofLeader
	}
}

func missesSome(o *history.OldDataOp) bool {
	count, _ := o.Missing()
	return count > 0
}

func (l look) inSync(ctx context.Context, p int32) (leader int32, followers []int32, err error) {
	if l.c.Clients.Gateway {
		return history.GatewayNode, nil, nil
	}
	topics, err := l.admin.ListTopics(ctx, name)
	if err != nil {
		return 0, nil, err
	}
	state, known := topics[name].Partitions[p]
	if !known || state.Leader < 0 {
		return 0, nil, errors.Join(errors.New("it has no leader"), topics[name].Err)
	}
	return state.Leader, slices.DeleteFunc(slices.Clone(state.ISR), func(id int32) bool { return id == state.Leader }), nil
}

func (l look) read(ctx context.Context, p, node int32) (spans []history.Span, err error) {
	for from := int64(0); ctx.Err() == nil; {
		op := &history.Operation{Client: name, Drain: &history.DrainOp{Topic: name, Partition: p, Replica: node, From: from}}
		if l.clients.Do(ctx, op); op.Outcome != history.OK {
			return nil, errors.New(op.Error)
		}
		for _, s := range op.Drain.Spans {
			spans = extend(spans, s)
		}
		if from = op.Drain.To; op.Drain.End {
			return spans, nil
		}
	}
	return nil, ctx.Err()
}

func (l look) fetchOffset(ctx context.Context, p int32) {
	log := &l.logs[p]
	if log.committed == 0 {
		return
	}
	began, o := time.Now(), &history.OldDataOp{Part: history.OldOffset, Partition: p, Committed: log.committed, Tried: log.tried}
	err := persist(ctx, func() error {
		offsets, err := l.admin.FetchOffsets(ctx, name)
		if err != nil {
			return err
		}
		found, has := offsets.Lookup(name, p)
		if o.Fetched = found.At; !has {
			o.Fetched = -1
		}
		if found.Err == nil && !o.OffsetKept() {
			return errDoubt
		}
		return found.Err
	})
	l.note(began, 0, o, err)
	log.offsetLost = err == nil && !o.OffsetKept()
}

// commit waits until the member has the newest record. The offset of partition 0 is committed only
// once, so that it gets old.
func (l look) commit(ctx context.Context, p int32) {
	log := &l.logs[p]
	if len(log.acked) == 0 {
		return
	}
	began, last := time.Now(), log.acked[len(log.acked)-1]
	end := last.Offset + int64(last.Count)
	err := persist(ctx, func() error {
		if at := log.received.Load(); at < end {
			return fmt.Errorf("it has received the records before offset %d, and not those up to %d", at, end)
		}
		if p == 0 && log.committed > 0 {
			return nil
		}
		log.tried = max(log.tried, end)
		err := l.member.CommitRecords(ctx, &kgo.Record{Topic: name, Partition: p, Offset: end - 1, LeaderEpoch: -1})
		if err == nil {
			log.committed = end
		}
		return err
	})
	l.note(began, 0, &history.OldDataOp{Part: history.OldMember, Partition: p}, err)
}
