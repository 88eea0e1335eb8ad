package docker

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/netip"
	"testing"

	"github.com/testcontainers/testcontainers-go"

	"soak/chaos"
	"soak/drivers/docker/sidecar"
	"soak/servers"
)

// Two brokers of somebody else may never speak to each other: one link with packets shows that the
// rules work.
func TestALinkWithPacketsShowsTheCutOfAForeignBroker(t *testing.T) {
	broker := func(name, at string) *node {
		return &node{lent: &Container{Name: name, networks: map[string]netip.Addr{"shop": netip.MustParseAddr(at)}}}
	}
	k := &cut{node: broker("kafka-1", "172.18.0.2"), peers: []*node{broker("kafka-2", "172.18.0.3"), broker("kafka-3", "172.18.0.4")}}
	for _, c := range []struct {
		packets map[string]int64
		want    bool
	}{
		{nil, false},
		{map[string]int64{"in kafka-2": 0, "out others": 7}, false},
		{map[string]int64{"in kafka-3": 2}, true},
		{map[string]int64{"out kafka-2": 1}, true},
	} {
		if got := k.carries(sidecar.Report{Packets: c.packets}); got != c.want {
			t.Errorf("%v: %t", c.packets, got)
		}
	}
}

func TestDroppedQuestionsShowTheCutFromANodeThatOnlyAnswers(t *testing.T) {
	c := &cluster{profile: servers.Profile{Silent: true}, engine: answering(t, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"State": {"Running": true}}`)
	})}
	controller := &node{
		of: c, current: &life{ended: make(chan struct{})}, containers: []*testcontainers.DockerContainer{{ID: "c4"}},
		lent: &Container{Name: "n4", networks: map[string]netip.Addr{"run": netip.MustParseAddr("172.18.0.4")}},
	}
	k := &cut{node: &node{of: c, id: 3}, peers: []*node{controller}, spec: chaos.Spec{Kind: chaos.Partition}}
	for dropped, want := range map[int64]string{0: "packets n4→n3", 96: ""} {
		r := sidecar.Report{State: sidecar.Dropping, Packets: map[string]int64{"out n4": dropped}}
		if got := c.missing(t.Context(), k, r); got != want {
			t.Errorf("with %d questions dropped, %q is missing", dropped, got)
		}
	}
}

func TestAFaultIsIdleOnlyIfItsRulesAreSetAndMeetNoPacket(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*cluster, *cut)
		isIdle bool
	}{
		"no packet":          {func(*cluster, *cut) {}, true},
		"a packet":           {func(_ *cluster, k *cut) { k.last.Packets = map[string]int64{"out n2": 1} }, false},
		"no link was used":   {func(c *cluster, _ *cut) { c.linksUsed.Store(false) }, false},
		"no rules":           {func(_ *cluster, k *cut) { k.last.State = sidecar.Passing }, false},
		"a failed sidecar":   {func(_ *cluster, k *cut) { k.lastErr = io.EOF }, false},
		"clients are cut":    {func(_ *cluster, k *cut) { k.clients = true }, false},
		"no packet was lost": {func(_ *cluster, k *cut) { k.spec.Kind = chaos.Loss }, false},
	} {
		c := &cluster{engine: answering(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"State": {"Running": true}}`) })}
		c.linksUsed.Store(true)
		peer := &node{
			of: c, current: &life{ended: make(chan struct{})}, containers: []*testcontainers.DockerContainer{{ID: "c2"}},
			lent: &Container{Name: "n2", networks: map[string]netip.Addr{"run": netip.MustParseAddr("172.18.0.2")}},
		}
		k := &cut{node: &node{of: c, id: 1}, peers: []*node{peer}, last: sidecar.Report{State: sidecar.Dropping}}
		tc.change(c, k)
		if err := c.markIfIdle([]*cut{k}, sidecar.Dropping, context.DeadlineExceeded); errors.Is(err, chaos.ErrIdle) != tc.isIdle {
			t.Errorf("%s: %v", name, err)
		}
		if missing := c.missing(t.Context(), k, sidecar.Report{State: sidecar.Passing}); (missing == "") != tc.isIdle {
			t.Errorf("%s: healing waits for %q", name, missing)
		}
	}
}
