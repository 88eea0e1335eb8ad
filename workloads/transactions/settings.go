// Package transactions is the workload of transactional producers, of read_committed consumers and
// of a consume-transform-produce pipeline, all with franz-go.
//
// It writes to two topics of its own. So the record topics have no markers and no aborted records,
// and a hole in them is still a violation.
package transactions

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/yamlfile"
	"soak/workloads/transactions/script"
	"soak/workloads/workload"
)

// Settings are those of workloads.transactions in a scenario.
type Settings struct {
	Producers   int
	Partitions  int32
	OneBroker   bool // has the only replica of all partitions
	Writes      int  // of a transaction, each to another partition and after the one before
	AtOnce      bool // its writes go out together instead
	Batch       int  // records of a write
	ValueBytes  int
	Pause       time.Duration // before each write, and before the end
	Aborts      int           // percent of the transactions
	Compression []Codec       // producers take them in turn; none: all

	Timeout         time.Duration // of a transaction
	DeliveryTimeout time.Duration // of a write; then its transaction is aborted
	FenceEvery      time.Duration // 0: never
	AbandonEvery    time.Duration // 0: never
	AbandonFirst    time.Duration // after the producer's start; 0: drawn

	Readers  int
	Pipeline int // its members
}

// Codec is a compression of record batches.
type Codec string

var codecs = []Codec{"none", "lz4", "snappy", "zstd", "gzip"}

func parseCodec(text string) (Codec, error) {
	if !slices.Contains(codecs, Codec(text)) {
		return "", fmt.Errorf("unknown compression %q: want none, lz4, snappy, zstd or gzip", text)
	}
	return Codec(text), nil
}

func (c Codec) option() kgo.Opt {
	return kgo.ProducerBatchCompression(map[Codec]kgo.CompressionCodec{
		"none": kgo.NoCompression(), "lz4": kgo.Lz4Compression(), "snappy": kgo.SnappyCompression(),
		"zstd": kgo.ZstdCompression(), "gzip": kgo.GzipCompression(),
	}[c])
}

// Codec is that of a producer, counted from 1.
func (s *Settings) Codec(producer uint32) Codec {
	from := s.Compression
	if len(from) == 0 {
		from = codecs
	}
	return from[int(producer-1)%len(from)]
}

// Together is how many writes go out at a time.
func (s *Settings) Together() int {
	if s.AtOnce {
		return s.Writes
	}
	return 1
}

// Fields implements workload.Settings.
func (s *Settings) Fields(o *yamlfile.Object) {
	yamlfile.Number(o, "producers", &s.Producers, 4, 0, 64)
	yamlfile.Number(o, "partitions", &s.Partitions, 6, 2, 100)
	o.Flag("one_broker", &s.OneBroker)
	yamlfile.Number(o, "writes", &s.Writes, 3, 1, 100)
	o.Flag("at_once", &s.AtOnce)
	yamlfile.Number(o, "batch", &s.Batch, 2, 1, 1000)
	yamlfile.Number(o, "value_bytes", &s.ValueBytes, 128, script.HeaderSize, 64<<10)
	o.Duration("pause", &s.Pause, 50*time.Millisecond, 0, 10*time.Second)
	yamlfile.Number(o, "aborts", &s.Aborts, 30, 1, 99)
	yamlfile.Values(o, "compression", &s.Compression, parseCodec)
	o.Duration("timeout", &s.Timeout, 10*time.Second, time.Second, 15*time.Minute)
	o.Duration("delivery_timeout", &s.DeliveryTimeout, 5*time.Second, 100*time.Millisecond, time.Minute)
	o.Duration("fence_every", &s.FenceEvery, 0, time.Second, 24*time.Hour)
	o.Duration("abandon_every", &s.AbandonEvery, 0, time.Second, 24*time.Hour)
	o.Duration("abandon_first", &s.AbandonFirst, 0, time.Second, 24*time.Hour)
	yamlfile.Number(o, "readers", &s.Readers, 1, 1, 16)
	yamlfile.Number(o, "pipeline", &s.Pipeline, 0, 0, 16)
	if s.Writes > int(s.Partitions) {
		o.Fail("writes", fmt.Sprintf("partitions: %d", s.Writes), "writes: %d, but each goes to another of %d partitions", s.Writes, s.Partitions)
	}
	if s.AbandonFirst > 0 && s.AbandonEvery == 0 {
		o.Fail("abandon_first", "add abandon_every: 40s", "abandon_first: without abandon_every, no transaction is abandoned")
	}
	if length := time.Duration(s.Writes/s.Together()+1) * s.Pause; length >= s.Timeout {
		o.Fail("pause", "a shorter pause, or a longer timeout", "pause: a transaction would take %s, and time out after %s", length, s.Timeout)
	}
}

