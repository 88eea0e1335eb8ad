package probe

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
)

// fragile is a node that Metadata v9 crashes.
type fragile struct {
	t       *testing.T
	running context.Context
	starts  int
}

func (n *fragile) Running() context.Context { return n.running }

func (n *fragile) Restart(context.Context) ([]string, error) {
	running, end := context.WithCancelCause(context.Background())
	n.running = running
	n.starts++
	return start(n.t, 1, func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		if kmsg.Key(req.Key()) == kmsg.Metadata && req.GetVersion() == 9 {
			end(errors.New("panic: index out of range"))
		}
		if running.Err() != nil {
			return nil, foreign.ErrClose
		}
		return next(req)
	}, recordsOnly).Bootstrap, nil
}

func TestTheRequestThatCrashesANodeIsBlamed(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	n := &fragile{t: t}
	addrs, _ := n.Restart(t.Context())
	r, err := Full(t.Context(), Server{Bootstrap: addrs, Prefix: "soak-", Timeout: patient, Disposable: true, Nodes: n})
	if got := lines(r, Wrong); err != nil || len(got) != 1 || !strings.Contains(got[0], "Metadata [9]: Metadata crashes a node") || n.starts != 3 {
		t.Errorf("after %d starts: %q, %v", n.starts, got, err)
	}
	for _, x := range r.Results {
		if x.Outcome == Wrong && !strings.Contains(x.Log, "panic") || x.Outcome == NotTested && x.API != "Metadata" {
			t.Errorf("%+v", x)
		}
	}
	if !strings.Contains(strings.Join(lines(r, Works), "\n"), "read, all records") {
		t.Error("the probe has not gone on")
	}
}

func TestARunningServerThatEndsHasItsRequestsNamed(t *testing.T) {
	t.Parallel()
	addrs, _ := (&fragile{t: t}).Restart(t.Context())
	r, err := Full(t.Context(), Server{Bootstrap: addrs, Prefix: "soak-", Timeout: patient, Disposable: true})
	if err != nil || r.Count(Wrong) > 0 || !strings.Contains(r.Cut, "Metadata v9") || strings.Contains(r.Cut, "CreateTopics") {
		t.Errorf("%q, %v", lines(r, Wrong, NotTested), err)
	}
}
