package connect

import (
	"context"
	"net"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"soak/internal/kafka/tap"
)

// Access is what any client library needs to reach a cluster. The zero value is plain TCP without
// a login.
type Access struct {
	// Dial connects to a broker by its advertised address. It applies address maps and tunnels,
	// and completes the TLS handshake.
	Dial  func(ctx context.Context, network, addr string) (net.Conn, error)
	Login *Login // nil: no SASL
	// Untapped is Dial without faults of requests, and without a record of the traffic. It is set only
	// for clusters that Soak starts.
	Untapped tap.Dial
}

// Login is a SASL mechanism. The credentials are inside Begin, so printing it shows no secret.
type Login struct {
	Mechanism string // as in SaslHandshake: "SCRAM-SHA-512"
	// Begin starts a login at a broker, and returns the client's first message.
	Begin func(ctx context.Context, addr string) (Exchange, []byte, error)
}

// Exchange is one login in progress.
type Exchange interface {
	// Challenge takes the broker's message and returns the client's next one.
	Challenge(message []byte) (done bool, reply []byte, err error)
}

// Access returns the cluster's connection settings.
func (c *Cluster) Access() Access {
	a := Access{Dial: c.dial}
	if m := c.security.login; m != nil {
		a.Login = &Login{Mechanism: m.Name(), Begin: func(ctx context.Context, addr string) (Exchange, []byte, error) {
			return m.Authenticate(ctx, addr)
		}}
	}
	return a
}

// FranzOptions translates the settings for franz-go.
func (a Access) FranzOptions() []kgo.Opt {
	var options []kgo.Opt
	if a.Dial != nil {
		options = append(options, tap.FranzDialer(a.Dial))
	}
	if a.Login != nil {
		options = append(options, kgo.SASL(franzLogin{a.Login}))
	}
	return options
}

type franzLogin struct{ *Login }

func (l franzLogin) Name() string { return l.Mechanism }

func (l franzLogin) Authenticate(ctx context.Context, addr string) (sasl.Session, []byte, error) {
	return l.Begin(ctx, addr)
}
