package extremes

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"soak/history"
	"soak/internal/kafka/extreme"
	"soak/internal/text/english"
	"soak/protocol/internal/families"
	"soak/protocol/search"
)

// Nodes are a server's nodes that one attempt has to itself.
type Nodes interface {
	Brokers() []int32
	Dial(ctx context.Context, broker int32) (search.Conn, error)
	// Stop, Start and Crashed are those of search.Cluster.
	Stop(ctx context.Context, kill bool, brokers ...int32) error
	Start(ctx context.Context) error
	Crashed() error
	// Shutdown sends a broker its stop signal. If it has not ended within the limit, it is killed.
	Shutdown(ctx context.Context, broker int32, limit time.Duration) (ended bool, err error)
	// RestoreSettings gives each node its ordinary settings from its next start on.
	RestoreSettings()
	// FatalLine is the first line of a node's log that the profile calls fatal; "" if there is none.
	FatalLine() string
	// LoggedBugEvents are the programming errors and other exceptions that the nodes have logged
	// while they were to run.
	LoggedBugEvents() []history.Event
	// WatchStarvation is that of search.Inspectable.
	WatchStarvation() (wasStarved func() bool)
	// Excess is nil unless a node uses more memory or disk than it may.
	Excess() error
	// Close removes the nodes. It returns the folder with their logs if it is to keep them.
	Close(keepLogs bool) (logs string, err error)
}

// Options say what to try.
type Options struct {
	Values []extreme.Value
	Seed   uint64 // of the load's draws
	// Limits are small ones that all nodes have. The load has sizes around them.
	Limits []extreme.Value
	// Start starts fresh nodes with these settings in their files, and returns when they serve.
	Start    func(ctx context.Context, settings map[string]string) (Nodes, error)
	Restarts bool     // the nodes can be stopped, and keep their data
	Tiered   bool     // they have a remote store
	Without  []string // parts of the load that are left out
	Lacks    []string // features that the profile denies, as request.Offered names them
	Exact    bool     // the profile promises Kafka's error codes

	// Finding is the signature of a finding whose values are tried again. Only with Shrink does a
	// search for fewer follow.
	Finding string
	Shrink  bool
	// For is the time after which no further attempt begins.
	For time.Duration
	// Patience is the least time that a server with ordinary settings gets for a step. An orderly stop
	// gets at least StopWithin.
	Patience, StopWithin time.Duration
	// FirstDelay names a setting that makes the server's periodic work begin at once. A server that
	// lacks it runs for WarmUp before it is stopped.
	FirstDelay string
	WarmUp     time.Duration

	// Survey is for a trial without values, which lists those that are worth trying.
	Survey SurveyOptions

	Logf     func(format string, args ...any) // gets a line for each attempt
	Progress func(search.Progress)
	Found    func(search.Finding)
}

// Report is what a trial has shown.
type Report struct {
	history.ExtremesTrial
	Requests  int
	Tallies   []search.Tally
	Findings  []search.Finding
	Notes     []string
	Catalogue *extreme.Catalogue // of a trial without values
}

// attemptResult is what one attempt has shown.
type attemptResult struct {
	candidates []*candidateValue // that the server has accepted
	symptoms   []*symptom        // that it does not show without any value
	unserved   error
	failures   []partFailure
	logs       string
	starved    bool         // a node or Soak has lacked a processor
	cut        bool         // it has ended before the restart
	failedAt   attemptStage // unless it is clean
}

func (r *attemptResult) String() string {
	switch {
	case len(r.symptoms) > 0:
		return r.symptoms[0].sentence
	case r.unserved != nil:
		return "no service: " + r.unserved.Error()
	case len(r.failures) > 0:
		return "lawful, with failed " + r.failures[0].String()
	}
	return "no failure"
}

func (r *attemptResult) isClean() bool { return len(r.symptoms) == 0 && r.unserved == nil }

// settles reports whether the values need no further attempt. Haste may have failed a part of the
// load.
func (r *attemptResult) settles(plan attemptPlan) bool {
	return r.isClean() && plan.last == stageRestarts && (!plan.hasty || len(r.failures) == 0)
}