// On implements workload.Settings.
func (s *Settings) On() bool { return s.Producers > 0 || s.Pipeline > 0 }

// Explain implements workload.Settings.
func (s *Settings) Explain() string {
	var parts []string
	if s.Producers > 0 {
		parts = append(parts, fmt.Sprintf("%d transactional producers, %d partitions a transaction, %d %% aborted", s.Producers, s.Writes, s.Aborts))
		if s.FenceEvery > 0 {
			parts = append(parts, fmt.Sprintf("each is fenced by a successor every %s", s.FenceEvery))
		}
		if s.AbandonEvery > 0 {
			parts = append(parts, fmt.Sprintf("one leaves a transaction to time out every %s", s.AbandonEvery))
		}
		if s.AbandonFirst > 0 {
			parts[len(parts)-1] += fmt.Sprintf(", the first after %s", s.AbandonFirst)
		}
	}
	if s.Pipeline > 0 {
		parts = append(parts, fmt.Sprintf("a pipeline of %d members copies the first topic exactly once", s.Pipeline))
	}
	return strings.Join(parts, "; ")
}

// Requires implements workload.Requiring.
func (s *Settings) Requires() []workload.Feature {
	if s.Pipeline > 0 {
		return []workload.Feature{workload.Transactions, workload.Groups}
	}
	return []workload.Feature{workload.Transactions}
}

// leastTransactions is how many must end as they were meant to, for a run to prove anything.
const leastTransactions = 20

// Payloads implements workload.Recording.
func (s *Settings) Payloads() []history.PayloadUse {
	uses := []history.PayloadUse{
		{Kind: history.KindTransaction, Minimum: leastTransactions},
		{Kind: history.KindTxnRequest}, {Kind: history.KindTxnRead}, {Kind: history.KindStableOffsets},
	}
	if s.Pipeline > 0 {
		for _, kind := range []history.PayloadKind{
			history.KindMember, history.KindGroupRequest, history.KindAssignment, history.KindDelivery,
			history.KindOffsetCommit, history.KindOffsetFetch, history.KindGroupEnd,
		} {
			uses = append(uses, history.PayloadUse{Kind: kind})
		}
	}
	return uses
}

// Names implements workload.Naming.
func (s *Settings) Names(prefix string) (n workload.Names) {
	if s.Producers > 0 {
		n.Topics, n.TransactionalIDs = []string{prefix + script.TxnName}, []string{prefix + script.TxnName + "-…"}
	}
	if s.Pipeline > 0 {
		n.Topics, n.Groups = append(n.Topics, prefix+script.OutputName), []string{prefix + script.PipelineName}
		n.TransactionalIDs = append(n.TransactionalIDs, prefix+script.PipelineName+"-…")
	}
	return n
}

// MostPerSecond implements workload.Writing. Only their pauses hold producers back. The pipeline
// writes no more records than its input has.
func (s *Settings) MostPerSecond() (records, bytes float64) {
	if s.Producers == 0 {
		return 0, 0
	}
	pauses := s.Writes/s.Together() + 1
	records = float64(s.Producers*s.Writes*s.Batch) / (float64(pauses) * s.Pause.Seconds())
	return records, records * float64(s.ValueBytes)
}
