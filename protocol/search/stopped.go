package search

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/request"
	"soak/internal/text/english"
	showing "soak/protocol/internal/show"
)

// stopSuffix ends the signature of a stop. The functions that have stopped come before it.
const stopSuffix = ":stopped"

// stop is one end of service.
type stop struct {
	failures []probeFailure
	starved  bool
	ended    time.Time
	age      time.Duration // of the nodes then
	unusual  []kmsg.Key    // the likeliest cause first
	recent   []sequence    // the oldest first
	symptoms []string
}

// lookIntoStop does nothing unless a check of the service has failed. Afterwards the nodes serve,
// or one has crashed. All stops of a search are one finding.
func (s *searcher) lookIntoStop(ctx context.Context) error {
	st := s.server
	if !st.cluster.stopped.Load() {
		return nil
	}
	defer s.stream.pause()()
	defer s.doing("")
	defer s.makeUpFor(time.Now())
	st.cluster.stopped.Store(false)
	seen := s.confirmStop(ctx)
	if seen == nil {
		return ctx.Err()
	}
	f, isFirst := s.stop, s.stop == nil
	if isFirst {
		f = s.describeStop(seen)
		s.stop = f
		s.record(f)
		s.examineStoppedNodes(ctx, f, seen)
	}
	f.Seen++
	f.Starved = f.Starved && seen.starved
	s.doing("starting new nodes")
	if err := st.renew(ctx); err != nil || s.Steps != nil && !s.mayShrink() || s.FailFast {
		return err
	}
	st.cluster.separation.isOn.Store(false)
	cause, err := s.findCause(ctx, seen)
	st.cluster.separation.isOn.Store(true)
	s.addCause(f, seen, cause)
	s.avoidCause(seen, cause)
	return err
}

// makeUpFor gives the search back the time that a stop has taken since then, so that it still finds
// what lies behind it. In all, the search grows by three quarters at most.
func (s *searcher) makeUpFor(since time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stop != nil {
		more := min(time.Since(since), (s.For-s.added)*3/4-s.added)
		s.For, s.added = s.For+more, s.added+more
	}
}

// confirmStop checks the service again, with the nodes at rest. It is nil if they serve.
func (s *searcher) confirmStop(ctx context.Context) *stop {
	// Nodes that lack a processor, or that have just restarted, get this long.
	const longest = time.Minute
	st, began := s.server, time.Now()
	s.doing(fmt.Sprintf("the cluster does not serve; waiting for %v, and for %v if it is starved or has restarted", stopAfter, longest))
	recovered := fmt.Sprintf("the cluster did not serve for over %v, and recovered by itself", doubtAfter)
	seen := &stop{}
	for {
		wasStarved := s.watchStarvation()
		st.renameCheck()
		seen.failures = st.runProbes(ctx, st.service.probes, stopAfter, false)
		hasWaited := wasStarved()
		seen.starved = hasWaited && !st.ignoresWhileAwake(ctx, seen.failures)
		if ctx.Err() != nil || s.Server.Crashed() != nil {
			return nil
		}
		if len(seen.failures) == 0 {
			s.note(recovered)
			return nil
		}
		patience := stopAfter
		if seen.starved {
			patience = longest
		} else if hasWaited {
			patience = 2 * stopAfter
		}
		if time.Since(began) < patience || time.Since(st.service.restarted) < longest {
			continue
		}
		// The last try began long before the wait was over, and a pause may have swallowed it.
		lastFailures := st.runProbes(ctx, st.service.probes, doubtAfter, false)
		if ctx.Err() != nil || s.Server.Crashed() != nil {
			return nil
		}
		if len(lastFailures) == 0 {
			s.note(recovered)
			return nil
		}
		break
	}
	journal := st.cluster.journal
	seen.ended = journal.lastServed(seen.failures)
	seen.age, seen.unusual = seen.ended.Sub(journal.began), journal.unusualAround(seen.ended)
	seen.recent, seen.symptoms = journal.sequences, journal.symptoms
	return seen
}

