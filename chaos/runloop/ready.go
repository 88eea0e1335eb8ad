package runloop

import (
	"cmp"
	"fmt"
	"strings"

	"soak/chaos/scenario"
	"soak/servers"
)

// This file is the start of a server with a profile: what it waits for, and when that is in vain.

// refusals are the error codes of a creation that come from what was asked:
// INVALID_TOPIC_EXCEPTION, UNSUPPORTED_VERSION, INVALID_PARTITIONS, INVALID_REPLICATION_FACTOR,
// INVALID_REPLICA_ASSIGNMENT, INVALID_CONFIG, INVALID_REQUEST and POLICY_VIOLATION.
var refusals = []int16{17, 35, 37, 38, 39, 40, 42, 44}

const (
	// refusedFor is how long such a refusal must last. Brokers that have just met may not count
	// yet.
	refusedFor = 15 * second
	// partitionsWithin is how long all partitions of a topic may take to be named, once it is
	// there.
	partitionsWithin = 10 * second
)

// repeating is the error that has come last, and how often in a row.
type repeating struct {
	text  string
	times int
	since int64
}

func (r *repeating) add(now int64, text string) {
	if r.times++; text != r.text {
		*r = repeating{text, 1, now}
	}
}

// refit replaces the scenario before anything of it has been done. It has the same nodes and
// topics.
func (l *Loop) refit(s *scenario.Scenario) {
	l.view.gateway = l.c.Server != nil && l.c.Server.Gateway // it may have shown the brokers
	l.run.Final.Brokers = l.brokers()
	if s == nil {
		return
	}
	l.s, l.scheduled, l.setup = s, s.ScheduleLength(), newSetup(s, l.c.Outside)
	if l.c.Steered {
		return
	}
	l.faults, l.aims = schedule{}, nil
	if err := l.planFaults(); err != nil {
		l.run.GiveUp(l.now, "fitting the scenario to the server: "+err.Error())
	}
	l.situations = l.newSituations()
	l.planAims()
}

// waitsFor completes "waiting for …" during the start; "" after it.
func (l *Loop) waitsFor() string {
	switch {
	case l.run.Phase.Name != PhaseStart || !l.c.Outside:
		return ""
	case l.launched == 0 && l.c.Startup == nil:
		return ""
	case l.launched == 0:
		return cmp.Or(l.c.Startup.WaitsFor(), "the driver to start the nodes")
	case len(l.polls.silent(0)) > 0:
		return "a response of " + l.silentWords(l.polls.silent(0))
	case !l.setup.finished():
		return strings.TrimSuffix("the test topics: "+l.setupWords(), ": ")
	}
	return "a leader of " + l.leaderless()
}

func (l *Loop) silentWords(silent []string) string {
	who := strings.Join(silent, ", ")
	if l.view.gateway {
		who = "the gateway"
	}
	if f := l.polls.failure; f.times > 0 && l.c.Outside {
		who += ": " + servers.Repeated(f.text, f.times)
	}
	return who
}

func (l *Loop) setupWords() string {
	if !l.c.Outside {
		return l.setup.lastErr
	}
	return servers.Repeated(l.setup.lastErr, l.setup.failure.times)
}

// leaderless names a record partition without a leader.
func (l *Loop) leaderless() string {
	for _, p := range l.view.Partitions {
		if !l.view.hasLeader(p) {
			return p.String()
		}
	}
	return "each test partition"
}

// hopelessStart says why waiting will not give the run its topics; "" while it may. Apache Kafka
// gets all its time: on a busy machine it refuses replicas for as long as brokers are fenced.
func (l *Loop) hopelessStart() string {
	u := &l.setup
	switch {
	case l.c.Server == nil || l.c.Server.MetadataLog:
		return ""
	case u.refused && l.now >= u.failure.since+refusedFor:
		return "the server refuses the test topics: " + l.setupWords()
	case !u.finished():
		return ""
	case u.there == 0:
		u.there = l.now
	}
	for _, t := range l.s.Topics {
		switch seen := l.view.seenOf[t.Name]; {
		case seen > t.Partitions || seen > 0 && seen < t.Partitions && l.now >= u.there+partitionsWithin:
			return fmt.Sprintf("the topic %s was to have %d partitions, and has %d: the server has made it by itself, or ignores the number", t.Name, t.Partitions, seen)
		case seen < t.Partitions && l.now < u.there+partitionsWithin:
			l.run.WakeAt(u.there + partitionsWithin)
		}
	}
	return ""
}
