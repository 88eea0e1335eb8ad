package kraft

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/decompress"
	"soak/internal/kafka/request"
	"soak/internal/kafka/tap"
)

// Config says where to read, and who wants to know.
type Config struct {
	Controllers []string // addresses of their listeners: the leader is among them
	Dial        tap.Dial // nil: plain TCP

	// Committed takes each change that the controllers have committed, in their order.
	Committed func(*history.Apply)
	// MajorityLost, unless it is nil, takes each time in which a controller led without a majority.
	// It may be called from several goroutines.
	MajorityLost func(*history.MajorityLostSeen)
	// Logf takes what keeps the log from being read further.
	Logf func(format string, args ...any)
}

const (
	fetchTime = 500 * time.Millisecond // how long a controller waits for news
	askTime   = 3 * time.Second        // an answer that takes longer does not come
	tryEvery  = 100 * time.Millisecond // the next controller, while none leads
	// A leader commits within some milliseconds. One that does not for so long may have been replaced.
	commitEvery, commitTime = 20 * time.Millisecond, time.Second
	fetchSize               = 4 << 20
)

// metadataTopic is the id of request.MetadataTopic.
var metadataTopic = [16]byte{15: 1}

// reader is where in the log the next fetch begins.
type reader struct {
	Config
	state   *state
	next    int64 // offset
	fetched int32 // epoch of the last batch
	epoch   int32 // of the leader, which accepts no other
}

// Follow reads the log, and watches the leaders' majority, until ctx ends.
func Follow(ctx context.Context, c Config) {
	r := &reader{Config: c, state: newState()}
	if c.MajorityLost != nil && len(c.Controllers) > 1 {
		var watch sync.WaitGroup
		watch.Go(func() { watchMajority(ctx, c) })
		defer watch.Wait()
	}
	var clients []*kgo.Client
	for _, addr := range c.Controllers {
		client, err := c.newClient(ctx, addr)
		if err != nil {
			c.Logf("the metadata log cannot be read from %s: %v", addr, err)
			continue
		}
		defer client.Close()
		clients = append(clients, client)
	}
	heard := time.Now() // of something committed, or of a leader that has nothing new
	for i := 0; len(clients) > 0 && ctx.Err() == nil; {
		said, err := r.fetch(ctx, clients[i])
		if err != nil && ctx.Err() == nil {
			c.Logf("the metadata log is not read any further: %v", err)
			return
		}
		pause := commitEvery
		switch {
		case said == goesOn:
			heard = time.Now()
			continue
		case said == another, time.Since(heard) > commitTime:
			i, pause, heard = (i+1)%len(clients), tryEvery, time.Now()
		}
		_ = concurrent.Sleep(ctx, pause) // the loop checks ctx
	}
}

// newClient makes a client for one controller.
func (c Config) newClient(ctx context.Context, addr string) (*kgo.Client, error) {
	// After a failure franz-go asks for Metadata, which a controller logs as an error.
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(int16(kmsg.Metadata), -1)
	return kgo.NewClient(tap.FranzDialer(c.Dial), kgo.SeedBrokers(addr), kgo.WithContext(ctx), kgo.DisableClientMetrics(), kgo.RequestRetries(0), kgo.MaxVersions(versions))
}

// answer is what a controller's answer means for the next question.
type answer int

const (
	another     answer = iota // this controller does not lead
	goesOn                    // it leads
	uncommitted               // it has entries that are not committed yet, or never will be: it may be cut off
)

// fetch asks a controller for what comes next. An error is for good.
func (r *reader) fetch(ctx context.Context, from *kgo.Client) (answer, error) {
	ask, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	resp, err := r.fetchRequest().RequestWith(ask, from.SeedBrokers()[0])
	p, found := request.ReadFetch(resp).Sole()
	if err != nil || !found {
		return another, nil // it is down, or no controller yet
	}
	if p.CurrentLeader.LeaderEpoch > r.epoch {
		if p.CurrentLeader.LeaderID < 0 {
			// Before Kafka 4.0, a controller that is cut off raises its epoch again and again. The
			// leader would refuse a request with that epoch.
			return another, nil
		}
		r.epoch = p.CurrentLeader.LeaderEpoch
		return goesOn, nil // with it, the same node may answer
	}
	switch err := kerr.ErrorForCode(p.ErrorCode); {
	case p.SnapshotID.EndOffset > 0:
		return r.restore(ctx, from, p.SnapshotID)
	case errors.Is(err, kerr.OffsetOutOfRange):
		return goesOn, fmt.Errorf("it begins at offset %d, after offset %d", p.LogStartOffset, r.next)
	case err != nil:
		return another, nil
	case p.DivergingEpoch.EndOffset >= 0:
		return goesOn, fmt.Errorf("what was committed at offset %d is gone", r.next)
	}
	before := r.next
	if err := r.take(&p); err != nil || r.next > before || len(p.RecordBatches) == 0 {
		return goesOn, err
	}
	return uncommitted, nil
}

func (r *reader) fetchRequest() *kmsg.FetchRequest {
	req := request.Fetch(fetchSize)
	req.MaxWaitMillis, req.MinBytes = int32(fetchTime.Milliseconds()), 1
	p := request.AddToFetch(req, history.TopicPartition{Topic: request.MetadataTopic}, r.next, fetchSize)
	p.CurrentLeaderEpoch, p.LastFetchedEpoch = r.epoch, r.fetched
	req.Topics[0].TopicID = metadataTopic
	return req
}

// take applies the records of an answer that are committed. The others come again.
func (r *reader) take(p *kmsg.FetchResponseTopicPartition) error {
	var open *history.Apply // of records in one batch that concern one topic
	flush := func() {
		if open != nil {
			r.Committed(open)
		}
		open = nil
	}
	defer flush()
	batch, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{KeepControlRecords: true, Offset: r.next}, p, decompress.Franz{}, nil)
	for _, record := range batch.Records {
		if record.Offset >= p.HighWatermark {
			break
		}
		r.next, r.fetched = record.Offset+1, record.LeaderEpoch
		if record.Attrs.IsControl() {
			continue
		}
		c, err := r.state.apply(record.Value)
		if err != nil {
			return fmt.Errorf("offset %d: %w", record.Offset, err)
		}
		if c.command == "" {
			continue
		}
		if open != nil && (open.Key != c.name || open.Command != c.command) {
			flush()
		}
		if open == nil {
			open = &history.Apply{Term: uint64(record.LeaderEpoch), Command: c.command, Key: c.name, ExpectedEpoch: -1, Outcome: history.Applied}
		}
		open.Index = uint64(record.Offset)
		open.Changes = append(open.Changes, c.after...)
	}
	return nil
}
