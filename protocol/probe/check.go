package probe

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// check is one question to the server.
type check struct {
	area  Area
	name  string
	key   kmsg.Key // the request under test
	kafka string   // what Apache Kafka answers

	from   int16 // the oldest version for which the question makes sense
	before int16 // the first for which it no longer does; 0: none
	serial bool  // its versions share a state, so they never overlap
	aside  bool  // a version that fails here still serves other checks
}

// span is a range of versions, with both ends.
type span struct{ min, max int16 }

// served are the requests that all brokers advertise.
type served map[kmsg.Key]span

type versionOf struct {
	key     kmsg.Key
	version int16
}

// flaw is what a check has found wrong with a version. A higher one is worse.
type flaw int

const (
	misbehaves flaw = iota + 1 // its responses can be read
	withheld                   // it is advertised, but not offered, as some are by Kafka
	unusable
)

func (p *prober) mark(v versionOf, f flaw) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.flaws[v] = max(p.flaws[v], f)
}

// forClients are the last versions of requests whose later ones only brokers may send.
var forClients = map[kmsg.Key]int16{kmsg.AddPartitionsToTxn: 3}

// newest is the last version of a request that the probe may send.
func (p *prober) newest(key kmsg.Key) int16 {
	v := cmp.Or(forClients[key], key.Request().MaxVersion())
	if limit, limited := p.limit(int16(key)); limited {
		return min(v, limit)
	}
	return v
}

// versions lists those of a request that both the server and Soak know, the newest first.
func (p *prober) versions(key kmsg.Key, from int16) (list []int16) {
	s, offered := p.served[key]
	if !offered {
		return nil
	}
	for v := min(s.max, p.newest(key)); v >= max(s.min, from); v-- {
		list = append(list, v)
	}
	return list
}

// lacking says which of these requests the server does not advertise; nil if it has all.
func (p *prober) lacking(keys ...kmsg.Key) error {
	for _, key := range keys {
		if _, offered := p.served[key]; !offered {
			return unoffered("ApiVersions does not list %s", key.Name())
		}
	}
	return nil
}

// stagger is how long the next version waits for the one before. So a quick server gets one request
// at a time, and a slow or silent one does not take the timeout for each version.
const stagger = 200 * time.Millisecond

// each makes a check in each version, except those in which it was made before.
func (p *prober) each(c check, try func(*trial) error) Ability {
	switch {
	case !p.needs(c):
		return Ability{}
	case p.short:
		return p.first(c, try)
	case p.chosen != nil && !slices.Contains(p.onlyNames(), nameOf(c.area, c.name)): // it only prepares the chosen check
		return p.first(c, try)
	}
	if c.serial {
		return p.inTurn(c, try, false)
	}
	var all sync.WaitGroup
	for _, v := range p.untried(c) {
		done := make(chan struct{})
		all.Go(func() {
			defer close(done)
			p.attempt(c, v, try)
		})
		select {
		case <-done:
		case <-time.After(stagger):
		}
	}
	all.Wait()
	return p.summary(c)
}

// first makes a check from the newest version down, until one works.
func (p *prober) first(c check, try func(*trial) error) Ability { return p.inTurn(c, try, true) }

// inTurn gives up where more versions would only cost more timeouts.
func (p *prober) inTurn(c check, try func(*trial) error, untilWorks bool) Ability {
	versions, silences := p.untried(c), 0
	for i, v := range versions {
		f := p.attempt(c, v, try)
		if untilWorks && (f.outcome == Works || f.outcome == NotTested && !f.silent && !f.crashes) {
			break
		}
		if f.silent {
			silences++
		}
		if rest := slices.Sorted(slices.Values(versions[i+1:])); len(rest) > 0 && (f.lasted || silences == 2) {
			p.record(Result{
				Area: c.area, Check: c.name, API: c.key.Name(), Versions: rest, Outcome: NotTested, TimedOut: true,
				Why: "a newer version took the whole timeout", Behind: c.key.Name(), BehindVersions: []int16{v},
			})
			break
		}
	}
	return p.summary(c)
}

