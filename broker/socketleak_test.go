package broker

import (
	"context"
	"io"
	"net"
	"runtime"
	"sync"
	"testing"
	"time"
)

// With socket-leak, a connection to a silent peer stays open after the sender has given it up.
func TestSocketLeak(t *testing.T) {
	for _, leak := range []bool{false, true} {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer ln.Close()
		p := newPeers(Options{ID: 1, Peers: map[int32]string{1: "a:1", 2: ln.Addr().String()}}, 10, quiet())
		p.senders[2].silence = time.Millisecond
		hits := 0
		if leak {
			p.leakSockets(func() { hits++ })
		}
		ctx, cancel := context.WithCancel(context.Background())
		var all sync.WaitGroup
		all.Go(func() { p.run(ctx) })
		first, _ := ln.Accept()
		defer first.Close()
		greet(t, first)
		second, _ := ln.Accept() // so the first was given up
		defer second.Close()
		cancel()
		all.Wait()
		if leak { // an end that has not come by now never will
			first.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
		}
		if _, err := first.Read(make([]byte, 1)); (err == io.EOF) == leak || leak && hits != 1 {
			t.Errorf("leak %t: reading the old connection: %v; %d hits", leak, err, hits)
		}
		runtime.KeepAlive(p)
	}
}
