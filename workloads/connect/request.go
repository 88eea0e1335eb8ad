package connect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/operror"
	"soak/internal/kafka/request"
	"soak/internal/kafka/tap"
)

// clientID is how Soak's requests are called in the cluster's logs, metrics and quotas.
const clientID = "soak"

// endpoint is where a broker is dialled, and by which names it is known: its certificate must have one of them.
type endpoint struct {
	addr  string
	names []string
	door  *door // nil: refusals are not watched
}

func newEndpoint(addr string, others ...string) endpoint {
	e := endpoint{addr: addr}
	for _, a := range append(others, addr) {
		host, _, _ := net.SplitHostPort(a) // checked before, or from the cluster
		if !slices.Contains(e.names, host) {
			e.names = append(e.names, host)
		}
	}
	return e
}

// options are those of franz-go clients that log in, on connections that dial makes.
func (s *security) options(dial func(ctx context.Context, network, addr string) (net.Conn, error)) []kgo.Opt {
	options := []kgo.Opt{kgo.ClientID(clientID), tap.FranzDialer(dial)}
	options = append(options, clientprotocol.Options(s.protocolOf)...)
	if s.login != nil {
		options = append(options, kgo.SASL(s.login))
	}
	return options
}

// connect makes a plain connection, as Options.Reach says.
func (s *security) connect(ctx context.Context, addr string) (net.Conn, error) {
	if s.reach != nil {
		return s.reach(ctx, addr)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", addr)
}

// dial makes a connection on which nothing was asked yet.
func (s *security) dial(ctx context.Context, to endpoint) (net.Conn, error) {
	nc, err := to.door.enter(ctx, func() (net.Conn, error) { return s.connect(ctx, to.addr) })
	if err != nil || s.encrypt == nil {
		return nc, err
	}
	encrypted, err := s.encrypt.wrap(ctx, nc, to)
	if err != nil {
		nc.Close()
		return nil, fmt.Errorf("TLS handshake: %w", err)
	}
	return encrypted, nil
}

// ask sends one request on a connection of its own. Its errors name the address.
func (s *security) ask(ctx context.Context, to endpoint, req kmsg.Request) (kmsg.Response, error) {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return s.dial(ctx, to) }
	client, err := kgo.NewClient(append(s.options(dial), kgo.SeedBrokers(to.addr), kgo.DisableClientMetrics())...)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	resp, err := client.SeedBrokers()[0].Request(ctx, req)
	switch dialling, is := errors.AsType[*net.OpError](err); {
	case err == nil:
		return resp, nil
	case is && dialling.Op == "dial":
		return nil, dialling // it has the address
	case ctx.Err() != nil:
		err = errors.New("no answer in time")
	case errors.Is(err, io.EOF):
		err = errClosed
	}
	return nil, fmt.Errorf("%s: %w", to.addr, err)
}

var errClosed = errors.New("the connection was " + operror.Closed)

// apiVersions asks for the requests that a broker knows.
func apiVersions() kmsg.Request {
	req := request.APIVersions(0)
	req.ClientSoftwareVersion = "0"
	return req
}
