package retries

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	patience = 4 * time.Second
	// gap is so wide that a late copy of the batch never fits.
	gap = 1 << 28
	// beat is how often the two lanes of a producer look for each other.
	beat = 100 * time.Millisecond
)

// producer is the only writer of a partition.
type producer struct {
	*client.Client
	*router.Leader
	history.ProducerEpoch
	aged          bool // each id begins near the highest epoch and the highest sequence
	next          int32
	pending, last *batch // not acknowledged yet; acknowledged last
	fenced        *batch // the next one of the epoch before
	twin          twin
	electing      bool // its partition is changing its leader
	attempts      int  // that have ended
}

type batch struct {
	history.SequencedOp
	raw []byte
}

// twin is an attempt that the producer's second lane makes in the same instant as the first.
type twin struct {
	batch *batch // nil: none is under way
	node  int32
	at    int64
}

// Lanes has a partition for each node, so that every fault meets a leader.
func (s *settings) Lanes(site lane.Site) []lane.Lane {
	team, topic, ready := &client.Team{Site: site, Patience: patience}, site.Prefix+"retries", false
	partitions := int32(len(site.Nodes))
	lanes := []lane.Lane{team.Lane("retries-stray", func(c *client.Client) {
		if !c.Serves(kmsg.InitProducerID) {
			c.LeaveOut("", "the workload retries is left out: the server gives no producer ids")
			return
		}
		for ready = c.EnsureTopic(topic, partitions, c.SafeConfigs()...); ready && c.Rest(2*s.Every); {
			// Aged producers also join drawn loads without groups, where no node is a coordinator.
			stray(c, history.TopicPartition{Topic: topic, Partition: int32(c.Rand.Intn(int(partitions)))}, !s.Aged && !s.NoGroups)
		}
	})}
	for _, leader := range router.Leaders(topic, partitions) {
		p := &producer{Leader: leader, ProducerEpoch: history.ProducerEpoch{ID: -1}, aged: s.Aged}
		name := fmt.Sprint("retries-", leader.Partition)
		lanes = append(lanes, team.Lane(name+"-twin", p.echo), team.Lane(name+"-elect", p.elect), team.Lane(name, func(c *client.Client) {
			for p.Client = c; p.rest(s.Every); {
				if ready {
					p.step()
				}
			}
		}))
	}
	return lanes
}

// newID returns the id -1 if it gets none.
func newID(c *client.Client) history.ProducerEpoch {
	req, op := request.InitIdempotent(), lane.Begin(c, c.Name, c.AnyNode())
	req.Version = c.Version(kmsg.InitProducerID, 0, 4)
	resp, err := client.Send[kmsg.InitProducerIDResponse](c, op.Node, req, c.ShortTimeout())
	if err != nil || resp.ErrorCode != protocol.CodeNone {
		return history.ProducerEpoch{ID: -1}
	}
	given := request.ReadInitProducerID(resp)
	c.Succeed(op, &history.ProducerIDOp{Producer: given})
	return given
}

func (p *producer) step() {
	if p.ID < 0 {
		p.ProducerEpoch = newID(p.Client)
		if p.aged {
			p.age()
		}
	}
	if p.ID < 0 || !p.FindLeader(p.Leader) {
		return
	}
	if p.pending == nil && p.last == nil {
		p.begin()
	}
	// The last batch is sent again before each new one. So it is mostly this retry that meets a
	// fault, and then the next leader, which must know the batch from its log.
	if b := cmp.Or(p.pending, p.last); !p.write(p.Node, b) {
		return
	}
	switch n := p.Rand.Intn(8); {
	case p.electing:
		p.write(p.Node, p.begin())
	case n < 1:
		p.write(p.follower(), p.begin())
	case n < 2:
		p.write(p.Node, p.batchAt(traffic.NextSequence(p.next, gap)))
	case n < 3 && p.fenced != nil:
		p.write(p.Node, p.fenced)
		p.fenced = nil
	case n < 3:
		p.raiseEpoch()
	case n < 6:
		p.writeTwice()
	default:
		p.write(p.Node, p.begin())
	}
}

