package gen

import (
	"testing"
	"time"

	"soak/history"
	"soak/internal/kafka/operror"
)

func TestProducersFallBackOnlyFromAConstantRefusal(t *testing.T) {
	const (
		final     = "INVALID_TRANSACTION_TIMEOUT (50) " + operror.IDRefused
		retriable = "COORDINATOR_LOAD_IN_PROGRESS (14) " + operror.IDRefused
	)
	for name, c := range map[string]struct {
		refusal          string
		from, to         time.Duration
		sparesPipelined  bool
		library, ownKind bool // they still write in the end
	}{
		"all are refused":         {final, 0, time.Hour, false, false, false},
		"franz-go is refused":     {final, 0, time.Hour, true, false, true},
		"a coordinator loads":     {retriable, 0, 20 * time.Second, false, true, true},
		"it never ends its load":  {retriable, 0, time.Hour, false, false, false},
		"ids were given at first": {final, time.Second, time.Hour, false, true, true},
	} {
		p, err := NewProduce(ProduceConfig{
			Topics: []Topic{{Name: "t", Partitions: 1}}, Rate: 10, Producers: 4, Batch: 1, Idempotent: true, Lifetime: int64(5 * time.Second),
		})
		if err != nil {
			t.Fatal(err)
		}
		var library, ownKind bool
		for now := time.Duration(0); now < time.Minute; now += 100 * time.Millisecond {
			ops, _ := p.Next(int64(now))
			for _, op := range ops {
				q := op.Produce
				isPipelined := Pipelined(q.Producer, q.Incarnation)
				isSpared := !q.Idempotent || isPipelined && c.sparesPipelined
				if op.Complete, op.Outcome = int64(now), history.OK; !isSpared && c.from <= now && now < c.to {
					op.Outcome, op.Error = history.Failed, c.refusal
				}
				if q.Idempotent && now > 45*time.Second {
					library, ownKind = library || !isPipelined, ownKind || isPipelined
				}
				p.Done(int64(now), op)
			}
		}
		if hasGap := p.Gaps() != nil; library != c.library || ownKind != c.ownKind || hasGap == c.ownKind || !c.library && !hasGap && p.Notes() == nil {
			t.Errorf("%s: franz-go writes: %v, pipelined producers: %v; gaps %v", name, library, ownKind, p.Gaps())
		}
	}
}
