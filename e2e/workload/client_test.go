package workload_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"soak/history"
	"soak/internal/yamlfile"
	"soak/workloads/workload"
)

// Settings are those of the workload ends, which asks for the end offsets of the record topics.
type Settings struct {
	Every   time.Duration
	Minimum int64
}

func (s *Settings) Fields(o *yamlfile.Object) {
	o.Duration("every", &s.Every, time.Second, 0, time.Hour)
	yamlfile.Number(o, "minimum", &s.Minimum, 1, 1, 1<<40)
}

func (s *Settings) On() bool { return s.Every > 0 }

func (s *Settings) Explain() string { return fmt.Sprintf("asks for all end offsets every %s", s.Every) }

func (s *Settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: KindEnd, Minimum: s.Minimum}}
}

func (s *Settings) Actor(env *workload.Env) (workload.Actor, error) {
	client, err := env.NewClient()
	if err != nil {
		return nil, err
	}
	return &asker{env: env, every: s.Every, admin: kadm.NewClient(client)}, nil
}

type asker struct {
	env   *workload.Env
	every time.Duration
	admin *kadm.Client
}

func (a *asker) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(a.every):
			a.ask(ctx, false)
		}
	}
}

func (a *asker) Finish(ctx context.Context) error {
	a.ask(ctx, true)
	return nil
}

func (a *asker) Close(context.Context) error {
	a.admin.Close()
	return nil
}

func (a *asker) ask(ctx context.Context, final bool) {
	for _, t := range a.env.Topics {
		invoke := a.env.Now()
		ends, failed := a.admin.ListEndOffsets(ctx, t.Name)
		if errors.Is(ctx.Err(), context.Canceled) { // the cluster is not to blame
			return
		}
		for p := range t.Partitions {
			end, found := ends.Lookup(t.Name, p)
			op := &history.Operation{
				Client: "ends", Invoke: invoke, Complete: a.env.Now(), Outcome: history.OK,
				Tagged: history.Tag(&EndOp{Topic: t.Name, Partition: p, Final: final, End: end.Offset}),
			}
			if !found || end.Err != nil {
				op.Outcome, op.Error = history.Failed, cmp.Or(end.Err, failed, errors.New("no answer")).Error()
			}
			a.env.Record(op)
		}
	}
}
