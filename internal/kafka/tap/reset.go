package tap

import (
	"context"
	"fmt"
	"net"
)

// Resetting makes connections whose Close is a reset, also behind a proxy of the runner. A wrapper
// of a socket must offer it by a method NetConn, as tls.Conn does. A nil dial is plain TCP.
func Resetting(dial Dial) Dial {
	dial = OrPlain(dial)
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		c, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		if err := resetOnClose(c); err != nil {
			c.Close()
			return nil, err
		}
		return c, nil
	}
}

func resetOnClose(c net.Conn) error {
	switch c := c.(type) {
	case Socket:
		return c.SetLinger(0)
	case interface{ NetConn() net.Conn }:
		return resetOnClose(c.NetConn())
	}
	return fmt.Errorf("a connection of the type %T cannot be reset", c)
}
