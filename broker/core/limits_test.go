package core

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
)

func TestAFullCoordinatorWarnsOnceAMinuteAndCountsAll(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, nil)
	c.waitReady()
	id := coordinatorOf(c, 0, "g")
	const groupMaxSize = 81
	tooLarge := func() {
		req := &kmsg.JoinGroupRequest{Version: 3, Group: "g", SessionTimeoutMillis: 6000, ProtocolType: "consumer",
			Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: make([]byte, 1<<20)}}}
		if code := persist(c, func() int16 { return call[*kmsg.JoinGroupResponse](c, id, req).ErrorCode }); code != groupMaxSize {
			t.Fatalf("code %d", code)
		}
	}
	tooLarge()
	tooLarge()
	if len(c.full) != 1 || !strings.HasSuffix(c.full[0], "the limit is 1048576 bytes of a group's members") {
		t.Errorf("warnings: %q", c.full)
	}
	c.run(time.Minute)
	tooLarge()
	if s := c.nodes[id].core.Stats(); len(c.full) != 2 || s.RefusedAtLimits != 3 {
		t.Errorf("%d warnings, and %d refusals", len(c.full), s.RefusedAtLimits)
	}
	p := newTxnClient(c, "tx", true, time.Minute)
	if s := c.nodes[p.coordinator()].core.Stats(); s.TransactionalIDs != 1 || s.OpenTransactions != 0 {
		t.Errorf("%+v", s)
	}
}
