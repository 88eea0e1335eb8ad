package search

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A request that fails may have a defect of its own, or the cluster may have stopped serving. So a
// play that meets a failure has the service checked, with the plainest requests of each function.

// serviceProbe uses one function of a cluster. Only one that has worked on new nodes counts.
type serviceProbe struct {
	function string
	key      kmsg.Key // its main request
	needs    feature
	send     func(*probeClient) *probeFailure
}

var serviceProbes = []*serviceProbe{
	{"metadata", kmsg.Metadata, "", (*probeClient).describe},
	{"administration", kmsg.CreateTopics, "", (*probeClient).createTopic},
	{"writes", kmsg.Produce, "", (*probeClient).write},
	{"reads", kmsg.Fetch, "", (*probeClient).read},
	{"groups", kmsg.OffsetCommit, groups, (*probeClient).commit},
	{"groups", kmsg.JoinGroup, groups, (*probeClient).join},
	{"transactions", kmsg.InitProducerID, transactions, (*probeClient).transact},
}

// probeFailure is the request at which a probe has ended.
type probeFailure struct {
	brokerRequest
	probe   *serviceProbe
	sent    kmsg.Request
	got     string
	isFinal bool // a client would not retry
}

func (f probeFailure) String() string {
	return fmt.Sprintf("%s gets %s from broker %d", f.key.Name(), f.got, f.broker)
}

// service is what a stage knows of its nodes' service.
type service struct {
	probes    []*serviceProbe // that work on new nodes
	turn      chan struct{}   // one check runs at a time; it guards the rest
	checked   time.Time       // when the last one began
	oldest    string          // the topic of the first check, which has records
	newest    string          // names a check's topic and group
	named     time.Time
	names     int
	restarted time.Time
	failure   probeFailure // the first of the last check that has failed
}

const (
	// A failure for doubtAfter ends all plays. It is a stop if it lasts for stopAfter more, at rest.
	doubtAfter, stopAfter = 8 * time.Second, 15 * time.Second
	// checkEvery is how often the stream has the service checked, even if no play asks for it.
	checkEvery = 5 * time.Second
	// nameLife bounds the topics that checks leave behind. They delete none: that may be the cause.
	nameLife = 30 * time.Second
)

// learnService finds out which probes work. If one ends a node, a sequence will show why.
func (st *stage) learnService(ctx context.Context) error {
	if st.cluster.journal == nil {
		return nil
	}
	st.service.probes = slices.DeleteFunc(slices.Clone(serviceProbes), func(p *serviceProbe) bool {
		_, isOffered := st.traits.versions[p.key]
		return !isOffered || slices.Contains(st.without, string(p.needs))
	})
	for _, f := range st.firstCheck(ctx) {
		st.service.probes = slices.DeleteFunc(st.service.probes, func(p *serviceProbe) bool { return p == f.probe })
	}
	if st.cluster.Crashed() != nil {
		st.service.probes = nil
	}
	return st.freshen(ctx, 0)
}

// firstCheck gives new nodes the topic that later checks use, even if no other can be created then.
// The topic comes first, so that the check itself brings about no race with its creation.
func (st *stage) firstCheck(ctx context.Context) []probeFailure {
	if len(st.service.probes) == 0 {
		return nil
	}
	st.renameCheck()
	st.service.oldest, st.service.restarted = st.service.newest, time.Time{}
	at := slices.IndexFunc(st.service.probes, func(p *serviceProbe) bool { return p.key == kmsg.CreateTopics }) + 1
	failures := st.runProbes(ctx, st.service.probes[:at], stopAfter, true)
	return append(failures, st.runProbes(ctx, st.service.probes[at:], stopAfter, true)...)
}

func (st *stage) renameCheck() {
	s := &st.service
	s.names++
	s.newest, s.named = fmt.Sprint("soak-check-", s.names), time.Now()
	st.littered.Add(1)
}

// checkService ends all plays if a function fails. A check that began after since makes it
// needless.
func (st *stage) checkService(ctx context.Context, since time.Time) {
	const leastGap = time.Second // so that the plays which fail together share a check
	s := &st.service
	if len(s.probes) == 0 {
		return
	}
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	if !s.checked.Before(since) || st.cluster.Crashed() != nil {
		return
	}
	if !st.playsInTurn {
		st.cluster.Sleep(ctx, leastGap-time.Since(s.checked))
	}
	if time.Since(s.named) > nameLife {
		st.renameCheck()
	}
	began := time.Now()
	failures := st.runProbes(ctx, s.probes, st.doubtAfter(), false)
	if len(failures) > 0 {
		s.failure = failures[0]
	}
	if ctx.Err() == nil {
		s.checked = began
		st.cluster.stopped.Store(len(failures) > 0)
	}
}

// runProbes returns those that have not worked in time.
func (st *stage) runProbes(ctx context.Context, probes []*serviceProbe, patience time.Duration, mayLack bool) (failures []probeFailure) {
	if !st.playsInTurn {
		return st.runProbesTogether(ctx, probes, patience, mayLack)
	}
	for i := 0; i < len(probes) && (mayLack || len(failures) == 0); i++ {
		failures = append(failures, st.runProbesTogether(ctx, probes[i:i+1], patience, mayLack)...)
	}
	return failures
}

