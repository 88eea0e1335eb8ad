package requests

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/history"
)

// driver notes what reaches it.
type driver struct {
	chaos.Cluster
	asked []string
}

func (d *driver) note(what string) ([]history.Evidence, error) {
	d.asked = append(d.asked, what)
	return nil, nil
}

func (d *driver) Inject(context.Context, chaos.Spec) ([]history.Evidence, error) {
	return d.note("inject")
}
func (d *driver) Probe(context.Context, int) ([]history.Evidence, error) { return d.note("probe") }
func (d *driver) Heal(context.Context, int) ([]history.Evidence, error)  { return d.note("heal") }

func (d *driver) HealAll(context.Context) error {
	_, err := d.note("heal all")
	return err
}

// site is a cluster whose connections are pipes.
type site struct {
	chaos.Cluster
	t       *testing.T
	driver  *driver
	faults  *Faults
	arrived chan struct{} // a token for each request that reached a broker
}

func newSite(t *testing.T) *site {
	s := &site{t: t, driver: &driver{}, faults: New(1), arrived: make(chan struct{}, 10)}
	s.Cluster = s.faults.Over(s.driver, func([]int32) []string { return []string{"target"} })
	return s
}

// send writes an EndTxn on a new connection. Its broker hangs up when it has the request.
func (s *site) send(addr string) {
	request := new(kmsg.RequestFormatter).AppendRequest(nil, kmsg.NewPtrEndTxnRequest(), 1)
	c, err := s.faults.Dial(func(context.Context, string, string) (net.Conn, error) {
		ours, brokers := net.Pipe()
		go func() {
			defer brokers.Close()
			if _, err := io.ReadFull(brokers, make([]byte, len(request))); err == nil {
				s.arrived <- struct{}{}
			}
		}()
		return ours, nil
	})(s.t.Context(), "tcp", addr)
	if err != nil {
		s.t.Error(err)
		return
	}
	defer c.Close()
	_, _ = c.Write(request)
	_, _ = io.ReadAll(c)
}

// inject sends one request as soon as the fault is in effect.
func (s *site) inject(kind string) []history.Evidence {
	s.t.Helper()
	go func() {
		synctest.Wait() // until Inject waits for its first hit
		s.send("target")
	}()
	evidence, err := s.Inject(s.t.Context(), spec(kind))
	if err != nil {
		s.t.Fatal(err)
	}
	return evidence
}

func spec(kind string) chaos.Spec {
	return chaos.Spec{ID: 1, Kind: kind, Nodes: []int32{1}, Parameters: chaos.Parameters{Request: history.RequestEndTxn, By: time.Hour}}
}

func says(t *testing.T, evidence []history.Evidence, phase, what string, count int64) {
	t.Helper()
	if len(evidence) != 1 || evidence[0].Phase != phase || !strings.Contains(evidence[0].What, what) || evidence[0].Count != count {
		t.Errorf("%+v, want %s: %q with the count %d", evidence, phase, what, count)
	}
}

func TestEvidenceCountsTheHits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		says(t, s.inject(chaos.RequestDrop), "during", "1 EndTxn request dropped", 1)
		s.send("another broker")
		<-s.arrived
		if evidence, err := s.Probe(t.Context(), 1); evidence != nil || err != nil {
			t.Errorf("without a new hit: %+v, %v", evidence, err)
		}
		s.send("target")
		evidence, _ := s.Probe(t.Context(), 1)
		says(t, evidence, "during", "2 EndTxn requests dropped", 2)
		evidence, _ = s.Heal(t.Context(), 1)
		says(t, evidence, "after", "2 EndTxn requests dropped in all", 2)
		s.send("target")
		if len(s.arrived) != 1 || s.driver.asked != nil {
			t.Errorf("%d requests arrived after the healing; the driver was asked %q", len(s.arrived), s.driver.asked)
		}
	})
}

func TestTheEndOfARunSendsHeldRequestsOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		says(t, s.inject(chaos.RequestLate), "during", "1 EndTxn request held back", 1)
		if len(s.arrived) > 0 {
			t.Fatal("the request was not held")
		}
		if err := s.HealAll(t.Context()); err != nil || len(s.arrived) != 1 || len(s.driver.asked) != 1 {
			t.Errorf("%v: %d requests arrived, and the driver was asked %q", err, len(s.arrived), s.driver.asked)
		}
	})
}

func TestAFaultThatNothingMeetsIsNotConfirmed(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if evidence, err := newSite(t).Inject(ctx, spec(chaos.AnswerDrop)); evidence != nil || err == nil || !strings.Contains(err.Error(), "no EndTxn") {
		t.Errorf("%+v, %v", evidence, err)
	}
}

func TestOtherFaultsAreTheDrivers(t *testing.T) {
	s := newSite(t)
	_, _ = s.Inject(t.Context(), spec(chaos.Kill))
	_, _ = s.Probe(t.Context(), 1)
	_, _ = s.Heal(t.Context(), 1)
	if got := strings.Join(s.driver.asked, ", "); got != "inject, probe, heal" {
		t.Errorf("the driver was asked: %s", got)
	}
}

type stoppingOnDisk struct{ chaos.Cluster }

func (stoppingOnDisk) DataDir() string                      { return "data" }
func (stoppingOnDisk) GracePeriod(chaos.Spec) time.Duration { return time.Minute }
func (stoppingOnDisk) Forced(chaos.Spec) bool               { return true }

func TestTheRunnerStillSeesWhatADriverCan(t *testing.T) {
	c := New(1).Over(stoppingOnDisk{}, nil)
	disk, onDisk := c.(chaos.OnDisk)
	stopper, stops := c.(chaos.Stopper)
	if !onDisk || !stops || disk.DataDir() != "data" || stopper.GracePeriod(chaos.Spec{}) != time.Minute || !stopper.Forced(chaos.Spec{}) {
		t.Error("the driver's disk or its grace period is hidden")
	}
	if _, onDisk := New(1).Over(&driver{}, nil).(chaos.OnDisk); onDisk {
		t.Error("a driver without a disk has got one")
	}
}

func TestEachRequestHasItsKey(t *testing.T) {
	seen := map[int16]bool{}
	for _, r := range history.Requests() {
		key, known := keyOf(r)
		if !known || seen[key] {
			t.Errorf("%s has the key %d, known: %t", r, key, known)
		}
		seen[key] = true
	}
}
