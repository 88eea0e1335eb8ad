package docker

import (
	"slices"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"

	"soak/chaos"
	"soak/servers"
)

func TestAContainerIsStoppedByItsOwnRule(t *testing.T) {
	for _, c := range []struct {
		signal  string
		seconds *int
		grace   time.Duration
		exit    int // of a JVM that stops in order; 0: the container gets no stop
	}{
		{"", nil, 30 * time.Second, 143},
		{"SIGINT", new(300), 5 * time.Minute, 130},
		{"1", new(-1), chaos.LongestStop, 129},
		{"kill", nil, 30 * time.Second, 0},
		{"", new(0), 0, 0},
	} {
		of := kafkaContainer("kafka", "9092", func(r *container.InspectResponse) { r.Config.StopSignal, r.Config.StopTimeout = c.signal, c.seconds })
		if kinds, _ := of.Kinds("localhost:9092", ""); slices.Contains(kinds, chaos.Stop) != (c.exit != 0) {
			t.Errorf("%+v: %v", c, kinds)
		}
		for code, forced := range map[int]bool{c.exit: false, 137: true} {
			n := &node{of: &cluster{profile: servers.Profile{Ended: []int{0, 143}}}, lent: of}
			n.current = &life{of: n, ended: make(chan struct{})}
			n.current.read(code, n.of.profile.Ended)
			close(n.current.ended)
			l, b, stop := &lentLife{life: n.current}, &Borrowed{lent: []*lentNode{{node: n}}}, chaos.Spec{Kind: chaos.Stop, Nodes: []int32{0}}
			if l.StopWithin() != c.grace || b.GracePeriod(stop) != c.grace || b.Forced(stop) != forced || l.InOrder() == forced {
				t.Errorf("%+v, exit code %d: grace %s, forced %t, in order %t", c, code, b.GracePeriod(stop), b.Forced(stop), l.InOrder())
			}
		}
	}
}
