package tunnel

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"soak/internal/concurrent"
)

// HopPort is where a hop listens in its container.
const HopPort = 7070

// HopTokenVariable is the environment variable that has the token.
const HopTokenVariable = "SOAK_HOP_TOKEN"

const (
	dialTime = 3 * time.Second
	header   = "Proxy-Authorization"
)

// HopMain serves until standard input ends.
func HopMain(args []string, getenv func(string) string, stdin io.Reader, stderr io.Writer) int {
	token := getenv(HopTokenVariable)
	if len(args) > 0 || token == "" {
		fmt.Fprintln(stderr, "error: hop: want no arguments, and a token\nhint: the docker driver starts it; it is of no use by hand")
		return 2
	}
	l, err := net.Listen("tcp", fmt.Sprintf(":%d", HopPort))
	if err != nil {
		fmt.Fprintf(stderr, "error: hop: %v\n", err)
		return 1
	}
	go func() { _ = ServeHop(l, token) }() // it serves until the program ends
	_, _ = io.Copy(io.Discard, stdin)      // nothing comes; however it ends, the runner is gone
	return 0
}

// ServeHop connects whoever has the token, until the listener is closed.
func ServeHop(l net.Listener, token string) error {
	s := &http.Server{ReadHeaderTimeout: dialTime, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || r.Header.Get(header) != token {
			http.Error(w, "want CONNECT, and the token", http.StatusForbidden)
			return
		}
		to, err := net.DialTimeout("tcp", r.Host, dialTime)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		defer to.Close()
		from, rest, err := w.(http.Hijacker).Hijack()
		if err != nil {
			return
		}
		defer from.Close()
		if _, err := io.WriteString(from, "HTTP/1.1 200 OK\r\n\r\n"); err != nil {
			return
		}
		ends := make(chan struct{}, 2)
		go func() { io.Copy(to, rest); ends <- struct{}{} }()
		go func() { io.Copy(from, to); ends <- struct{}{} }()
		<-ends // a connection that is over at one end is over
	})}
	return s.Serve(l)
}

// readyEvery is the pause between two questions whether a hop is there.
const readyEvery = 50 * time.Millisecond

// AwaitHop waits until the hop at an address of this machine answers: an engine accepts connections
// before that.
func AwaitHop(ctx context.Context, at string) error {
	for {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+at, nil)
		if err != nil {
			return err
		}
		resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
		if err == nil {
			return resp.Body.Close()
		}
		if concurrent.Sleep(ctx, readyEvery) != nil {
			return err
		}
	}
}

// DialHop has the hop at an address of this machine connect to one that it can reach. Its errors
// are those of a dialler.
func DialHop(ctx context.Context, at, token, addr string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", at)
	if err != nil {
		return nil, err
	}
	fail := func(err error) (net.Conn, error) {
		conn.Close()
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	stop := context.AfterFunc(ctx, func() { conn.SetDeadline(time.Now()) })
	defer stop()
	if _, err := fmt.Fprintf(conn, "CONNECT %s HTTP/1.1\r\nHost: %s\r\n%s: %s\r\n\r\n", addr, addr, header, token); err != nil {
		return fail(err)
	}
	read := bufio.NewReader(conn)
	resp, err := http.ReadResponse(read, &http.Request{Method: http.MethodConnect})
	switch {
	case ctx.Err() != nil:
		return fail(ctx.Err())
	case err != nil:
		return fail(err)
	case resp.StatusCode != http.StatusOK:
		why, _ := io.ReadAll(io.LimitReader(resp.Body, 500)) // what there is of it
		return fail(errors.New(strings.TrimPrefix(strings.TrimSpace(string(why)), "dial tcp: ")))
	}
	if read.Buffered() > 0 { // brokers speak when they are asked
		return fail(errors.New("the other side spoke first"))
	}
	return conn, nil
}