// failsLike reports whether two attempts have a failure in common.
func (r *attemptResult) failsLike(other attemptResult) bool {
	isShared := func(s *symptom) bool { return other.shows(s.symptomKind) }
	return r.unserved != nil && other.unserved != nil || slices.ContainsFunc(r.symptoms, isShared)
}

// trial decides which values go into the next attempt.
type trial struct {
	Options
	// attempt is replaced by tests.
	attempt func(context.Context, []*candidateValue, attemptPlan) attemptResult

	report       Report
	requests     atomic.Int64
	deadline     time.Time
	slowestStart time.Duration
	trouble      error // of the harness; it ends the trial

	pending  []*candidateValue
	outcomes map[extreme.Value]history.TriedValue
	// sightings are all results with a symptom, in their order.
	sightings []attemptResult
	explained map[symptomKind]bool
	// needsWholeAttempts says that shortened attempts have once failed to repeat a failure.
	needsWholeAttempts bool
	// ordinary is the result of an attempt without values; nil until one was needed.
	ordinary *attemptResult
}

// Run tries the values, and finds those that cause a symptom. An error comes with a report.
func Run(ctx context.Context, o Options) (*Report, error) {
	t := newTrial(o)
	t.attempt = t.loggedAttempt
	t.run(ctx)
	return t.finishedReport(), t.trouble
}

func newTrial(o Options) *trial {
	t := &trial{
		Options:   o,
		deadline:  time.Now().Add(o.For),
		outcomes:  map[extreme.Value]history.TriedValue{},
		explained: map[symptomKind]bool{},
	}
	for _, v := range o.Values {
		t.pending = append(t.pending, &candidateValue{asked: v, values: []extreme.Value{v}})
	}
	return t
}

func (t *trial) run(ctx context.Context) {
	switch {
	case len(t.pending) == 0:
		t.tryOrdinary(ctx)
		return
	case areFamilies(t.Values):
		t.tryFamilies(ctx)
		return
	case t.repeatsFinding():
		result := t.try(ctx, t.pending)
		t.judgeAlone(ctx, result)
		if len(t.report.Findings) == 0 && len(result.symptoms) > 0 {
			t.keepUnconfirmed(result.candidates, result.logs, result.symptoms[0])
		}
		return
	}
	for len(t.pending) > 0 && t.mayGoOn(ctx) {
		candidates := t.pending
		t.pending = nil
		if result := t.try(ctx, candidates); !result.isClean() {
			t.isolate(ctx, result)
		}
	}
	t.explainTheRest(ctx)
}

func (t *trial) repeatsFinding() bool { return t.Finding != "" && !t.Shrink }

func (t *trial) mayGoOn(ctx context.Context) bool {
	return ctx.Err() == nil && t.trouble == nil && time.Now().Before(t.deadline)
}

// try makes one whole attempt. If that is clean, its values are settled.
func (t *trial) try(ctx context.Context, candidates []*candidateValue) attemptResult {
	if areFamilies(t.Values) { // they need no attempt with ordinary settings to compare with
		return t.attempt(ctx, candidates, wholeAttempt)
	}
	return t.tryAs(ctx, candidates, wholeAttempt)
}

func (t *trial) tryAs(ctx context.Context, candidates []*candidateValue, plan attemptPlan) attemptResult {
	result := t.attempt(ctx, candidates, plan)
	if len(result.symptoms) > 0 {
		t.tryOrdinary(ctx)
	}
	result.symptoms = slices.DeleteFunc(result.symptoms, func(s *symptom) bool { return !t.isNew(s) })
	t.recordSighting(result, plan)
	switch {
	case ctx.Err() != nil || t.trouble != nil:
		return attemptResult{}
	case result.isClean() && result.cut: // by a symptom that is now known to be ordinary
		return t.tryAs(ctx, result.candidates, plan)
	case result.settles(plan):
		t.settleAsHeld(result.candidates, result.failures)
	}
	return result
}

