// Package transactions is the workload of transactional producers, of read_committed consumers and
// of a consume-transform-produce pipeline. Its real clients use franz-go, and its simulated ones
// are in internal/script. Only package catalogue imports it.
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
	"soak/history/kafkabugs"
	simactor "soak/workloads/internal/actor"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "transactions", New: func() workload.Settings { return new(settings) },
	Simulated: true, Attached: true, Topics: []string{script.TxnName, script.OutputName},
	DrawSimulated: workload.Draw{OneIn: 4, Settings: drawSimulated},
	DrawReal:      workload.Draw{OneIn: 3, Settings: drawReal},
}

// settings are those of workloads.transactions in a scenario.
type settings struct{ script.Config }

func parseCodec(text string) (script.Codec, error) {
	if !slices.Contains(script.Codecs, script.Codec(text)) {
		return "", fmt.Errorf("unknown compression %q: want none, lz4, snappy, zstd or gzip", text)
	}
	return script.Codec(text), nil
}

func compression(c script.Codec) kgo.Opt {
	return kgo.ProducerBatchCompression(map[script.Codec]kgo.CompressionCodec{
		"none": kgo.NoCompression(), "lz4": kgo.Lz4Compression(), "snappy": kgo.SnappyCompression(),
		"zstd": kgo.ZstdCompression(), "gzip": kgo.GzipCompression(),
	}[c])
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	workload.Number(o, "producers", &s.Producers, 4, 0, 64)
	workload.Number(o, "partitions", &s.Partitions, 6, 2, 100)
	o.Flag("one_broker", &s.OneBroker)
	workload.Number(o, "writes", &s.Writes, 3, 1, 100)
	o.Flag("at_once", &s.AtOnce)
	workload.Number(o, "batch", &s.Batch, 2, 1, 1000)
	workload.Number(o, "value_bytes", &s.ValueBytes, 128, script.HeaderSize, 64<<10)
	o.Duration("pause", &s.Pause, 50*time.Millisecond, 0, 10*time.Second)
	workload.Number(o, "aborts", &s.Aborts, 30, 1, 99)
	workload.Values(o, "compression", &s.Compression, parseCodec)
	o.Duration("timeout", &s.Timeout, 10*time.Second, time.Second, 15*time.Minute)
	o.Duration("delivery_timeout", &s.DeliveryTimeout, 5*time.Second, 100*time.Millisecond, time.Minute)
	o.Duration("fence_every", &s.FenceEvery, 0, time.Second, 24*time.Hour)
	o.Duration("abandon_every", &s.AbandonEvery, 0, time.Second, 24*time.Hour)
	o.Duration("abandon_first", &s.AbandonFirst, 0, time.Second, 24*time.Hour)
	workload.Number(o, "readers", &s.Readers, 1, 1, 16)
	workload.Number(o, "pipeline", &s.Pipeline, 0, 0, 16)
	workload.Number(o, "aged", &s.Aged, 0, 0, 2*len(agedPlans))
	if s.Aged > 0 && s.Producers == 0 {
		o.Fail("aged", "producers: 1", "aged: these ids write to the topic of the producers, and there are none")
	}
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
func (s *settings) On() bool { return s.Producers > 0 || s.Pipeline > 0 }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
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
	if s.Aged > 0 {
		parts = append(parts, fmt.Sprintf("%d more ids are driven to their last epoch before the first fault", s.Aged))
	}
	if s.Pipeline > 0 {
		parts = append(parts, fmt.Sprintf("a pipeline of %d members copies the first topic exactly once", s.Pipeline))
	}
	return strings.Join(parts, "; ")
}

// Requires implements workload.Requiring.
func (s *settings) Requires() []workload.Feature {
	if s.Pipeline > 0 {
		return []workload.Feature{workload.Transactions, workload.Groups}
	}
	return []workload.Feature{workload.Transactions}
}

// leastTransactions is how many must end as they were meant to, for a run to prove anything.
const leastTransactions = 20

// Payloads implements workload.Recording.
func (s *settings) Payloads() []history.PayloadUse {
	uses := []history.PayloadUse{
		{Kind: history.KindTransaction, Minimum: leastTransactions},
		{Kind: history.KindTxnRequest}, {Kind: history.KindTxnRead}, {Kind: history.KindStableOffsets},
	}
	if s.Aged > 0 {
		half := int64(s.Aged+1) / 2 // a fault may spoil the one chance that an id has
		uses = append(uses, history.PayloadUse{Kind: history.KindLastEpoch, Minimum: half})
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
func (s *settings) Names(prefix string) (n workload.Names) {
	if s.Producers > 0 {
		n.Topics, n.TransactionalIDs = []string{prefix + script.TxnName}, []string{prefix + script.TxnName + "-…"}
		n.Partitions = map[string]int32{prefix + script.TxnName: s.Partitions}
	}
	if s.Pipeline > 0 {
		n.Topics, n.Groups = append(n.Topics, prefix+script.OutputName), []string{prefix + script.PipelineName}
		n.TransactionalIDs = append(n.TransactionalIDs, prefix+script.PipelineName+"-…")
	}
	return n
}

// MostPerSecond implements workload.Writing. Only their pauses hold producers back. The pipeline
// writes no more records than its input has.
func (s *settings) MostPerSecond() (records, bytes float64) {
	if s.Producers == 0 {
		return 0, 0
	}
	pauses := s.Writes/s.Together() + 1
	records = float64(s.Producers*s.Writes*s.Batch) / (float64(pauses) * s.Pause.Seconds())
	return records, records * float64(s.ValueBytes)
}

// Avoid implements workload.Avoiding.
func (s *settings) Avoid(t kafkabugs.Trigger) workload.Settings {
	c := *s
	if t == kafkabugs.CompressedTransactions {
		c.Compression = []script.Codec{"none"}
	}
	if t == kafkabugs.FencedProducers {
		c.FenceEvery = 0
	}
	if t == kafkabugs.LateWrites { // some of these ids speak the older protocol to every server
		c.Aged = 0
	}
	return &c
}

// AtLimits implements workload.Ageing. Ids age side by side, so three take little longer than one.
func (s *settings) AtLimits() workload.Settings {
	c := *s
	if c.Producers > 0 {
		c.Aged = max(c.Aged, 3)
	}
	return &c
}

// Preparation implements workload.Preparing. Each epoch is a write to the coordinator's log.
func (s *settings) Preparation() time.Duration {
	if s.Aged == 0 {
		return 0
	}
	return time.Minute + time.Duration(s.Aged)*15*time.Second
}

// Simulate implements actor.Simulating.
func (s *settings) Simulate(env *simactor.Env) simactor.Actor {
	return script.Simulate(env, &s.Config)
}
