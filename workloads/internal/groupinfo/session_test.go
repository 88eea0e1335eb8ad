package groupinfo

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// server is a coordinator that knows no member.
type server struct {
	shortest, longest time.Duration
	loading           int // so many joins come too early
}

func (s *server) Request(_ context.Context, req kmsg.Request) (kmsg.Response, error) {
	code, session := kerr.UnknownMemberID.Code, time.Duration(req.(*kmsg.JoinGroupRequest).SessionTimeoutMillis)*time.Millisecond
	if s.loading--; s.loading >= 0 {
		code = kerr.CoordinatorLoadInProgress.Code
	} else if session < s.shortest || session > s.longest {
		code = kerr.InvalidSessionTimeout.Code
	}
	return &kmsg.JoinGroupResponse{ErrorCode: code}, nil
}

func TestClassicMembersTakeTheNearestSessionThatTheClusterAllows(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		server       server
		wanted, want time.Duration
	}{
		{server{shortest: s, longest: time.Hour}, 2500 * time.Millisecond, 2500 * time.Millisecond},
		{server{shortest: 6 * s, longest: time.Hour, loading: 1}, 3 * s, 6 * s},
		{server{shortest: 6 * s, longest: 20 * s}, 30 * s, 20 * s},
		{server{shortest: 30 * s, longest: 45 * s}, 6 * s, 30 * s},
		{server{shortest: 2 * time.Minute, longest: time.Hour}, 3 * s, 0},
	} {
		if got, err := NearestSession(t.Context(), &c.server, "g", c.wanted, time.Minute); got != c.want || err != nil {
			t.Errorf("%+v: got %v, %v", c, got, err)
		}
	}
}
