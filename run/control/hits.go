package control

import (
	"context"
	"errors"
	"slices"
	"time"

	"soak/history"
)

const (
	// awaitTime bounds one wait for a hit, so that a caller who has left frees its connection.
	awaitTime = 10 * time.Second
	// maxEnded bounds the faults that a status shows after their end.
	maxEnded = 3
)

// hitting is a Cluster with faults of requests, as a *run.Session is.
type hitting interface {
	AwaitHit(ctx context.Context, id int) (history.Fault, error)
	Ended() []history.Fault
}

// await answers with the fault once it has hit, and without one if it is still waiting.
func (s *Server) await(id int) reply {
	c, can := s.cluster.(hitting)
	if !can {
		return failed(refused("", "cluster %s has no faults of requests", s.info.ID))
	}
	ctx, cancel := context.WithTimeout(context.Background(), awaitTime)
	defer cancel()
	switch f, err := c.AwaitHit(ctx, id); {
	case errors.Is(err, context.DeadlineExceeded):
		return reply{}
	case err != nil:
		return failed(err)
	default:
		return reply{Faults: s.stand(f)}
	}
}

// lastHitting are the newest faults of requests that have ended.
func (s *Server) lastHitting() []history.Fault {
	c, can := s.cluster.(hitting)
	if !can {
		return nil
	}
	ended := slices.DeleteFunc(c.Ended(), func(f history.Fault) bool { return f.Request == "" || f.Healed == 0 })
	return ended[max(0, len(ended)-maxEnded):]
}

// AskHit returns as soon as a fault of requests has hit its first request or answer. It fails if
// the fault ends before that.
func AskHit(ctx context.Context, i Info, id int) (FaultStatus, error) {
	for {
		r, err := call(ctx, i, controlRequest{Op: opAwait, Fault: id})
		if err != nil {
			return FaultStatus{}, err
		}
		if len(r.Faults) > 0 {
			return r.Faults[0], nil
		}
	}
}