// recordSighting keeps the symptoms that are evidence. A deadline that was missed in haste is none.
func (t *trial) recordSighting(result attemptResult, plan attemptPlan) {
	result.symptoms = slices.DeleteFunc(slices.Clone(result.symptoms), func(s *symptom) bool {
		return plan.hasty && s.rule.timed && !s.atOnce
	})
	if len(result.symptoms) > 0 {
		t.sightings = append(t.sightings, result)
	}
}

// isNew reports whether a symptom is not known to come without any value too.
func (t *trial) isNew(s *symptom) bool { return t.ordinary == nil || !t.ordinary.shows(s.symptomKind) }

func (r *attemptResult) ofKind(kind symptomKind) []*symptom {
	return slices.DeleteFunc(slices.Clone(r.symptoms), func(s *symptom) bool { return s.symptomKind != kind })
}

func (r *attemptResult) shows(kind symptomKind) bool { return len(r.ofKind(kind)) > 0 }

// tryOrdinary makes one attempt without values, so that none is blamed for what the server does
// anyway.
func (t *trial) tryOrdinary(ctx context.Context) {
	if t.ordinary != nil {
		return
	}
	result := t.attempt(ctx, nil, wholeAttempt)
	if slices.ContainsFunc(result.symptoms, func(s *symptom) bool { return s.rule.timed }) {
		// One missed deadline must not leave a part of the load unjudged.
		again := t.attempt(ctx, nil, wholeAttempt)
		result.symptoms = slices.DeleteFunc(result.symptoms, func(s *symptom) bool {
			cameOnce := s.rule.timed && !again.shows(s.symptomKind)
			if cameOnce {
				t.keepUnconfirmed(nil, result.logs, s)
			}
			return cameOnce
		})
		result.unserved, result.starved = again.unserved, result.starved && again.starved
	}
	t.ordinary = &result
	if ctx.Err() != nil {
		return
	}
	t.reportOrdinary(result)
	servesNobody := result.unserved != nil && len(result.symptoms) == 0
	if servesNobody {
		t.trouble = fmt.Errorf("with their ordinary settings: %w", result.unserved)
	}
	if failing := result.ofKind(symptomKind{noService, partRecords}); len(failing) > 0 {
		t.trouble = fmt.Errorf("with their ordinary settings: %w", failing[0])
	}
}

// judgeAlone settles the one value of an attempt. A symptom that depends on a deadline must have
// shown twice with that value.
func (t *trial) judgeAlone(ctx context.Context, result attemptResult) {
	if result.isClean() {
		return
	}
	if len(result.symptoms) > 0 && len(t.confirmed(result)) == 0 {
		result = t.try(ctx, result.candidates)
	}
	switch confirmed := t.confirmed(result); {
	case len(confirmed) > 0:
		t.accuse(result, confirmed, true)
	case result.unserved != nil:
		t.settle(result.candidates, history.ValueStopsService, result.unserved.Error())
	default:
		t.settleAsHeld(result.candidates, result.failures)
	}
}

// confirmed are the symptoms of a result that need no further proof.
func (t *trial) confirmed(result attemptResult) []*symptom {
	return slices.DeleteFunc(slices.Clone(result.symptoms), func(s *symptom) bool {
		return s.rule.timed && t.timesSeen(s.symptomKind, result.candidates) < 2
	})
}

// timesSeen counts the attempts that had all these candidates, and showed a symptom.
func (t *trial) timesSeen(kind symptomKind, candidates []*candidateValue) int {
	times := 0
	for _, earlier := range t.sightings {
		if earlier.shows(kind) && len(without(candidates, earlier.candidates)) == 0 {
			times++
		}
	}
	return times
}

func (t *trial) settleAsHeld(candidates []*candidateValue, failures []partFailure) {
	if len(failures) == 0 {
		t.settle(candidates, history.ValueHeld, "")
		return
	}
	var names []string
	for _, f := range failures {
		names = append(names, f.name)
	}
	slices.Sort(names)
	t.settle(candidates, history.ValueHeld, "tried without "+strings.Join(slices.Compact(names), ", "))
}

