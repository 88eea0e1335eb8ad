package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/chaos/runloop"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/workloads/catalogue"
	"soak/workloads/workload"
)

// probe is a workload and its own actor. It notes its steps, and goes wrong as it is told.
type probe struct {
	flaw  string
	steps []string
	env   *workload.Env
}

type probeOp struct {
	history.AutoCreateOp
	kind history.PayloadKind
}

func (p *probeOp) PayloadKind() history.PayloadKind { return p.kind }

func probeOperation(kind history.PayloadKind) *history.Operation {
	return &history.Operation{Outcome: history.OK, Tagged: history.Tag(&probeOp{kind: kind})}
}

func (p *probe) Fields(o *yamlfile.Object)    { o.Word("flaw", &p.flaw) }
func (*probe) On() bool                       { return true }
func (*probe) Explain() string                { return "a probe" }
func (*probe) Payloads() []history.PayloadUse { return []history.PayloadUse{{Kind: "probe"}} }

func (*probe) Send(_ context.Context, _ *workload.Env, op *history.Operation) { op.ID = "sent" }

func (p *probe) Actor(env *workload.Env) (workload.Actor, error) {
	p.env = env
	return p, p.step("new")
}

func (p *probe) step(name string) error {
	if p.steps = append(p.steps, name); name == p.flaw {
		return errors.New("broken " + name)
	}
	return nil
}

func (p *probe) Run(ctx context.Context) error {
	if err := p.step("run"); err != nil {
		return err
	}
	switch p.flaw {
	case "empty":
		p.env.Record(&history.Operation{Outcome: history.OK})
	case "gives-up":
		return nil
	case "refused", "loading", "slow-cluster":
		for workload.Sleep(ctx, time.Second) {
			p.env.Retrying(startErrors[p.flaw])
		}
	case "undeclared":
		p.env.Record(probeOperation("other"))
	}
	<-ctx.Done()
	return ctx.Err()
}

var startErrors = map[string]error{
	"refused": kerr.PolicyViolation, "loading": kerr.CoordinatorLoadInProgress, "slow-cluster": context.DeadlineExceeded,
}

// Started is never closed.
func (*probe) Started() <-chan struct{} { return nil }

func (p *probe) Finish(ctx context.Context) error {
	if p.flaw == "slow" {
		<-ctx.Done()
		return ctx.Err()
	}
	p.env.Record(probeOperation("probe"))
	return p.step("finish")
}

func (p *probe) Close(ctx context.Context) error { return errors.Join(ctx.Err(), p.step("close")) }

var registerProbe = sync.OnceFunc(func() {
	catalogue.Register(workload.Kind{Name: "probe", New: func() workload.Settings { return new(probe) }})
})

// probeRun has a second of load, and ends when the actors have finished.
func probeRun(t *testing.T, flaw string) (*harness, *probe) {
	registerProbe()
	s, err := scenario.Parse("probe.yaml", []byte("topics: [{name: t, partitions: 1}]\nworkloads: {probe: {flaw: "+flaw+"}}"))
	if err != nil {
		t.Fatal(err)
	}
	var loop *script
	loading := false
	loop = newScript(func(_ int64, in runloop.Input) {
		switch in.(type) {
		case runloop.ClusterStarted:
			loop.do(runloop.EnterPhase{Name: runloop.PhaseSteady}, runloop.Invoke{Op: probeOperation("probe")})
		case runloop.ActorsStarted:
			loading = true
			loop.wakeIn(time.Second)
		case runloop.Tick:
			if loading {
				loading = false
				loop.do(runloop.EnterPhase{Name: runloop.PhaseDrain}, runloop.FinishActors{})
			}
		case runloop.ActorsFinished, runloop.EndNow:
			loop.do(runloop.Finished{})
		}
	})
	h := newHarness(loop)
	h.o.Workloads = s.Workloads
	return h, s.Workloads.Active()[0].Settings.(*probe)
}

func TestAnActorIsClosedHoweverItGoes(t *testing.T) {
	for _, c := range []struct{ flaw, steps, ops, err string }{
		{"none", "new run finish close", "sent probe.1", "<nil>"},
		{"new", "new", "sent", "the workload probe: broken new"},
		{"run", "new run close", "sent", "the workload probe: broken run"},
		{"finish", "new run finish close", "sent probe.1", "broken finish"},
		{"close", "new run finish close", "sent probe.1", "broken close"},
		{"slow", "new run close", "sent", "deadline exceeded"},
		{"empty", "new run close", "sent", "of 0 kinds"},
		{"undeclared", "new run close", "sent", `do not list the kind "other"`},
	} {
		synctest.Test(t, func(t *testing.T) {
			h, p := probeRun(t, c.flaw)
			err := h.run(t.Context())
			var ids []string
			for _, op := range h.recorder.ops {
				ids = append(ids, op.ID)
			}
			if !strings.Contains(fmt.Sprint(err), c.err) || !slices.Equal(p.steps, strings.Fields(c.steps)) || !slices.Equal(ids, strings.Fields(c.ops)) {
				t.Errorf("got steps %v, operations %v and %v; want %+v", p.steps, ids, err, c)
			}
			h.cluster.endsHealedAndClosed(t)
		})
	}
}

func TestAnInterruptDoesNotWaitForAnActorToFinish(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, p := probeRun(t, "slow")
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		if err := h.run(ctx); err != nil || h.took > 3*time.Second || !slices.Contains(p.steps, "close") {
			t.Errorf("took %v with the steps %v: %v", h.took, p.steps, err)
		}
	})
}

func TestFaultsWaitOnlyForAWorkloadThatMayStillBegin(t *testing.T) {
	for flaw, want := range map[string]time.Duration{
		"gives-up": 0, "refused": 3 * time.Second, "loading": 31 * time.Second, "slow-cluster": actorStart,
	} {
		synctest.Test(t, func(t *testing.T) {
			h, _ := probeRun(t, flaw)
			began := time.Now()
			var waited time.Duration
			var loop *script
			loop = newScript(func(_ int64, in runloop.Input) {
				switch in.(type) {
				case runloop.ClusterStarted:
					loop.do(runloop.EnterPhase{Name: runloop.PhaseSteady})
				case runloop.ActorsReady:
					waited = time.Since(began)
					loop.do(runloop.Finished{})
				}
			})
			h.o.Loop = loop
			if err := h.run(t.Context()); err != nil || waited.Round(time.Second) != want {
				t.Errorf("%s: faults waited %v, want %v; error %v", flaw, waited, want, err)
			}
		})
	}
}
