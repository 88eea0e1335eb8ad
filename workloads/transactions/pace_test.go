package transactions

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/transactions/internal/script"
)

// sessionBounds is a coordinator that takes these sessions. The zero value never answers.
type sessionBounds struct{ shortest, longest time.Duration }

func (b sessionBounds) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if b.longest == 0 {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if asked := time.Duration(req.(*kmsg.JoinGroupRequest).SessionTimeoutMillis) * time.Millisecond; asked < b.shortest || asked > b.longest {
		return &kmsg.JoinGroupResponse{ErrorCode: kerr.InvalidSessionTimeout.Code}, nil
	}
	return &kmsg.JoinGroupResponse{ErrorCode: kerr.UnknownMemberID.Code}, nil
}

func TestThePipelineKeepsToBothBoundsOfSessions(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		bounds sessionBounds
		want   time.Duration
		note   string
	}{
		{sessionBounds{6 * s, time.Hour}, 6 * s, ""},
		{sessionBounds{30 * s, 45 * s}, 30 * s, "sessions of 30s"},
		{sessionBounds{s, s}, s, "sessions of 1s"},
		{sessionBounds{2 * time.Minute, time.Hour}, 6 * s, "cannot be tested: the cluster refuses every session of up to 1m0s (group.min.session.timeout.ms"},
		{sessionBounds{}, 6 * s, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			var note string
			p := paceOf(t.Context(), c.bounds, "g", func(format string, args ...any) { note += fmt.Sprintf(format, args...) })
			if p.session != c.want || !strings.Contains(note, c.note) || (note == "") != (c.note == "") {
				t.Errorf("%+v: a session of %v, and the note %q", c, p.session, note)
			}
			stall := p.outlasting(script.Stall)
			if stall <= p.session || 2*stall > p.troubleEvery() || 3*p.heartbeat() > p.session {
				t.Errorf("a session of %v has stalls of %v every %v, and heartbeats every %v", p.session, stall, p.troubleEvery(), p.heartbeat())
			}
		})
	}
}
