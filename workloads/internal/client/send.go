package client

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/lane"
)

// Send sends a request once, and gives the response its type R. After an error the response is
// empty, not nil, so that the caller may read it first.
func Send[R any, P interface {
	*R
	kmsg.Response
}](t lane.Client, node int32, req kmsg.Request, timeout time.Duration) (P, error) {
	resp, err := t.Ask(node, req, timeout)
	if err != nil {
		return new(R), err
	}
	return resp.(P), nil
}
