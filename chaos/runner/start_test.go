package runner

import (
	"context"
	"slices"
	"testing"
	"time"

	"soak/history"
)

// waitedFor plays a preparation whose tries end every 15 s, beside a write in each second. It
// returns how long the faults have waited, up to actorStart.
func waitedFor(try func(n int) error, write history.Outcome, latency time.Duration) time.Duration {
	const tryTime = 15 * time.Second
	began := time.Now().UnixNano()
	var waited time.Duration
	now := func() int64 { return began + int64(waited) }
	w := &workloadStart{now: now, note: func(string, ...any) {}, done: func() {}, responses: new(responseTimes), progressAt: began}
	for !w.released.Load() && waited < actorStart {
		waited += time.Second
		w.responses.add(&history.Operation{Produce: new(history.ProduceOp), Outcome: write, Invoke: now() - int64(latency), Complete: now()})
		if waited%tryTime == 0 {
			w.retrying(try(int(waited / tryTime)))
		}
	}
	return waited
}

func TestFaultsWaitForASlowClusterButNotForARequestThatHangs(t *testing.T) {
	hangs := func(int) error { return context.DeadlineExceeded }
	limps := func(n int) error { return []error{nil, context.DeadlineExceeded}[n%2] }
	for name, c := range map[string]struct{ got, want time.Duration }{
		"one request hangs":      {waitedFor(hangs, history.OK, time.Millisecond), hangsAfter},
		"writes are slow too":    {waitedFor(hangs, history.OK, 2*time.Second), actorStart},
		"no write succeeds":      {waitedFor(hangs, history.Failed, time.Millisecond), actorStart},
		"each second try passes": {waitedFor(limps, history.OK, time.Millisecond), actorStart},
	} {
		if c.got != c.want {
			t.Errorf("%s: faults waited %v, want %v", name, c.got, c.want)
		}
	}
}

func TestAWorkloadThatMissesAllFaultsIsReported(t *testing.T) {
	late, tooLate, awaited := &workloadStart{name: "late"}, &workloadStart{name: "too late"}, &workloadStart{name: "awaited"}
	late.overtaken.Store(true)
	tooLate.overtaken.Store(true)
	a := &actors{starts: []*workloadStart{late, tooLate, awaited}}
	if got := a.untested(); got != nil {
		t.Errorf("without faults: %v", got)
	}
	a.markFault()
	late.begun.Store(true)
	a.markFault()
	tooLate.begun.Store(true)
	want := []history.Omission{{Workload: "too late", Why: "the workload too late had not begun when the last fault ended"}}
	if got := a.untested(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
