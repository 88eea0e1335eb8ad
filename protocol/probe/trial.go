package probe

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/kafka/request"
	"soak/protocol/internal/show"
)

// anyVersion has a trial choose the newest version that works.
const anyVersion = -1

// trial is one check in one version. One goroutine uses it.
type trial struct {
	*prober
	ctx     context.Context
	check   check
	version int16             // of the request under test
	within  map[kmsg.Key]span // narrows the choice for other requests
	began   time.Time
	lease   lease
	conns   *pool

	repetition bool // of a trial that was wrong

	last    exchange
	tested  exchange // the last with the request under test
	retried bool     // the last request was sent more than once, so it may have met its own effect

	addr string // of the last request

	sent    *sentRequest // the last one
	failed  bool         // the check has not worked
	skipped []int64      // offsets that a Fetch had, and that read_committed skips as aborted
}

// exchange is a request and its response, as the report shows them.
type exchange struct {
	request, response string
	key               kmsg.Key
	version           int16
	took              time.Duration
	ofPartition       bool // its error is that of a partition of OffsetFetch
}

func (p *prober) begin(c check, version int16) *trial {
	// Older versions of Produce take no record batches, and those of Fetch give none.
	within := map[kmsg.Key]span{kmsg.Produce: since(firstWithBatches), kmsg.Fetch: since(firstWithIsolation)}
	if c.name == "" && version == anyVersion {
		c.key = -1 // no request is under test
	}
	if c.from > 0 {
		within[c.key] = since(c.from)
	}
	return &trial{prober: p, ctx: p.ctx, check: c, version: version, within: within, began: time.Now(), conns: p.conns}
}

func since(v int16) span { return span{v, math.MaxInt16} }

// route finds the broker for a request. With again, the one that it gave before has refused.
type route func(t *trial, again bool) (addr string, err error)

func to(addr string) route { return func(*trial, bool) (string, error) { return addr, nil } }

// ask sends a request until it gets no retriable error. Any error code of the response is a
// finding. Those in final are not retried. The response is there whenever the server gave one.
func ask[R kmsg.Response](t *trial, where route, req kmsg.Request, final ...*kerr.Error) (resp R, err error) {
	again, retried := false, false
	passed := map[int16]exchange{}
	err = t.poll(func() error {
		addr, err := where(t, again)
		if err != nil {
			return err
		}
		got, err := t.send(addr, req)
		retried, again = retried || again || t.retried, true
		if err != nil {
			return err
		}
		resp = got.(R)
		if err := t.throttled(got); err != nil {
			return err
		}
		if err = refusal(request.Code(got)); has(err, final...) {
			found(err).passing = false
		}
		if f := found(err); f.passing {
			t.last.ofPartition = refusesPartition(got)
			passed[f.code] = t.last
		}
		return err
	})
	t.retried = retried
	if err == nil {
		for code, shown := range passed {
			t.reportPassed(found(refusal(code)), shown)
		}
	}
	return resp, err
}

// sayAfter is when a wait is worth a word.
const sayAfter = 3 * time.Second

// poll tries until the finding is not a passing one, or has lasted for the timeout.
func (t *trial) poll(try func() error) error {
	began, waited, said := time.Now(), false, false
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, 200*time.Millisecond) {
		err := try()
		f := found(err)
		// While Kafka creates a hundred internal partitions, all other changes wait behind them.
		if waited && (err == nil || has(err, kerr.NotCoordinator, kerr.CoordinatorLoadInProgress)) {
			t.patience.saw(time.Since(began))
		}
		if waited = true; !f.passing {
			return err
		}
		if time.Since(began) >= t.patience.now() {
			lasted := t.patience.exhausted(f.why + ", still after")
			ended := *f
			ended.outcome, ended.why = lasted.outcome, lasted.why
			ended.passing, ended.lasted = false, true
			return &ended
		}
		if !said && time.Since(began) >= sayAfter {
			said = true
			t.sayOnce("waiting: " + f.why)
		}
		if err := concurrent.Sleep(t.ctx, pause); err != nil {
			return err
		}
	}
}