// runProbesTogether retries each probe. Its tries take turns with an old and a new topic, so that
// one broken partition is no stop.
func (st *stage) runProbesTogether(ctx context.Context, probes []*serviceProbe, patience time.Duration, mayLack bool) (failures []probeFailure) {
	const pause = 200 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	last := make([]*probeFailure, len(probes))
	var all sync.WaitGroup
	for i, probe := range probes {
		if st.avoidsProbe(probe) {
			continue
		}
		all.Go(func() {
			topics := []string{st.service.oldest, st.service.newest}
			for try := 0; ctx.Err() == nil && st.cluster.Cluster.Crashed() == nil; try++ {
				failure := probe.send(&probeClient{ctx: ctx, stage: st, topic: topics[try%2], newest: topics[1], patience: patience / 2})
				if failure == nil || ctx.Err() == nil || last[i] == nil { // the deadline cuts a try short
					last[i] = failure
				}
				if failure == nil || failure.isFinal && mayLack {
					return
				}
				st.cluster.Sleep(ctx, pause)
			}
		})
	}
	all.Wait()
	for i, failure := range last {
		if failure != nil {
			failure.probe = probes[i]
			failures = append(failures, *failure)
		}
	}
	return failures
}

// avoidsProbe is true if the search sends no more of what a probe needs.
func (st *stage) avoidsProbe(p *serviceProbe) bool {
	needed := []kmsg.Key{p.key}
	if p.key != kmsg.Metadata {
		needed = append(needed, kmsg.CreateTopics)
	}
	if p.key == kmsg.Fetch {
		needed = append(needed, kmsg.Produce)
	}
	return slices.ContainsFunc(needed, func(key kmsg.Key) bool { return st.avoids(key, anyVersion) })
}

// mayBeOfStop is true for a difference that a cluster without service shows.
func (d *difference) mayBeOfStop() bool {
	got, want, _ := d.codes()
	isRefused := got != 0 && (want == 0 || waited.has(got))
	return len(d.path) == 0 || isRefused || d.field() == "Progress" && d.got == false
}

// checkServiceAfter checks the service if step i has failed. found are that step's differences.
func (p *play) checkServiceAfter(ctx context.Context, i int, found []sighting) {
	st := p.stage
	if len(st.service.probes) == 0 || p.world.down {
		return
	}
	isLost := p.results[i].lost != "" && p.held[i] == nil
	hasFailed, isNews := isLost, isLost && p.results[i].lost == silent && !p.old.hasValue(p.steps[i], show(silent))
	for _, seen := range found {
		if seen.mayBeOfStop() {
			hasFailed, isNews = true, isNews || (p.isNew(seen.difference) && !p.old.has(seen.difference))
		}
	}
	since := time.Now()
	if !isNews { // no finding can follow, so a recent check will do
		since = since.Add(-checkEvery)
	}
	if hasFailed {
		p.aside(func() { st.checkService(ctx, since) })
		p.hasMetStop = st.cluster.stopped.Load()
	}
}

// noteEnd puts a play into the journal. If service has stopped, it moves the stop's symptoms there.
func (p *play) noteEnd() {
	nodes := p.stage.cluster
	if nodes.journal == nil || len(p.results) == 0 {
		return
	}
	var symptoms []string
	p.found = slices.DeleteFunc(p.found, func(seen sighting) bool {
		isBeforeParting := p.hasParted() && len(seen.steps) <= p.partedAfter
		isSymptom := nodes.stopped.Load() && seen.mayBeOfStop() && !isBeforeParting
		if isSymptom && seen.dependsOnWait() && !p.known.has(seen.difference) {
			symptoms = append(symptoms, seen.sentence())
		}
		return isSymptom
	})
	nodes.journal.noteSequence(slices.Concat(p.steps[:len(p.results)], p.deletionSteps()), symptoms)
}

// deletionSteps are the deletions of cleanUp, as steps.
func (p *play) deletionSteps() (steps sequence) {
	add := func(key kmsg.Key, fields object) {
		if version, isOffered := p.stage.traits.nearest(kindOf(key), newestKnown(key)); isOffered {
			steps = append(steps, &step{kind: kindOf(key), version: version, fields: fields})
		}
	}
	for name := range p.world.groups {
		if _, isUsed := p.world.coordinators[name]; isUsed {
			add(kmsg.DeleteGroups, object{{"Groups", list{named(name)}}})
		}
	}
	const withIDs = 6
	for name, t := range p.world.topics {
		switch {
		case !t.exists:
		case p.stage.traits.versions[kmsg.DeleteTopics][1] >= withIDs:
			add(kmsg.DeleteTopics, object{{"Topics", list{object{{"Topic", named(name)}}}}})
		default:
			add(kmsg.DeleteTopics, object{{"TopicNames", list{named(name)}}})
		}
	}
	return steps
}
