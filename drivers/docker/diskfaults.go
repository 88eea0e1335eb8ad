package docker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/moby/moby/client"

	"soak/drivers/docker/tunnel"
	"soak/drivers/nodeprogram"
	"soak/servers"
)

// ErrForeign is wrapped by errors that say that the named image is none that this driver made, and that what is asked of it takes one.
var ErrForeign = errors.New("it is no image of soak's own")

// nodeProgram is where a node image has the broker.
const nodeProgram = nodeprogram.Path

// Dial reaches the admin port by a relay inside of the container: the port is on its loopback address alone.
func (l *life) Dial(ctx context.Context) (net.Conn, error) {
	return l.relay(ctx, []string{nodeProgram}, l.of.of.profile.Ports[servers.PortAdmin])
}

// relay runs Soak's program in the container, to reach a port there.
func (l *life) relay(ctx context.Context, program []string, port int) (net.Conn, error) {
	return l.execute(ctx, slices.Concat(program, tunnel.RelayArgs(port)))
}

// execute runs a command in the container, and connects to its standard input and output.
func (l *life) execute(ctx context.Context, argv []string) (net.Conn, error) {
	if now, up := l.of.running(); !up || now != l {
		return nil, fmt.Errorf("that life of n%d is over", l.of.id)
	}
	made, err := l.of.of.engine.ExecCreate(ctx, l.of.container().ID, client.ExecCreateOptions{
		Cmd: argv, AttachStdin: true, AttachStdout: true, AttachStderr: true,
	})
	if err != nil {
		return nil, fmt.Errorf("making a relay into n%d: %w", l.of.id, explain(ctx, err))
	}
	attached, err := l.of.of.engine.ExecAttach(ctx, made.ID, client.ExecAttachOptions{})
	if err != nil {
		return nil, fmt.Errorf("starting a relay into n%d: %w", l.of.id, explain(ctx, err))
	}
	return &relayConn{Conn: attached.Conn, f: frames{attached.Reader}}, nil
}

// relayConn is a connection to a relay or a meter. The engine frames what comes out of it.
type relayConn struct {
	net.Conn
	f    frames
	rest []byte
}

func (c *relayConn) Read(p []byte) (int, error) {
	for len(c.rest) == 0 {
		stream, content, err := c.f.next(nil)
		switch {
		case err != nil:
			return 0, err
		case stream == stderr:
			return 0, fmt.Errorf("the relay says: %s", servers.Quote(content))
		}
		c.rest = content
	}
	n := copy(p, c.rest)
	c.rest = c.rest[n:]
	return n, nil
}
