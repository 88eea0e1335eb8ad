package transactions

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

const (
	rereaderName = "txn-rereader"
	rereadPause  = 250 * time.Millisecond
)

// startRereader has a client return to offsets that are only in tiered storage, until the load
// ends. A broker lists the aborted transactions of such a fetch by other code than of a local one.
// The list depends on where the fetch ends, so most fetches are small.
func (a *actor) startRereader(load context.Context) error {
	client, err := a.site.Line(rereaderName).Client()
	if err != nil {
		return err
	}
	r, partitions := gen.NewRand(a.env.Seed), workload.Partitions(a.topics...)
	a.running.Go(func() {
		defer client.Close()
		for workload.Sleep(load, rereadPause) {
			ctx, cancel := context.WithTimeout(load, requestTimeout)
			a.reread(ctx, client, gen.Pick(r, partitions...), r)
			cancel()
		}
	})
	return nil
}

// reread records no error: the checker responses judges those.
func (a *actor) reread(ctx context.Context, client *kgo.Client, p history.TopicPartition, r *gen.Rand) {
	listed, _ := a.admin.ListLocalLogStartOffsets(ctx, p.Topic) // other partitions may fail
	local, known := listed.Lookup(p.Topic, p.Partition)
	if !known || local.Err != nil || local.Offset <= 0 {
		return
	}
	invoke, from := a.env.Now(), int64(r.Intn(int(local.Offset)))
	records, next, err := a.fetch(ctx, client, p, from, gen.Pick[int32](r, 1, 1<<10, 4<<10, 4<<10, 16<<10))
	if err == nil { // even without records: committed ones may have been taken for aborted
		read := script.ReadOf(p, records)
		read.Remote, read.From, read.To = true, from, next
		a.record(rereaderName, invoke, read)
	}
}
