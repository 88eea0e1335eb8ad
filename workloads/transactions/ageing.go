package transactions

import (
	"context"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

const (
	// ageingBurst requests are sent on one connection without a wait, to save round trips.
	ageingBurst = 32
	// The last epochs are asked for one by one, since a burst that has failed may still be at work.
	singleEpochs = 4 * ageingBurst
)

// ageTo initialises the transactional id again and again, until it has this epoch. A producer gets
// there after so many restarts, or with transaction version 2 after so many transactions. It
// reports whether ctx has lasted.
func (id *identity) ageTo(ctx context.Context, wanted int16) bool {
	l := newLink(ctx, id.env, id.transactionalID(), kgo.ClientID(history.AgeingClient))
	defer l.hangUp()
	var epoch int16
	for ctx.Err() == nil {
		resp, err := l.toCoordinator(id.initRequest())
		if err != nil {
			workload.Sleep(ctx, script.RetryPause)
			continue
		}
		epoch = request.ReadInitProducerID(resp).Epoch
		if epoch == wanted {
			return true
		}
		if epoch < wanted-singleEpochs {
			id.sendBurst(l)
		}
	}
	id.env.Note("%s had only reached epoch %d of %d when the load ended", id.name, epoch, wanted)
	return false
}

func (id *identity) sendBurst(l *link) {
	var burst sync.WaitGroup
	for range ageingBurst {
		burst.Go(func() {
			// The next single request shows what has come of it.
			_, _ = l.send(l.coordinator.Node, id.initRequest(), ageingBurst*requestTimeout)
		})
	}
	burst.Wait()
}

func (id *identity) initRequest() *kmsg.InitProducerIDRequest {
	const withEpochAndFencing = 4
	return request.InVersion(withEpochAndFencing, request.InitProducerID(id.transactionalID(), id.Timeout))
}
