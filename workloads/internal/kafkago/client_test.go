package kafkago

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	wire "github.com/segmentio/kafka-go/protocol"
	"github.com/segmentio/kafka-go/protocol/apiversions"
	"github.com/segmentio/kafka-go/protocol/produce"
	"github.com/segmentio/kafka-go/protocol/saslauthenticate"
	"github.com/segmentio/kafka-go/protocol/saslhandshake"

	"soak/workloads/connect"
)

const session = 10 * time.Second

// broker wants a login, and hangs up on a write after the session's end, as Kafka does.
type broker struct {
	silentAt      wire.ApiKey // the request that it never answers
	logins, wrote atomic.Int32
}

func (b *broker) serve(nc net.Conn) {
	defer nc.Close()
	var expires time.Time
	for in := wire.NewConn(nc, ""); ; {
		version, id, _, req, err := wire.ReadRequest(in)
		if err != nil {
			return
		}
		var resp wire.Message
		switch req := req.(type) {
		case *apiversions.Request:
			resp = &apiversions.Response{ApiKeys: []apiversions.ApiKeyResponse{
				{ApiKey: int16(wire.Produce), MaxVersion: 12},
				{ApiKey: int16(wire.SaslHandshake), MaxVersion: 1},
				{ApiKey: int16(wire.SaslAuthenticate), MaxVersion: 2},
			}}
		case *saslhandshake.Request:
			resp = &saslhandshake.Response{}
		case *saslauthenticate.Request:
			resp = &saslauthenticate.Response{ErrorCode: 58, ErrorMessage: string(req.AuthBytes)}
			if string(req.AuthBytes) == "right" {
				b.logins.Add(1)
				expires, resp = time.Now().Add(session), &saslauthenticate.Response{SessionLifetimeMs: session.Milliseconds()}
			}
		case *produce.Request:
			if time.Now().After(expires) {
				return
			}
			b.wrote.Add(1)
			resp = &produce.Response{Topics: []produce.ResponseTopic{{Topic: "t", Partitions: []produce.ResponsePartition{{}}}}}
		}
		if req.ApiKey() != b.silentAt && wire.WriteResponse(nc, version, id, resp) != nil {
			return
		}
	}
}

type oneStep struct{}

func (oneStep) Challenge([]byte) (bool, []byte, error) { return true, nil, nil }

func (b *broker) client(t *testing.T, password string) *Client {
	return New(t.Context(), connect.Access{
		Dial: func(context.Context, string, string) (net.Conn, error) {
			ours, theirs := net.Pipe()
			go b.serve(theirs)
			return ours, nil
		},
		Login: &connect.Login{Mechanism: "PLAIN", Begin: func(context.Context, string) (connect.Exchange, []byte, error) {
			return oneStep{}, []byte(password), nil
		}},
	}, time.Second)
}

var batch = Batch{Topic: "t", Acks: -1, Values: [][]byte{{1}}}

func TestWritesOutliveTheSASLSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &broker{silentAt: wire.Fetch}
		c := b.client(t, "right")
		for i := range 30 {
			if _, err := c.Produce(t.Context(), "pipe:1", batch); err != nil {
				t.Fatalf("write %d: %v", i, err)
			}
			time.Sleep(session / 10) // virtual time
		}
		if n := b.logins.Load(); n != 5 {
			t.Errorf("%d logins, want 5: one connection serves for half a session", n)
		}
	})
}

func TestOnlyAWriteThatNeverLeftIsNotSent(t *testing.T) {
	for name, tc := range map[string]struct {
		password string
		silentAt wire.ApiKey
		wrote    int32
	}{
		"wrong password":     {"s3cret", wire.Fetch, 0},
		"no versions":        {"right", wire.ApiVersions, 0},
		"login hangs":        {"right", wire.SaslAuthenticate, 0},
		"no acknowledgement": {"right", wire.Produce, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := &broker{silentAt: tc.silentAt}
			_, err := b.client(t, tc.password).Produce(t.Context(), "pipe:1", batch)
			if err == nil || b.wrote.Load() != tc.wrote || errors.Is(err, ErrNotSent) != (tc.wrote == 0) || strings.Contains(err.Error(), tc.password) {
				t.Errorf("%s: %v after %d writes", name, err, b.wrote.Load())
			}
		})
	}
}