// once makes a check in the newest version that works. A short probe leaves it out.
func (p *prober) once(c check, try func(*trial) error) {
	if !p.short && p.needs(c) {
		c.aside = true
		p.attempt(c, anyVersion, try)
	}
}

// untried lists the versions that a check has no result for. It records if none is offered.
func (p *prober) untried(c check) []int16 {
	versions := slices.DeleteFunc(p.versions(c.key, c.from), func(v int16) bool { return c.before > 0 && v >= c.before })
	if len(versions) == 0 {
		p.conclude(c, cmp.Or(p.lacking(c.key), error(unoffered("ApiVersions lists no version of %s that can do this", c.key.Name()))))
	}
	for _, r := range p.resultsOf(c) {
		versions = slices.DeleteFunc(versions, func(v int16) bool { return slices.Contains(r.Versions, v) })
	}
	return versions
}

// conclude records the end of a check that sent nothing.
func (p *prober) conclude(c check, err error) Ability {
	f := found(err)
	r := Result{Area: c.area, Check: c.name, API: c.key.Name(), Outcome: f.outcome, Why: f.why, Kafka: c.kafka}
	if f.step != nil { // the only step before such a check
		r.Behind = kmsg.CreateTopics.Name()
	}
	p.record(r)
	return Ability{f.outcome, f.why}
}

func (p *prober) attempt(c check, version int16, try func(*trial) error) *finding {
	t, f := p.runTrial(c, version, try)
	if f.reported {
		return f
	}
	shown := t.last
	if f.outcome == Works || shown.request == "" {
		shown = t.tested
	}
	r := Result{Area: c.area, Check: c.name, API: c.key.Name(), Outcome: f.outcome, Why: f.why, TimedOut: f.silent || f.lasted, Request: shown.request, Response: shown.response, Kafka: c.kafka}
	r.AnyVersion, r.once = version == anyVersion, f.once
	r.isLastingRefusal = f.lasted && f.code != 0
	r.Behind, r.BehindVersions = f.behind, f.behindVersions
	if f.step != nil {
		r.Behind, r.BehindVersions = shown.key.Name(), []int16{shown.version}
	}
	if version == anyVersion && t.tested.request != "" {
		version = t.tested.version
	}
	if version != anyVersion {
		r.Versions = []int16{version}
	}
	if f.outcome == Wrong {
		if shown.key != c.key && (shown.key == kmsg.Metadata || shown.key == kmsg.FindCoordinator) {
			f.refusals = nil // the look-up of the broker has failed, which Kafka does not refuse
		}
		r.Facts = f.factsOf(c.name, shown)
		if t.sent != nil && len(t.sent.names()) > 0 {
			r.Facts.Object = t.sent.names()[0]
		}
		p.rate(&r, c.key, f.consequenceOf(shown.key, t.sent))
		if !f.once && !f.noGoTest {
			r.testCase = testCase{f, t.sent}
		}
	}
	p.record(r)
	if f.once { // other checks can build on this one
		return found(nil)
	}
	switch v := (versionOf{c.key, version}); {
	case c.aside:
	case f.outcome == NotOffered:
		p.mark(v, withheld)
	case f.outcome == Wrong && !f.lasted:
		p.mark(v, misbehaves)
	}
	return f
}

func (p *prober) resultsOf(c check) []Result {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.report.Results), func(r Result) bool { return r.Area != c.area || r.Check != c.name })
}

// summary is Works if a check works in any version.
func (p *prober) summary(c check) Ability {
	results := p.resultsOf(c)
	if slices.ContainsFunc(results, func(r Result) bool { return r.once }) {
		return Ability{Outcome: Works}
	}
	for _, o := range []Outcome{Works, Wrong, NotTested, NotOffered} {
		if i := slices.IndexFunc(results, func(r Result) bool { return r.Outcome == o }); i >= 0 {
			return Ability{o, results[i].Why}
		}
	}
	return Ability{NotTested, "the probe was interrupted, or a node has crashed"}
}

func (p *prober) brokerIDs() []int32 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Sorted(maps.Keys(p.brokers))
}
