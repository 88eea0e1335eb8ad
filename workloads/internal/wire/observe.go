package wire

import (
	"bytes"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/bounded"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/tap"
	"soak/workloads/internal/attempt"
)

// observe decodes a request and its answer for the line's log.
func (l *Line) observe(r *tap.Request) func(tap.Answer) {
	if r.Key == int16(kmsg.ApiVersions) {
		return l.observeVersions(r.Version)
	}
	if !attempt.Observed(r.Key) {
		return nil
	}
	req := tap.BodyOf(r)
	if req == nil {
		return nil // no broker reads it either
	}
	addr, invoke := r.Addr, l.site.env.Now()
	end := l.Sent(invoke, req)
	return func(a tap.Answer) {
		e := attempt.Ending{At: l.site.env.Now(), Node: l.site.node(addr), Fate: a.Fate}
		if a.Fate == history.FateLate {
			e.Delivered = invoke + int64(a.Late)
		}
		if resp := req.ResponseKind(); a.Rest != nil && tap.Decode(resp, a.Rest) {
			e.Answer = resp
		}
		if m, ok := e.Answer.(*kmsg.MetadataResponse); ok {
			l.site.learn(m)
		}
		end(e)
	}
}

// observeVersions learns the transaction protocol from the answer that begins each connection.
func (l *Line) observeVersions(version int16) func(tap.Answer) {
	return func(a tap.Answer) {
		resp := kmsg.NewPtrApiVersionsResponse()
		resp.Version = version
		succeeded := bytes.HasPrefix(a.Rest, []byte{0, 0})
		if succeeded && bounded.Response(kmsg.ApiVersions, version, a.Rest) == nil && resp.ReadFrom(a.Rest) == nil { // its header never has tags
			l.current.Store(clientprotocol.CurrentFinalized(resp))
		}
	}
}
