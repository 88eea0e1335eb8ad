package probe

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/kafka/request"
)

// flight is a request that has got no response yet.
type flight struct {
	versionOf
	check   check
	request string
	sent    *sentRequest
}

// flights keeps track of the requests on their way. A closed connection says little by itself:
// another request may have crashed the node, or used its last connection.
type flights struct {
	turn  sync.RWMutex  // a request that is sent alone has it for writing
	slots chan struct{} // bounds the connections; nil: the server has no low limit

	open     stock[*flight]
	nodes    stock[string]    // addresses that have responded
	answered stock[versionOf] // at any of them

	// atSilence were open at the first timeout since the server last proved to be alive.
	atSilence atomic.Pointer[[]*flight]
}

const (
	dying     = 100 * time.Millisecond // a node that panics closes a connection, and ends a moment later
	pingTries = 10
)

// deliver has a request answered. If its connection ends, it sends the request again, alone. If a
// node has ended, so does the probe.
func (t *trial) deliver(addr string, req kmsg.Request) (resp kmsg.Response, raw []byte, err error) {
	t.retried = false
	send := func() error {
		began := time.Now() // the wait for its turn is not the server's
		resp, raw, err = t.conns.exchange(t.ctx, addr, req)
		if err == nil && kmsg.Key(req.Key()) != kmsg.JoinGroup { // which waits for more members
			t.patience.saw(time.Since(began))
		}
		return err
	}
	failure := t.fly(addr, req, send)
	return resp, raw, failure
}

func (t *trial) fly(addr string, req kmsg.Request, send func() error) (err error) {
	fs := &t.flights
	t.addr = addr
	t.remember(addr, req)
	f := &flight{versionOf{kmsg.Key(req.Key()), req.GetVersion()}, t.check, t.sent.shown.request, t.sent}
	if err := t.crashes.forbid(f); err != nil {
		return err
	}
	if fs.slots != nil {
		fs.slots <- struct{}{}
		defer func() { <-fs.slots }()
	}
	defer fs.open.forget(f)
	cut := func() bool {
		if err = t.ctx.Err(); err != nil {
			return false
		}
		fs.open.add(f)
		switch err = send(); {
		case err == nil:
			fs.nodes.add(addr)
			fs.answered.add(f.versionOf)
		case found(err).silent:
			fs.atSilence.CompareAndSwap(nil, new(fs.open.all()))
		case found(err).unsent:
			fs.open.forget(f)
			return slices.Contains(fs.nodes.all(), addr)
		}
		return found(err).closed
	}
	searching := len(t.crashes) > 0
	if !searching {
		fs.turn.RLock()
		again := cut()
		if fs.turn.RUnlock(); !again {
			return err
		}
	}
	fs.turn.Lock()
	defer fs.turn.Unlock()
	if err != nil || cut() {
		if t.survives(addr) {
			if t.retried = true; cut() {
				t.survives(addr)
			}
		}
	}
	if searching { // a node may end after its response, or for a request to another one
		for _, node := range fs.nodes.all() {
			t.responds(node)
		}
	}
	return err
}

// survives is responds after a connection has ended.
func (t *trial) survives(addr string) bool {
	t.conns.drop(addr)
	t.prober.conns.drop(addr)
	return concurrent.Sleep(t.ctx, dying) == nil && t.responds(addr)
}

// responds ends the probe if a node that has responded before takes no more requests.
func (t *trial) responds(addr string) bool {
	answered := t.flights.answered.all()
	i := slices.IndexFunc(answered, func(v versionOf) bool { return v.key == kmsg.ApiVersions })
	if i < 0 || !slices.Contains(t.flights.nodes.all(), addr) {
		return true
	}
	ping := request.APIVersions(0)
	ping.Version = answered[i].version
	for range pingTries {
		if _, _, err := t.conns.exchange(t.ctx, addr, ping); !found(err).closed && !found(err).unsent {
			return true
		}
		if concurrent.Sleep(t.ctx, dying) != nil {
			return false
		}
	}
	t.lose(addr)
	return false
}
