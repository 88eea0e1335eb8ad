package extremes

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/extreme"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/protocol/internal/show"
	"soak/protocol/search"
)

const (
	retryPause = 100 * time.Millisecond
	// serverWaitMillis is how long the server may work on a request that has a timeout.
	serverWaitMillis = 5000
	// triesWithinPatience lets a request without a response be sent again.
	triesWithinPatience = 2
)

// newestVersions are below those that name topics by ID.
var newestVersions = map[kmsg.Key]int16{
	kmsg.Produce:            12,
	kmsg.Fetch:              12,
	kmsg.OffsetCommit:       9,
	kmsg.OffsetFetch:        9,
	kmsg.TxnOffsetCommit:    5,
	kmsg.AddPartitionsToTxn: 3,
	kmsg.ApiVersions:        3,
}

// notYetError is a state that the server may still leave, so its step is retried.
type notYetError struct{ error }

func notYet(state string) error { return notYetError{errors.New(state)} }

// loadClient sends the requests of one part of the load, from one goroutine.
type loadClient struct {
	*attempt
	strict   bool          // no value applies to it, so each step must succeed
	patience time.Duration // for each step, with its retries
	// own is the value of the topic or group that the client works on; nil if it has none.
	own   *extreme.Value
	conns map[int32]search.Conn
	turn  int
	last  kmsg.Request // that it has sent with send

	random *rand.Rand
}

func (a *attempt) newClient() *loadClient {
	c := &loadClient{attempt: a, conns: map[int32]search.Conn{}, random: a.randomFor("a client")}
	c.setStrict(a.isOrdinary())
	return c
}

// setStrict also sets the patience. A step that may lawfully fail is given up sooner.
func (c *loadClient) setStrict(strict bool) {
	const leastPatience = 5 * time.Second
	c.strict = strict
	c.patience = max(leastPatience, c.startTook)
	if c.alone { // its value is written off if the step fails
		c.patience = max(leastPatience, 2*c.startTook)
	}
	if strict {
		c.patience = c.strictPatience()
	}
}

func (c *loadClient) close() {
	for broker := range c.conns {
		c.disconnect(broker)
	}
}

func (c *loadClient) disconnect(broker int32) {
	if conn := c.conns[broker]; conn != nil {
		conn.Close()
		delete(c.conns, broker)
	}
}

// exchange sends a request as it is. After an error the connection is closed.
func (c *loadClient) exchange(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if c.conns[broker] == nil {
		conn, err := c.nodes.Dial(ctx, broker)
		if err != nil {
			return nil, err
		}
		c.conns[broker] = conn
	}
	var resp kmsg.Response
	err := c.conns[broker].Send(req)
	if err == nil {
		resp, err = c.conns[broker].Await(ctx, c.patience/triesWithinPatience)
	}
	if err != nil && !errors.Is(err, search.ErrExtraBytes) {
		c.disconnect(broker)
		return nil, err
	}
	return resp, nil
}

// send sends a request once, in the newest version that both sides know. A version that the
// request has is an upper limit. The error is the response's first error code, if it has one.
func (c *loadClient) send(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	key := kmsg.Key(req.Key())
	offered, served := c.versions[key]
	if !served {
		return nil, fmt.Errorf("%s: the server does not offer it", key.Name())
	}
	version := min(offered[1], req.MaxVersion())
	for _, limit := range []int16{newestVersions[key], req.GetVersion()} {
		if limit > 0 {
			version = min(version, limit)
		}
	}
	req.SetVersion(version)
	c.requests.Add(1)
	sentAt := time.Now()
	resp, err := c.exchangeWithinLimits(ctx, broker, req)
	c.last = req
	if err != nil {
		return nil, fmt.Errorf("%s: %w", key.Name(), err)
	}
	if slices.Contains(request.Codes(resp), kerr.UnknownServerError.Code) {
		s := unknownError.seen(key.Name(), "%s gets UNKNOWN_SERVER_ERROR", key.Name()).shownBy(req)
		s.facts.Got, s.facts.Due = kerr.UnknownServerError.Message, show.Code(0)
		s.facts.Received, s.culprit, s.sentAt = s.facts.Got, key.Name(), sentAt
		return resp, s
	}
	if code := request.Code(resp); code != 0 {
		return resp, &refusedRequest{key, kerr.TypedErrorForCode(code)}
	}
	return resp, nil
}

// refusedRequest is a response with an error code.
type refusedRequest struct {
	key  kmsg.Key
	code *kerr.Error
}

func (e *refusedRequest) Error() string { return e.key.Name() + " gets " + e.code.Message }
func (e *refusedRequest) Unwrap() error { return e.code }

// isRefusal reports whether the server has responded with an error that a retry would not change.
func isRefusal(err error) bool {
	_, hasCode := errors.AsType[*refusedRequest](err)
	return hasCode && !isRetriable(err)
}

// isRetriable reports whether a real client would try again after an error.
func isRetriable(err error) bool {
	if _, mayPass := errors.AsType[notYetError](err); mayPass {
		return true
	}
	if _, mayPass := errors.AsType[router.NotFound](err); mayPass {
		return true
	}
	transient := []error{search.ErrClosed, search.ErrWaiting, kerr.ConcurrentTransactions}
	if slices.ContainsFunc(transient, func(e error) bool { return errors.Is(err, e) }) {
		return true
	}
	return kerr.IsRetriable(err)
}

// retry repeats a step until it succeeds, fails for good, or the client's patience ends.
func (c *loadClient) retry(ctx context.Context, step func() error) error {
	deadline := time.Now().Add(c.patience)
	for pause := retryPause; ; pause += retryPause / 4 {
		err := step()
		if !isRetriable(err) || time.Now().After(deadline) {
			return err
		}
		if concurrent.Sleep(ctx, pause) != nil {
			return err
		}
	}
}

// brokerFinder finds the broker that a request must go to.
type brokerFinder func(context.Context) (int32, error)

// ask sends a request with retries. Each try looks for the broker again.
func (c *loadClient) ask(ctx context.Context, to brokerFinder, req kmsg.Request) (kmsg.Response, error) {
	var resp kmsg.Response
	err := c.retry(ctx, func() error {
		broker, err := to(ctx)
		if err != nil {
			return err
		}
		resp, err = c.send(ctx, broker, req)
		return err
	})
	return resp, err
}

// tell is ask for a request whose response has only an error code.
func (c *loadClient) tell(ctx context.Context, to brokerFinder, req kmsg.Request) error {
	_, err := c.ask(ctx, to, req)
	return err
}

// anyBroker takes the brokers in turn.
func (c *loadClient) anyBroker(context.Context) (int32, error) {
	brokers := c.nodes.Brokers()
	c.turn++
	return brokers[c.turn%len(brokers)], nil
}

func onlyBroker(id int32) brokerFinder {
	return func(context.Context) (int32, error) { return id, nil }
}

// router asks the brokers in turn.
func (c *loadClient) router(ctx context.Context) *router.Router {
	toAny := func(req kmsg.Request) (kmsg.Response, error) {
		broker, _ := c.anyBroker(ctx)
		return c.send(ctx, broker, req)
	}
	return &router.Router{ToAny: toAny, Brokers: c.nodes.Brokers()}
}

func (c *loadClient) leaderOf(p history.TopicPartition) brokerFinder {
	return func(ctx context.Context) (int32, error) { return c.router(ctx).LeaderOf(p) }
}

func (c *loadClient) coordinatorOf(keyType int8, key string) brokerFinder {
	return func(ctx context.Context) (int32, error) { return c.router(ctx).CoordinatorOf(keyType, key) }
}
