package script

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/operror"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/internal/actor"
	"soak/workloads/internal/client"
)

// identity is a transactional id, which one process after the other has.
type identity struct {
	*cast
	name      string // "txn-2"
	id        string
	last      history.TxnID
	processes int
	rand      *gen.Rand
}

func (c *cast) newIdentity(role string) *identity {
	n := len(c.identities) + 1
	name := fmt.Sprintf("%s-%d", role, n)
	id := &identity{cast: c, name: name, id: actor.Prefix + name, last: history.TxnID{Producer: uint32(n)}, rand: c.env.Rand(name)}
	c.identities = append(c.identities, id)
	return id
}

func (id *identity) period(every time.Duration) Period {
	return NewPeriod(id.env.Now(), every, id.rand.Uint64())
}

// process is one client with a transactional id. After any error it is cut, and a successor starts:
// so nothing carries over from a transaction whose end is not known.
type process struct {
	*actor.Client
	of        *identity
	epoch     history.ProducerEpoch
	sequences map[history.TopicPartition]int32 // the next of each partition, in this epoch
}

func (id *identity) newProcess() *process {
	id.processes++
	return &process{Client: id.env.Client(fmt.Sprintf("%s.%d", id.name, id.processes)), of: id, sequences: map[history.TopicPartition]int32{}}
}

// start returns a process that has fenced its predecessors.
func (id *identity) start() *process {
	for {
		p := id.newProcess()
		if p.initialise() == nil {
			return p
		}
		p.Cut()
		id.env.Sleep(RetryPause)
	}
}

// initialise gets a producer id. That aborts the transaction that a predecessor has left open.
func (p *process) initialise() error {
	resp, err := p.ask(actor.Transactional(p.of.id), request.InitProducerID(p.of.id, p.of.Timeout))
	if err == nil {
		p.epoch = request.ReadInitProducerID(resp)
	}
	return err
}

// ask repeats a request for as long as a transaction may last. An error code is an error.
func (p *process) ask(key actor.Key, req kmsg.Request) (resp kmsg.Response, err error) {
	if !p.of.env.Within(p.of.Timeout, func() { resp = p.RetryAtCoordinator(key, req, 0) }) {
		return nil, fmt.Errorf("awaiting the end of %s: %s %s", kmsg.NameForKey(req.Key()), operror.NoAnswer, p.of.Timeout)
	}
	return resp, client.CodeError(client.MainCode(resp))
}

// currentEndTxn is the first version of the current protocol.
const currentEndTxn = 5

// older reports whether the process speaks the protocol in which it adds partitions itself, and
// keeps its epoch from one transaction to the next.
func (p *process) older() bool { return p.VersionOf(kmsg.EndTxn) < currentEndTxn }
