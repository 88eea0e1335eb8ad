package probe

import (
	"context"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/longtest"
)

// lockedController is a node whose first start deadlocks at a JoinGroup, but for what it has
// cached.
type lockedController struct {
	t        *testing.T
	starts   atomic.Int32
	isLocked atomic.Bool
}

func (*lockedController) Running() context.Context { return context.Background() }

func (n *lockedController) Restart(context.Context) ([]string, error) {
	n.starts.Add(1)
	n.isLocked.Store(false)
	return start(n.t, 1).Bootstrap, nil
}

// lockedConn times out at once where the node would not respond.
type lockedConn struct {
	net.Conn
	node *lockedController
}

func (c lockedConn) Write(frame []byte) (int, error) {
	key := kmsg.Key(frame[4])<<8 | kmsg.Key(frame[5])
	if key == kmsg.JoinGroup && c.node.starts.Load() == 1 {
		c.node.isLocked.Store(true)
	}
	isCached := key == kmsg.Metadata || key == kmsg.ApiVersions
	if c.node.isLocked.Load() && !isCached {
		return 0, os.ErrDeadlineExceeded
	}
	return c.Conn.Write(frame)
}

func TestTheProbeGoesOnAfterADeadlockThatSparesMetadata(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	n := &lockedController{t: t}
	s := Server{Prefix: "soak-", Timeout: patient, Disposable: true, Nodes: n}
	s.Bootstrap, _ = n.Restart(t.Context())
	s.Access.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		return lockedConn{conn, n}, err
	}
	r, err := Full(t.Context(), s)
	if got := lines(r, Wrong); err != nil || len(got) != 1 || !strings.Contains(got[0], "takes no more requests") {
		t.Errorf("%q, %v", got, err)
	}
	if !strings.Contains(strings.Join(lines(r, Works), "\n"), "offsets, by time") {
		t.Error("the probe has not gone on")
	}
}
