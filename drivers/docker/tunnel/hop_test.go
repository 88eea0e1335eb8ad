package tunnel

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"
)

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func TestAHopConnectsWhoHasTheToken(t *testing.T) {
	echo, hop := listen(t), listen(t)
	go func() { _ = ServeHop(hop, "secret") }() // it fails once the test closes the listener
	go func() {
		for {
			c, err := echo.Accept()
			if err != nil {
				return
			}
			go func() { defer c.Close(); io.Copy(c, c) }()
		}
	}()
	at := hop.Addr().String()
	if err := AwaitHop(t.Context(), at); err != nil {
		t.Fatal(err)
	}
	conn, err := DialHop(t.Context(), at, "secret", echo.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(10 * time.Second))
	said := make([]byte, 5)
	if _, err := io.WriteString(conn, "hello"); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(conn, said); err != nil || string(said) != "hello" {
		t.Errorf("got %q, %v", said, err)
	}
	if _, err := DialHop(t.Context(), at, "wrong", echo.Addr().String()); err == nil || !strings.Contains(err.Error(), "token") {
		t.Errorf("with a wrong token: %v", err)
	}
	echo.Close()
	_, err = DialHop(t.Context(), at, "secret", echo.Addr().String())
	if op, is := errors.AsType[*net.OpError](err); !is || op.Op != "dial" || !strings.Contains(err.Error(), "refused") {
		t.Errorf("where nobody listens: %v", err)
	}
}

func TestDialingEndsWithItsContext(t *testing.T) {
	silent := listen(t) // it accepts, and says nothing
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(10*time.Millisecond, cancel)
	if _, err := DialHop(ctx, silent.Addr().String(), "secret", "kafka-1:9092"); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestAHopByHand(t *testing.T) {
	var said bytes.Buffer
	if code := HopMain(nil, func(string) string { return "" }, strings.NewReader(""), &said); code != 2 || !strings.Contains(said.String(), "hint:") {
		t.Errorf("exit code %d: %s", code, said.String())
	}
}
