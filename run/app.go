package run

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"soak/chaos/runloop"
	"soak/chaos/runner"
	"soak/history"
	"soak/workloads/app"
)

// testApp is drive for a run that tests an application. The workload steers it.
func (r *Run) testApp(ctx context.Context, h Hooks) error {
	described := *r.Desc.App
	asked := h.End
	s := r.begin(h, r.drive)
	steering, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		select {
		case why := <-asked:
			s.End(why)
		case <-ctx.Done():
			s.Stop()
		case <-s.Done():
		}
		stop()
	}()
	var err error
	if s.Wait(func(now runloop.Status) bool { return now.Phase == runloop.PhaseFaults }) {
		described, err = r.o.App.Run(steering, r.appEnv(s, h), described)
	}
	if _, refused := errors.AsType[*app.StartError](err); refused {
		r.began.Store(false)
	}
	if err != nil {
		s.End("the application's test failed")
	} else {
		s.Conclude()
	}
	<-s.Done()
	r.Desc.App = &described
	return errors.Join(err, s.Err())
}

func (r *Run) appEnv(s *Session, h Hooks) app.Env {
	return app.Env{
		Brokers: s.Addrs(), Options: r.options(), Log: filepath.Join(r.dir(), history.AppLog), Intercept: r.tap.faults.Intercept,
		Record: r.Record, Fault: r.rec.Fault, Say: h.Logf,
		KillNode: func(node int32) (func() (history.Fault, error), error) {
			f, err := s.Break(map[string]string{"kind": "kill", "target": fmt.Sprintf("n%d", node)}, false)
			return func() (history.Fault, error) { return s.Heal(f.ID) }, err
		},
	}
}

// recorder takes what the runner records. An application's workload numbers and records all faults
// itself, as most are its own.
func (r *Run) recorder() runner.Recorder {
	if r.o.App != nil {
		return withoutFaults{r.rec}
	}
	return r.rec
}

type withoutFaults struct{ runner.Recorder }

func (withoutFaults) Fault(history.Fault) {}
