package probe

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/request"
)

// repetitions is how often a wrong result must stay away before the probe doubts it.
const repetitions = 2

// runTrial makes a check in one version, beside other checks. A wrong result is then repeated
// alone, since another check may have caused it. The trial that it returns is the first one.
func (p *prober) runTrial(c check, version int16, try func(*trial) error) (*trial, *finding) {
	t := p.begin(c, version)
	p.alone.RLock()
	f := t.run(try)
	p.alone.RUnlock()
	// An error that has lasted for the whole timeout has been repeated often enough.
	if f.outcome != Wrong || f.lasted || t.repeatsAlone(try, f) {
		return t, f
	}
	f.once = true
	f.why += "; it worked when the check was repeated alone"
	// No other check excuses wrong data, and a harmless difference accuses nobody.
	if harm := f.consequenceOf(t.last.key, t.sent).Harm; harm != clientharm.Data && harm != clientharm.None {
		f.outcome = NotTested
	}
	p.forgive(versionOf{c.key, version})
	return t, f
}

// repeatsAlone is false if the check works while no other one runs. A finding that has come again
// in one version counts for all, so a silent server does not take a timeout for each.
func (t *trial) repeatsAlone(try func(*trial) error, first *finding) bool {
	symptom := fmt.Sprint(t.check.area, t.check.name, first.why)
	if slices.Contains(t.repeated.all(), symptom) {
		return true
	}
	t.alone.Lock()
	defer t.alone.Unlock()
	if slices.Contains(t.repeated.all(), symptom) { // another version came first
		return true
	}
	if first.silent && t.nodeHangs(t.addr) {
		return true
	}
	for range repetitions {
		again := t.begin(t.check, t.version)
		again.repetition = true
		if f := again.run(try); f.outcome != Works && f.outcome != Differs {
			t.repeated.add(symptom)
			return true
		}
	}
	return false
}

// nodeHangs ends the checks as a crash does, if the node responds to none of them any more.
func (p *prober) nodeHangs(addr string) bool {
	hangs := p.watchesForHangs && (found(p.askAnything(addr)).silent || p.changesHang())
	suspects := p.flights.atSilence.Swap(nil)
	if hangs {
		p.stop(&crash{addr: addr, inFlight: *suspects, hangs: true})
	}
	return hangs
}

// askAnything tells a node that hangs from one that ignores a certain request. The node must look
// a topic up, as ApiVersions is served even in a deadlock.
func (p *prober) askAnything(addr string) error {
	t := p.begin(check{}, anyVersion)
	_, err := t.send(addr, t.lookUpRequest(p.missingTopic()))
	return err
}

// changesHang reports whether a topic can no longer be created, although that has worked. A node
// in a deadlock may still serve Metadata from its cache. Only nodes that can be replaced are asked.
func (p *prober) changesHang() bool {
	if p.Nodes == nil || p.autoOnly || !p.works("create-topic") {
		return false
	}
	t := p.begin(check{}, anyVersion)
	_, err := t.create(t.newTopicName(), nil)
	return found(err).silent
}

// run gives the trial connections of its own, so that no late response reaches another check.
// Only a server that allows few connections has the checks share them.
func (t *trial) run(try func(*trial) error) *finding {
	if t.flights.slots == nil {
		t.conns = newPool(t.Access, t.patience)
		defer t.conns.close()
	}
	f := found(t.explain(try(t)))
	t.failed = f.outcome != Works
	return f
}

// forgive lets other checks use a version again.
func (p *prober) forgive(v versionOf) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.flaws[v] == unusable {
		delete(p.flaws, v)
	}
}

// awaitServing waits until a node answers a request in any of the versions: a server may listen
// long before it serves. It blames no version, and leaves it to the checks to report a failure.
func (p *prober) awaitServing(c check, addr string, req kmsg.Request, versions []int16) {
	t := p.begin(c, anyVersion)
	for began := time.Now(); time.Since(began) < p.Timeout; {
		if !t.stillStarts(addr, req, versions) || concurrent.Sleep(p.ctx, stagger) != nil {
			return
		}
		if time.Since(began) >= sayAfter {
			p.sayOnce("waiting: the server does not serve " + c.key.Name() + " yet")
		}
	}
}

// stillStarts reports whether no version gets a useful response, for a reason that may pass.
func (t *trial) stillStarts(addr string, req kmsg.Request, versions []int16) (starts bool) {
	for _, v := range versions {
		req.SetVersion(v)
		resp, _, err := t.deliver(addr, req)
		f := found(err)
		if err == nil {
			listing, isMetadata := resp.(*kmsg.MetadataResponse)
			f = found(refusal(request.Code(resp)))
			f.passing = f.passing || isMetadata && len(listing.Brokers) == 0
		}
		switch {
		case f.closed, f.unsent, f.passing:
			starts = true
		case f.outcome == Works, f.silent:
			return false
		}
	}
	return starts
}
