package reassign

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
)

// overdueTime is how long a response to moves is awaited. It outlasts the faults of a mix.
const overdueTime = 3 * time.Minute

// pendingMoves is a request for moves. A broker that is paused or cut off passes it on when it is
// back. By then it would override a later move, which only a fault with override may do. So its
// partitions are left alone until the broker responds or ends the connection.
type pendingMoves struct {
	req    *kmsg.AlterPartitionAssignmentsRequest
	client *kgo.Client
	done   chan struct{}
	resp   kmsg.Response // these two are set when done is closed
	err    error
}

// askForMoves is askBroker, but goes on waiting in the background for a response that is overdue.
func (w *wire) askForMoves(ctx context.Context, id int32, req kmsg.Request) (kmsg.Response, error) {
	client, err := w.client(id)
	if err != nil {
		return nil, err
	}
	p := &pendingMoves{req: req.(*kmsg.AlterPartitionAssignmentsRequest), client: client, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		p.resp, p.err = client.SeedBrokers()[0].Request(context.WithoutCancel(ctx), req)
	}()
	patience, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	select {
	case <-p.done:
		return p.resp, p.err
	case <-patience.Done():
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.clients, id) // another request that times out would end this connection
	w.overdue = append(w.overdue, p)
	return nil, patience.Err()
}

// inDoubt lists the partitions that an overdue request may still move.
func (w *wire) inDoubt() (all []history.TopicPartition) {
	w.overdue = slices.DeleteFunc(w.overdue, func(p *pendingMoves) bool {
		isDone := concurrent.IsClosed(p.done)
		if isDone {
			p.client.Close()
		}
		return isDone
	})
	for _, p := range w.overdue {
		for _, t := range p.req.Topics {
			for _, moved := range t.Partitions {
				all = append(all, history.TopicPartition{Topic: t.Topic, Partition: moved.Partition})
			}
		}
	}
	return all
}
