// Package searched has the clusters that the search sends its requests to. [Virtual] is the
// reference broker inside this process, in virtual time. [Real] is nodes of any server, as
// processes or containers. Package run makes them, for the search and for the probe.
//
//	second, err := searched.Embedded(searched.Shape{Brokers: 3, Seed: 7, Now: time.Now()})
//	report, err := search.Run(ctx, search.Options{Server: server, Second: second})
//
// It judges no response, and repeats no request of its caller.
package searched

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/protocol/internal/rawconn"
	"soak/protocol/search"
)

var formatter = kmsg.NewRequestFormatter(kmsg.FormatterClientID(search.ClientID))

// numbers are 1 to n.
func numbers(n int) []int32 {
	all := make([]int32, n)
	for i := range all {
		all[i] = int32(i + 1)
	}
	return all
}

// requests are those of one connection that await a response.
type requests struct {
	last int32 // correlation id
	open []openRequest
}

type openRequest struct {
	correlation int32
	response    kmsg.Response // empty
}

// encode returns the frame of a request, and expects its response.
func (r *requests) encode(req kmsg.Request) []byte {
	r.last++
	if produce, is := req.(*kmsg.ProduceRequest); !is || produce.Acks != 0 {
		r.open = append(r.open, openRequest{r.last, req.ResponseKind()})
	}
	return formatter.AppendRequest(make([]byte, 0, 256), req, r.last)
}

// settle has decode read a response that has arrived, as that to the oldest request.
func (r *requests) settle(decode func(empty kmsg.Response, correlation int32) error) (kmsg.Response, error) {
	if len(r.open) == 0 {
		return nil, fmt.Errorf("%w: no request awaits one", search.ErrUnreadable)
	}
	oldest := r.open[0]
	r.open = r.open[1:]
	err := decode(oldest.response, oldest.correlation)
	if rawconn.OnlyExtraBytes(err) {
		return oldest.response, search.ErrExtraBytes
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", search.ErrUnreadable, err)
	}
	return oldest.response, nil
}

// exchange is for a connection on which no request awaits a response.
func exchange(ctx context.Context, c search.Conn, req kmsg.Request, patience time.Duration) (kmsg.Response, error) {
	if err := c.Send(req); err != nil {
		return nil, err
	}
	return c.Await(ctx, patience)
}