// settle notes what came of values. A violation or a refusal stands.
func (t *trial) settle(candidates []*candidateValue, outcome history.ValueOutcome, why string) {
	for _, c := range candidates {
		earlier := t.outcomes[c.asked].Outcome
		// A server may fail the very requests of a family that it never accepts.
		if earlier == history.ValueViolated || earlier == history.ValueRefused && c.asked.Scope != extreme.Family {
			continue
		}
		tried := history.TriedValue{Step: c.asked.String(), Outcome: outcome, Why: why}
		if outcome != history.ValueRefused && !slices.Equal(c.values, []extreme.Value{c.asked}) {
			tried.Became = extreme.Steps(c.values)
		}
		t.outcomes[c.asked] = tried
	}
}

// loggedAttempt is attempt on real nodes.
func (t *trial) loggedAttempt(ctx context.Context, candidates []*candidateValue, plan attemptPlan) attemptResult {
	began := time.Now()
	result := t.attemptOnNodes(ctx, candidates, plan)
	tried := t.count(result.candidates)
	if len(result.candidates) == 1 {
		tried = result.candidates[0].values[0].Words()
	}
	t.Logf("%s%s, %v: %s", tried, plan, time.Since(began).Round(time.Second), &result)
	return result
}

func (t *trial) attemptOnNodes(ctx context.Context, candidates []*candidateValue, plan attemptPlan) attemptResult {
	t.showProgress("starting the nodes with " + t.count(candidates))
	a, accepted, err := t.start(ctx, candidates)
	if len(accepted) == 0 && len(candidates) > 0 {
		return attemptResult{}
	}
	if err != nil {
		if len(candidates) > 0 {
			err = explainFailedStart(err)
		}
		err = fmt.Errorf("the nodes do not start: %w", err)
		return attemptResult{candidates: accepted, unserved: err, failedAt: stageStart}
	}
	t.showProgress("trying " + t.count(accepted))
	a.attemptPlan = plan
	a.alone = !plan.hasty && (len(accepted) <= 1 || t.repeatsFinding())
	wasStarved := a.nodes.WatchStarvation()
	a.run(ctx, t.isNew)
	starved := wasStarved()
	t.report.Tallies = families.AddTallies(t.report.Tallies, a.tallies...)
	for _, note := range a.notes {
		if !slices.Contains(t.report.Notes, note) { // a repeat says the same
			t.report.Notes = append(t.report.Notes, note)
		}
	}
	if len(t.Values) == 0 && a.nodes.Crashed() == nil {
		a.startAgain(ctx) // a server that has failed a failover still has settings
		t.report.Catalogue = a.survey(ctx)
	}
	for _, c := range accepted {
		if refusal := a.refused[c.asked]; refusal != nil {
			t.settle([]*candidateValue{c}, history.ValueRefused, refusal.Error())
		}
		if err := a.unopened[c.asked]; err != nil {
			t.settle([]*candidateValue{c}, history.ValueUntried, "it could not begin: "+err.Error())
		}
	}
	logs, err := a.nodes.Close(len(a.symptoms) > 0)
	if err != nil {
		t.trouble = err
	}
	return attemptResult{
		candidates: accepted,
		symptoms:   a.symptoms,
		unserved:   a.unserved,
		failures:   a.failures,
		logs:       logs,
		starved:    starved,
		cut:        a.cut,
		failedAt:   a.stage,
	}
}

func (t *trial) count(candidates []*candidateValue) string {
	if areFamilies(t.Values) {
		return extreme.CountFamilies(len(candidates))
	}
	return english.Plural(len(candidates), "value")
}

func (t *trial) showProgress(doing string) {
	settled := fmt.Sprintf("%d of %d values done; ", len(t.outcomes), len(t.Values))
	if areFamilies(t.Values) { // they all end together
		settled = ""
	}
	t.Progress(search.Progress{Harmful: len(t.report.Findings), Doing: settled + doing})
}

func (t *trial) finishedReport() *Report {
	t.report.Requests = int(t.requests.Load())
	for _, v := range t.Values {
		tried, isSettled := t.outcomes[v]
		if !isSettled {
			tried = history.TriedValue{Step: v.String(), Outcome: history.ValueUntried}
		}
		t.report.Values = append(t.report.Values, tried)
	}
	return &t.report
}