// follower is another node than the leader, if there is one.
func (p *producer) follower() int32 {
	others := max(1, len(p.Nodes)-1)
	return p.Nodes[(slices.Index(p.Nodes, p.Node)+1+p.Rand.Intn(others))%len(p.Nodes)]
}

func (p *producer) batchAt(sequence int32) *batch {
	keys := []string{"first", "second"}
	return &batch{
		history.SequencedOp{TopicPartition: p.TopicPartition, Producer: p.ProducerEpoch, Sequence: sequence, Count: int32(len(keys)), Offset: -1},
		client.Batch(protocol.Sequence{Producer: p.ID, Epoch: p.Epoch, First: sequence}, p.Now()/1e6, keys...),
	}
}

// begin makes the next batch.
func (p *producer) begin() *batch {
	p.pending = p.batchAt(p.next)
	p.next = traffic.NextSequence(p.next, p.pending.Count)
	return p.pending
}

// raiseEpoch begins anew at sequence 0, as Java's producer does after an error (KIP-360).
func (p *producer) raiseEpoch() {
	p.fenced, p.pending, p.last, p.next = p.batchAt(p.next), nil, nil, 0
	exhausted := p.Epoch == math.MaxInt16 || !p.aged && p.Epoch == math.MaxInt16-2
	p.Epoch++
	if exhausted {
		p.ID, p.fenced = -1, nil
	}
}

// age skips to the producer's last two epochs, and to a few records before its sequences wrap
// around. A producer without transactions counts both itself. A leader that does not know the
// producer may refuse the sequence, and then the last epoch begins at 0.
func (p *producer) age() {
	const within = 8 // so batches end at the limit, before it, and beyond it
	p.Epoch = math.MaxInt16 - 1
	p.next = math.MaxInt32 - int32(p.Rand.Intn(within))
}

func (p *producer) write(node int32, b *batch) (acked bool) {
	err := attempt(p.Client, node, b)
	p.attempts++
	refused := client.Is(err, kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID, kerr.InvalidProducerEpoch)
	switch due := b == p.pending || b == p.last; {
	case due && (err == nil || client.Is(err, kerr.DuplicateSequenceNumber)):
		p.pending, p.last = nil, b
		return true
	case due && refused:
		// An acknowledgement right after it shows that the refusal was not a deposed leader's.
		first := p.last == nil
		if p.raiseEpoch(); p.ID >= 0 && !first {
			p.write(node, p.begin())
		}
	case err != nil && !refused:
		p.Known = false
	}
	return false
}

// writeTwice is a retry that overtakes its original: both wait for the same replication. Nothing
// follows until both have their response, so no later write wakes one that was forgotten.
func (p *producer) writeTwice() {
	b := p.begin()
	b.Again, p.twin = true, twin{b, p.Node, p.Now() + int64(2*beat)}
	p.Sleep(2 * beat)
	for p.write(p.Node, b); p.twin.batch != nil && lane.Rest(p, beat); {
	}
}

// echo is the producer's second lane, and so its second connection.
func (p *producer) echo(c *client.Client) {
	for lane.Rest(c, beat) {
		if t := p.twin; t.batch != nil {
			c.Sleep(time.Duration(max(0, t.at-c.Now())))
			_ = attempt(c, t.node, t.batch) // it is recorded, and the first lane goes by its own
			p.twin = twin{}
		}
	}
}

func attempt(c *client.Client, node int32, b *batch) error {
	sent, op := b.SequencedOp, lane.Begin(c, c.Name, node)
	b.Again, op.Tagged = true, history.Tag(&sent)
	defer lane.End(c, op)
	a, err := c.Produce(node, b.TopicPartition, b.raw)
	if err != nil {
		protocol.Settle(op, lane.Lost(err), err)
		return err
	}
	sent.Code, sent.Offset = a.ErrorCode, a.BaseOffset
	err = client.CodeError(a.ErrorCode)
	protocol.Settle(op, protocol.ProduceOutcome(a.ErrorCode), err)
	return err
}
