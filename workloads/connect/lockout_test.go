package connect

import (
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A proxy before a broker that is down closes new connections too, but serves no older one.
func TestClientsBackOffAndOnlyALimitIsALockout(t *testing.T) {
	for _, servesOlder := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			var l lockouts
			dial := func() (client, broker net.Conn) {
				client, broker = net.Pipe()
				client, _ = l.doorOf(1).enter(t.Context(), func() (net.Conn, error) { return client, nil })
				return client, broker
			}
			older, server := dial()
			exchange := func() {
				go server.Write([]byte{1})
				_, _ = older.Read(make([]byte, 1))
			}
			exchange()
			dials := 0
			for began := time.Now(); time.Since(began) < 20*time.Second; dials++ {
				client, broker := dial()
				broker.Close()
				_, _ = client.Read(make([]byte, 1))
				if time.Sleep(time.Millisecond); servesOlder {
					exchange()
				}
			}
			found := l.all()
			if dials > 30 || (len(found) == 1) != servesOlder || servesOlder && !strings.Contains(found[0].Remedy, "max.connections.per.ip") {
				t.Errorf("older connections served: %t; %d dials in 20 s; %+v", servesOlder, dials, found)
			}
		})
	}
}
