package roster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"strings"
	"testing"
	"testing/synctest"
)

const one, two, gateway = "127.0.0.1:11", "127.0.0.1:12", "127.0.0.1:21"

var nodes = []Node{{1, []string{one}}, {2, []string{two, "127.0.0.1:92"}}}

// servers are listings by the address that gives them.
type servers map[string]Listing

func (s servers) ask(_ context.Context, addr string) (Listing, error) {
	if s[addr] == nil {
		return nil, errors.New("refused")
	}
	return maps.Clone(s[addr]), nil
}

func both(l Listing) servers { return servers{one: l, two: l} }

func TestNodesAreKnownByTheirAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for want, s := range map[string]servers{
			"[7001 0]":                  both(Listing{7001: one, 0: two}),
			"[2 1]":                     both(Listing{2: "localhost:11", 1: "127.0.0.1:92"}),
			"[1 2]":                     both(Listing{1: one, 2: one}),
			"[5 6]":                     {one: {5: one, 6: two}},
			"n1 does not know n2":       both(Listing{2: one}),
			"lists broker 0 at":         {one: {0: one}, two: {0: two}},
			"both have the broker id 0": {one: {0: one, 1: two}, two: {0: two, 1: one}},
		} {
			if got := fmt.Sprint(Meet(t.Context(), s.ask, nodes, MeetTime)); !strings.Contains(got, want) {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	})
}

func TestWhatAGatewayShows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for want, shown := range map[string]Listing{
			"hidden":                      {1: gateway, 2: gateway},
			"[127.0.0.1:21 127.0.0.1:22]": {1: gateway, 2: "127.0.0.1:22"},
			"must show these brokers":     {1: gateway, 3: "127.0.0.1:22"},
			"of its own on 127.0.0.1":     {1: gateway, 2: "0.0.0.0:22"},
			"would bypass it":             {1: gateway, 2: two},
		} {
			s, got := servers{gateway: shown}, "hidden"
			if Shows(t.Context(), s.ask, gateway, nodes) {
				p, err := AwaitPorts(t.Context(), s.ask, gateway, nodes, []int32{1, 2})
				if got = fmt.Sprint(err); err == nil {
					got = fmt.Sprint(p.Addrs)
				}
			}
			if !strings.Contains(got, want) {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	})
}

func TestAPortThatHasMovedIsFollowed(t *testing.T) {
	const old, now = "127.0.0.1:22", "127.0.0.1:23"
	p := &Ports{Addrs: []string{gateway, old}, ids: []int32{1, 2}, gateway: gateway, ask: servers{gateway: {2: now}}.ask}
	_, err := p.Dial(func(_ context.Context, _, addr string) (net.Conn, error) {
		if addr != now {
			return nil, errors.New("refused")
		}
		return nil, nil
	})(t.Context(), "tcp", old)
	if err != nil {
		t.Error(err)
	}
}