// ignoresWhileAwake is true if the failing requests get no response, while each broker answers
// ApiVersions at once. On a very busy machine even idle threads wait, but that explains no silence.
func (st *stage) ignoresWhileAwake(ctx context.Context, failures []probeFailure) bool {
	const rounds, moment = 3, 2 * time.Second
	isSlow := func(broker int32) bool { return st.ask(ctx, broker, request.APIVersions(0), moment) == nil }
	hasError := func(f probeFailure) bool { return f.got != string(silent) }
	return !slices.ContainsFunc(failures, hasError) && !slices.ContainsFunc(slices.Repeat(st.cluster.Brokers(), rounds), isSlow)
}

// functions divides those that the check knows into the stopped ones and the others.
func (st *stage) functions(failures []probeFailure) (stopped, working []string) {
	for _, p := range st.service.probes {
		hasFailed := slices.ContainsFunc(failures, func(f probeFailure) bool { return f.probe.function == p.function })
		if hasFailed {
			stopped = append(stopped, p.function)
		} else if !st.avoidsProbe(p) {
			working = append(working, p.function)
		}
	}
	return slices.Compact(stopped), slices.Compact(working)
}

func (s *searcher) describeStop(seen *stop) *Finding {
	const mostSymptoms, mostUnusual = 5, 3
	stopped, working := s.server.functions(seen.failures)
	f := &Finding{
		Harm: StoppedServing, Signature: "all" + stopSuffix, Sentence: s.stopSentence(seen), Starved: seen.starved,
		Impact: clientharm.Hang, Consequence: "clients wait, or retry without progress", Wanted: "the cluster goes on serving",
		Also: slices.Clone(seen.symptoms[:min(len(seen.symptoms), mostSymptoms)]), Steps: s.Steps,
	}
	f.Facts = seen.facts(f.Sentence)
	stillWorks := "nothing else that Soak checks still works"
	if len(working) > 0 {
		f.Signature, stillWorks = strings.Join(stopped, "+")+stopSuffix, "still working: "+strings.Join(working, ", ")
	}
	if s.testsStop() {
		f.Signature = s.Finding
	}
	var failures []string
	for _, failure := range seen.failures {
		if !slices.Contains(failures, failure.String()) {
			failures = append(failures, failure.String())
		}
	}
	f.Got = strings.Join(failures, "; ")
	since := seen.ended.Sub(s.began).Round(time.Second)
	f.Details = []string{fmt.Sprintf("service ended at %s, %v into the search", seen.ended.Format(time.TimeOnly), since), stillWorks}
	var names []string
	for _, key := range seen.unusual[:min(len(seen.unusual), mostUnusual)] {
		names = append(names, key.Name())
	}
	if len(names) > 0 {
		f.Details = append(f.Details, "the last unusual requests: "+strings.Join(names, ", "))
	}
	return f
}

// facts show the first request of the last check that got no response, or else the first that
// failed. Their title begins with the given sentence.
func (seen *stop) facts(sentence string) failure.Facts {
	isSilent := func(f probeFailure) bool { return f.got == string(silent) }
	shown := seen.failures[max(0, slices.IndexFunc(seen.failures, isSilent))]
	subject := strings.ToUpper(sentence[:1]) + sentence[1:]
	return failure.Facts{
		Title:    fmt.Sprintf("%s: %s gets %s", subject, shown.key.Name(), shown.got),
		Sent:     showing.Request(shown.sent),
		Received: shown.got,
	}
}

func (s *searcher) stopSentence(seen *stop) string {
	stopped, working := s.server.functions(seen.failures)
	if len(working) == 0 {
		return "the cluster stops serving"
	}
	return "the cluster stops serving " + english.Some(stopped, len(stopped))
}

func (s *searcher) testsStop() bool { return strings.HasSuffix(s.Finding, stopSuffix) }

