package kafkago

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/segmentio/kafka-go"
	wire "github.com/segmentio/kafka-go/protocol"
	"github.com/segmentio/kafka-go/protocol/apiversions"
	"github.com/segmentio/kafka-go/protocol/saslauthenticate"
	"github.com/segmentio/kafka-go/protocol/saslhandshake"

	"soak/internal/kafka/operror"
	"soak/workloads/connect"
	"soak/workloads/internal/client"
	"soak/workloads/protocol"
)

// conn is a connection that has negotiated versions and is logged in.
type conn struct {
	*wire.Conn
	unwatch func() bool // detaches it from the client's life
	used    time.Time
	renewAt time.Time // of its SASL session; zero: never
}

func (cn *conn) Close() error {
	cn.unwatch()
	return cn.Conn.Close()
}

func (cn *conn) stale(now time.Time) bool {
	return now.Sub(cn.used) > maxIdle || !cn.renewAt.IsZero() && now.After(cn.renewAt)
}

func (c *Client) open(ctx context.Context, addr string) (*conn, error) {
	nc, err := c.access.Dial(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	cn := &conn{Conn: wire.NewConn(nc, clientID), unwatch: context.AfterFunc(c.life, func() { nc.Close() })}
	if err = cn.negotiate(ctx); err == nil && c.access.Login != nil {
		if err = cn.logIn(ctx, c.access.Login, addr); err != nil {
			err = fmt.Errorf("logging in: %w", err)
		}
	}
	if err != nil {
		cn.Close()
		return nil, err
	}
	return cn, nil
}

// ask sends one request. After an error the connection is unusable.
func (cn *conn) ask(ctx context.Context, req wire.Message) (wire.Message, error) {
	stop := context.AfterFunc(ctx, func() { cn.Close() })
	resp, err := cn.RoundTrip(req)
	if !stop() {
		return nil, ctx.Err()
	}
	return resp, err
}

func (cn *conn) negotiate(ctx context.Context) error {
	answer, err := cn.ask(ctx, &apiversions.Request{})
	if err != nil {
		return err
	}
	resp := answer.(*apiversions.Response)
	versions := map[wire.ApiKey]int16{}
	for _, api := range resp.ApiKeys {
		key := wire.ApiKey(api.ApiKey)
		versions[key] = key.SelectVersion(api.MinVersion, api.MaxVersion)
	}
	cn.SetVersions(versions)
	return client.CodeError(resp.ErrorCode)
}

func (cn *conn) logIn(ctx context.Context, login *connect.Login, addr string) error {
	answer, err := cn.ask(ctx, &saslhandshake.Request{Mechanism: login.Mechanism})
	if err != nil {
		return err
	}
	if err := client.CodeError(answer.(*saslhandshake.Response).ErrorCode); err != nil {
		return err
	}
	exchange, message, err := login.Begin(ctx, addr)
	for done := false; err == nil && !done; {
		if message, err = cn.authenticate(ctx, message); err == nil {
			done, message, err = exchange.Challenge(message)
		}
	}
	return err
}

// authenticate does one step of a login. It drops the broker's error text, which may quote a
// secret.
func (cn *conn) authenticate(ctx context.Context, message []byte) ([]byte, error) {
	begun := time.Now()
	answer, err := cn.ask(ctx, &saslauthenticate.Request{AuthBytes: message})
	if err != nil {
		return nil, err
	}
	resp := answer.(*saslauthenticate.Response)
	if resp.SessionLifetimeMs > 0 {
		// A broker drops a request that it reads after the session's end (KIP-368).
		cn.renewAt = begun.Add(time.Duration(resp.SessionLifetimeMs) * time.Millisecond / 2)
	}
	return resp.AuthBytes, client.CodeError(resp.ErrorCode)
}

// describe gives equal errors equal texts, because reports count errors by their text.
func (c *Client) describe(err error) error {
	if each, ok := errors.AsType[kafka.WriteErrors](err); ok {
		err = each[0]
	}
	if code, ok := errors.AsType[kafka.Error](err); ok {
		return &protocol.BrokerError{Code: int16(code)}
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return &net.OpError{Op: op.Op, Net: op.Net, Addr: op.Addr, Err: op.Err} // without our port
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%s %v", operror.NoAnswer, c.timeout)
	}
	return err
}
