package actor

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/operror"
	"soak/internal/kafka/router"
	"soak/workloads/gen"
	"soak/workloads/internal/attempt"
)

// RequestTimeout is how long a client waits for an answer, beyond what the request lets its node
// wait.
const RequestTimeout = 3 * time.Second

// Pauses between tries. They double from the first to the longest.
const (
	firstPause   = 20 * time.Millisecond
	longestPause = 320 * time.Millisecond
)

var (
	errCut      = errors.New("the workload " + operror.ClientCrashed + " the client")
	errClosed   = errors.New("the connection was " + operror.Closed)
	errNoAnswer = fmt.Errorf("%s %v", operror.NoAnswer, RequestTimeout)
)

// Client is one client process, with connections and caches of its own. Each of its attempts is
// recorded. Several tasks may use it at once.
type Client struct {
	*attempt.Log
	router.Router
	env  *Env
	rand *gen.Rand

	conns  []*conn
	tasks  []*Task
	cut    bool
	thawed Event

	turn         int // index of the node that was asked last, if any will do
	topics       map[string]*topicCache
	coordinators map[Key]*router.Coordinator
}

// Client makes a client. Its name is Operation.Client, and must be unique in the run.
func (e *Env) Client(name string) *Client {
	c := &Client{
		Log:          e.logs.Log(name, ""),
		env:          e,
		rand:         e.Rand("client " + name),
		topics:       map[string]*topicCache{},
		coordinators: map[Key]*router.Coordinator{},
	}
	c.Router = router.Router{
		ToAny:      func(req kmsg.Request) (kmsg.Response, error) { return c.Send(c.nextNode(), req, 0) },
		Brokers:    e.Nodes,
		Version:    func(key kmsg.Key, _, _ int16) int16 { return c.VersionOf(key) },
		StaleLimit: staleResponses,
	}
	c.turn = c.rand.Intn(len(e.Nodes))
	c.thawed.Set()
	e.stage.clients = append(e.stage.clients, c)
	return c
}

// Go starts a task that ends with the client.
func (c *Client) Go(f func()) *Task {
	t := c.env.Go(f)
	if c.cut {
		t.Kill()
	}
	c.tasks = append(slices.DeleteFunc(c.tasks, func(old *Task) bool { return old.Done.IsSet() }), t)
	return t
}

// Cut ends the client as the death of a process does: its connections close, and the tasks of its
// Go are killed. For other tasks Send fails from now on. It does not block, and may be called
// again.
func (c *Client) Cut() {
	if c.cut {
		return
	}
	c.cut = true
	s := c.env.stage
	s.clients = slices.DeleteFunc(s.clients, func(other *Client) bool { return other == c })
	for _, t := range c.tasks {
		t.Kill()
	}
	for len(c.conns) > 0 {
		s.hangUp(c.conns[0], errCut)
	}
	c.Thaw()
}

// IsCut reports whether Cut was called.
func (c *Client) IsCut() bool { return c.cut }

// Freeze holds all requests and answers until Thaw, as a long pause of a process does.
func (c *Client) Freeze() { c.thawed.Reset() }

// Thaw ends Freeze.
func (c *Client) Thaw() { c.thawed.Set() }

// AwaitThaw blocks while the client is frozen.
func (c *Client) AwaitThaw() { c.env.Wait(&c.thawed) }

// VersionOf is the version in which requests of a kind are sent.
func (c *Client) VersionOf(key kmsg.Key) int16 {
	version, _ := c.env.Version(int16(key))
	return version
}

// Send makes one attempt at a node, on a connection that has nothing else in flight. It sets the
// request's version, and sends a copy. Wait is how long the node may hold the request, as a fetch
// or a join. Without an error the answer has the request's type; it may hold error codes.
func (c *Client) Send(node int32, req kmsg.Request, wait time.Duration) (kmsg.Response, error) {
	return c.sendWithin(RequestTimeout, node, req, wait)
}

func (c *Client) sendWithin(timeout time.Duration, node int32, req kmsg.Request, wait time.Duration) (kmsg.Response, error) {
	late := errNoAnswer
	if timeout != RequestTimeout {
		late = fmt.Errorf("%s %v", operror.NoAnswer, timeout)
	}
	req.SetVersion(c.VersionOf(kmsg.Key(req.Key())))
	return c.send(node, req, wait+timeout, late, attempt.Observed(req.Key()))
}

// send uses no newer version than the request's, and gives up with the error late after the time
// limit. Only an observed attempt is recorded.
func (c *Client) send(node int32, req kmsg.Request, limit time.Duration, late error, observed bool) (kmsg.Response, error) {
	c.AwaitThaw()
	if c.cut {
		return nil, errCut
	}
	s := c.env.stage
	version, limited := c.env.Version(req.Key())
	limited = limited || req.GetVersion() < version
	req.SetVersion(min(version, req.GetVersion()))
	sent := kmsg.RequestForKey(req.Key())
	recode(req, sent)

	cn := c.idle(node)
	cn.corr++
	k := &call{conn: cn.id, corr: cn.corr, node: node, limited: limited}
	if observed {
		k.end = c.Sent(s.now, sent)
	}
	cn.call = k
	s.out.Send(c.Name(), cn.id, node, cn.corr, sent)
	defer func() {
		if cn.call == k { // the task was unwound
			s.hangUp(cn, errClosed)
		}
	}()
	if !s.WaitFor(&k.over, limit) {
		s.hangUp(cn, late)
	}
	c.AwaitThaw()
	if k.err != nil {
		return nil, fmt.Errorf("awaiting an answer from n%d: %w", node, k.err)
	}
	return k.answer, nil
}

// idle returns a connection without a request in flight, a new one if need be.
func (c *Client) idle(node int32) *conn {
	for _, cn := range c.conns {
		if cn.node == node && cn.call == nil {
			return cn
		}
	}
	s := c.env.stage
	cn := &conn{id: s.out.Open(), node: node, client: c}
	c.conns, s.conns[cn.id] = append(c.conns, cn), cn
	return cn
}

// nextNode lets the nodes take turns, so that none misleads the client for long.
func (c *Client) nextNode() int32 {
	c.turn = (c.turn + 1) % len(c.env.Nodes)
	return c.env.Nodes[c.turn]
}

// PauseAfter pauses after a try that has failed, longer for each. Tries count from 0.
func (c *Client) PauseAfter(try int) {
	pause := min(firstPause<<min(try, 8), longestPause)
	c.env.Sleep(pause + time.Duration(c.rand.Intn(int(pause/2))))
}

type message interface {
	GetVersion() int16
	SetVersion(int16)
	AppendTo([]byte) []byte
	ReadFrom([]byte) error
}

// recode copies a message through its encoding, which drops the fields that its version lacks.
func recode(from, to message) {
	to.SetVersion(from.GetVersion())
	if err := to.ReadFrom(from.AppendTo(make([]byte, 0, 256))); err != nil {
		panic(fmt.Sprintf("simclient: a %T does not survive its encoding: %v", from, err))
	}
}