// examineStoppedNodes reads their logs, dumps their threads, and tries one restart.
func (s *searcher) examineStoppedNodes(ctx context.Context, f *Finding, seen *stop) {
	if nodes, canTell := s.Server.(Inspectable); canTell {
		if line := nodes.FirstNewLine(seen.ended); line != "" {
			f.Details = append(f.Details, "the first new line in the logs: "+line)
		}
		s.doing("the cluster has stopped serving; dumping its threads")
		dumps := nodes.DumpThreads(ctx)
		f.Details = append(f.Details, dumps...)
		f.Facts.Threads = failure.BlockedThreads(dumps)
	}
	if !s.Restarts {
		return
	}
	const patience = 30 * time.Second
	st := s.server
	s.doing(fmt.Sprintf("the cluster has stopped serving; trying a restart, for %v at most", 2*patience))
	within, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	helps := st.disrupt(within, killAll, time.Time{}) == nil && s.Server.Crashed() == nil
	if helps {
		st.renameCheck()
		helps = len(st.runProbes(ctx, st.service.probes, patience, false)) == 0 && s.Server.Crashed() == nil
	}
	if crash := s.Server.Crashed(); crash != nil {
		f.Details = append(f.Details, fmt.Sprintf("a node ends after the restart: %.300s", crash))
	}
	switch {
	case ctx.Err() != nil:
	case helps:
		f.Consequence += ", until the nodes are restarted"
	default:
		f.Consequence += ", and a restart does not help"
	}
}

// addCause names what stops the cluster. A further cause joins the first one.
func (s *searcher) addCause(f *Finding, seen *stop, cause *stopCause) {
	if cause == nil {
		return
	}
	sentence := s.stopSentence(seen)
	if name := cause.name(); name != "" {
		sentence += " after " + name
	}
	if s.stopHasCause {
		if sentence != f.Sentence && !slices.Contains(f.Also, sentence) {
			f.Also = append(f.Also, sentence)
		}
		return
	}
	s.stopHasCause = true
	f.Sentence, f.Steps, f.Minimal = sentence, cause.steps.lines(), cause.isMinimal
	// DeleteTopics ends each sequence and is tried first, so it is also blamed for what any load does.
	if cause.name() != kmsg.DeleteTopics.Name() {
		f.Facts.Title = seen.facts(sentence).Title
	}
	if cause.blamed != nil && cause.blamed.kind != nil {
		f.Request, f.Facts.Request = cause.name(), cause.name()
	}
	if cause.beside != nil && len(cause.steps) > 0 {
		f.Details = append(f.Details, fmt.Sprintf("new nodes stopped again when Soak sent the last of these requests beside a plain %s", cause.beside.key.Name()))
	}
}

// anyVersion stands for all versions of a request.
const anyVersion = -1

// avoids is true for a request that has stopped the cluster.
func (st *stage) avoids(key kmsg.Key, version int16) bool {
	return st.avoided[tallyKey{key, anyVersion}] || st.avoided[tallyKey{key, version}]
}

// avoidCause lets the search go on without what stops the cluster, or else without the likeliest.
func (s *searcher) avoidCause(seen *stop, cause *stopCause) {
	var blamed *step
	switch {
	case s.Steps != nil:
		return
	case cause != nil && cause.blamed != nil:
		blamed = cause.blamed
	case len(seen.unusual) > 0 && (s.stop.Seen > 1 || kindOf(seen.unusual[0]).changes):
		blamed = &step{kind: kindOf(seen.unusual[0]), version: anyVersion}
	default:
		return
	}
	if blamed.stopsOrStarts() {
		s.plots = nil
		s.note("after the cluster had stopped serving, the search went on without restarts")
		return
	}
	avoided, what := tallyKey{blamed.kind.key, anyVersion}, blamed.kind.name()
	// Little is left without an everyday request, so at first only its version goes.
	if slices.Contains(everyday, avoided.key) && blamed.version != anyVersion && !s.blamedBefore[avoided.key] {
		avoided.version, what = blamed.version, fmt.Sprintf("%s v%d", what, blamed.version)
		s.avoidLastRequest(sequence{blamed}, 3)
	}
	s.blamedBefore[avoided.key] = true
	s.server.avoided[avoided], s.second.avoided[avoided] = true, true
	s.note("after the cluster had stopped serving, the search went on without " + what)
}
