package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// checkpoint is the state of the two-phase sink. Once it is saved, its transaction must commit.
type checkpoint struct {
	Number     int
	Next       map[int32]int64 // by partition of the input
	ProducerID int64
	Epoch      int16
}

// transactionalID alternates. So a restart can commit the checkpoint's transaction, and abort the
// one that came after it.
func (c checkpoint) transactionalID() string { return fmt.Sprint("sink-", c.Number%2) }

// twoPhase is a correct exactly-once sink of the design that Flink has. It flushes a transaction,
// saves its producer id and epoch with the offsets, and then commits it, even after a restart.
func (s service) twoPhase(ctx context.Context) {
	file := filepath.Join(s.address, "checkpoint")
	state := checkpoint{Next: map[int32]int64{}}
	if saved, err := os.ReadFile(file); !errors.Is(err, fs.ErrNotExist) {
		check(json.Unmarshal(must(saved, err), &state))
	}
	// Newer versions of the protocol change the epoch at each commit.
	versions := kgo.MaxVersions(kversion.V3_7_0())
	source := must(kgo.NewClient(s.options(versions)...))
	defer source.Close()
	if state.Number > 0 {
		state.commit(source)
	}
	state.resume(source)
	for ctx.Err() == nil {
		state.Number++
		sink := must(kgo.NewClient(s.options(versions, kgo.TransactionalID(state.transactionalID()), kgo.TransactionTimeout(10*time.Minute))...))
		var err error
		state.ProducerID, state.Epoch, err = sink.ProducerID(work)
		check(err)
		check(sink.BeginTransaction())
		for written, due := 0, time.Now().Add(500*time.Millisecond); written == 0 || time.Now().Before(due); {
			for _, order := range source.PollFetches(ctx).Records() {
				check(sink.ProduceSync(work, kgo.SliceRecord(order.Value)).FirstErr())
				state.Next[order.Partition] = order.Offset + 1
				written++
			}
			if ctx.Err() != nil && written == 0 {
				return
			}
		}
		sink.Close()
		check(os.WriteFile(file+".new", must(json.Marshal(state)), 0o600))
		check(os.Rename(file+".new", file))
		state.commit(source)
	}
}

// resume assigns all partitions of the input, at the checkpoint's offsets.
func (c checkpoint) resume(client *kgo.Client) {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: new("orders")}}
	topic := must(request.RequestWith(work, client)).Topics[0]
	check(kerr.ErrorForCode(topic.ErrorCode))
	offsets := map[int32]kgo.Offset{}
	for _, p := range topic.Partitions {
		offsets[p.Partition] = kgo.NewOffset().At(c.Next[p.Partition])
	}
	client.AddConsumePartitions(map[string]map[int32]kgo.Offset{"orders": offsets})
}

// commit may be repeated: Kafka accepts the commit of a transaction that it has committed.
func (c checkpoint) commit(client *kgo.Client) {
	request := kmsg.NewPtrEndTxnRequest()
	request.TransactionalID, request.ProducerID, request.ProducerEpoch, request.Commit = c.transactionalID(), c.ProducerID, c.Epoch, true
	for {
		response, err := request.RequestWith(work, client)
		if err == nil {
			err = kerr.ErrorForCode(response.ErrorCode)
		}
		if err == nil {
			return
		}
		log.Printf("committing checkpoint %d: %v", c.Number, err)
		if errors.Is(err, kerr.ProducerFenced) || errors.Is(err, kerr.InvalidProducerEpoch) || errors.Is(err, kerr.InvalidTxnState) {
			return // somebody else has ended the transaction, and no retry can help
		}
		time.Sleep(200 * time.Millisecond)
	}
}