// sayOnce spares the user the same line for each version.
func (p *prober) sayOnce(line string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Contains(p.said, line) {
		p.said = append(p.said, line)
		p.Logf("%s", line)
	}
}

// lastByName are the last versions that name a topic. Later ones need its id.
var lastByName = map[kmsg.Key]int16{kmsg.Produce: 12, kmsg.Fetch: 12, kmsg.OffsetCommit: 9, kmsg.OffsetFetch: 9, kmsg.TxnOffsetCommit: 5}

func (p *prober) lacksID(v versionOf) bool {
	last, byID := lastByName[v.key]
	return byID && p.noIDs && v.version > last
}

// send has one request answered, whatever the error code. Unless the request is under test, it goes
// to an older version where a newer one is unusable. That one's own check reports it.
func (t *trial) send(addr string, req kmsg.Request) (kmsg.Response, error) {
	key := kmsg.Key(req.Key())
	if key == t.check.key && t.version != anyVersion {
		if t.lacksID(versionOf{key, t.version}) {
			return nil, unoffered("the version needs a topic's id, and Metadata gives none")
		}
		resp, err := t.sendIn(t.version, addr, req)
		if v := (versionOf{key, t.version}); found(err).unusable && !(t.check.aside && t.everAnswered(v)) {
			t.mark(v, unusable)
		}
		return resp, err
	}
	v, err := t.choose(key)
	if err != nil {
		return nil, err
	}
	var failed []int16
	for {
		resp, err := t.sendIn(v, addr, req)
		f := found(err)
		if f.unusable {
			failed = append(failed, v)
		}
		older, none := t.choose(key, failed...)
		if !f.unusable || f.silent || none != nil {
			t.blame(key, failed, err == nil)
			return resp, err
		}
		v = older
	}
}

// blame keeps other checks from the versions in which a request has failed. If it has failed in
// all, the cause may be what it asks for, so versions that have served other requests stay in use.
func (t *trial) blame(key kmsg.Key, failed []int16, olderWorks bool) {
	for _, version := range failed {
		if v := (versionOf{key, version}); olderWorks || !t.everAnswered(v) {
			t.mark(v, unusable)
		}
	}
}

func (p *prober) everAnswered(v versionOf) bool { return slices.Contains(p.flights.answered.all(), v) }

// choose is the newest version among those with the least flaw.
func (t *trial) choose(key kmsg.Key, except ...int16) (int16, error) {
	if err := t.lacking(key); err != nil {
		return 0, err
	}
	allowed, narrowed := t.within[key]
	versions := slices.DeleteFunc(t.versions(key, allowed.min), func(v int16) bool {
		return narrowed && v > allowed.max || t.lacksID(versionOf{key, v}) || slices.Contains(except, v)
	})
	if len(versions) == 0 {
		return 0, unoffered("ApiVersions lists no version of %s that can do this", key.Name())
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	best := slices.MinFunc(versions, func(a, b int16) int { return int(t.flaws[versionOf{key, a}] - t.flaws[versionOf{key, b}]) })
	if t.flaws[versionOf{key, best}] == unusable {
		return 0, untested("no version of %s works", key.Name()).after(key)
	}
	return best, nil
}

func (t *trial) sendIn(version int16, addr string, req kmsg.Request) (kmsg.Response, error) {
	if err := t.ctx.Err(); err != nil {
		return nil, err
	}
	req.SetVersion(version)
	began := time.Now()
	resp, raw, err := t.deliver(addr, req)
	t.saw(req, resp, raw, time.Since(began))
	return resp, err
}

func (t *trial) saw(req kmsg.Request, resp kmsg.Response, raw []byte, took time.Duration) {
	t.last = exchange{request: show.Request(req), response: show.Response(resp, raw), key: kmsg.Key(req.Key()), version: req.GetVersion(), took: took}
	t.sent.Response, t.sent.shown = resp, t.last
	if kmsg.Key(req.Key()) == t.check.key {
		t.tested = t.last
	}
}

// millis is the timeout for a field of a request. It leaves the server time to say that it is over.
func (p *prober) millis() int32 { return int32(p.patience.now().Milliseconds() * 4 / 5) }
