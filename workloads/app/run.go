package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/tap"
	"soak/internal/node/machine"
	"soak/workloads/app/internal/child"
	"soak/workloads/app/internal/ledger"
	"soak/workloads/app/internal/token"
	"soak/workloads/app/internal/traffic"
)

// Env is what a test has of its run. The cluster is up, and has the topics.
type Env struct {
	Brokers []string  // of n1, n2, …
	Options []kgo.Opt // for the workload's own clients
	Log     string    // the file for the application's output

	Intercept func(tap.Interceptor) // the clients' later connections; nil ends that
	// KillNode returns when the node is dead. restart returns when it runs again, with the evidence.
	KillNode func(node int32) (restart func() (history.Fault, error), err error)
	Upgrader *Upgrader // nil without another release
	// Proxy opens a link to a dependency on a port of loopback, 0 for any. wrap gets each of its
	// connections to the target. FreePort finds a port for an instance to listen on.
	Proxy    func(port int, target string, wrap func(tap.Socket) tap.Socket) (Link, error)
	FreePort func() (int, error)
	// Gap reports what keeps the test from holding, although no checker sees it.
	Gap func(history.Gap)

	// These are called from any goroutine.
	Record func(*history.Operation)
	Fault  func(history.Fault)
	Say    func(format string, args ...any)
}

// trial is a test under way. One goroutine steers it; the input, the output and the proxy have
// their own, and share the ledger.
type trial struct {
	*Test
	env   Env
	ctx   context.Context
	app   history.App
	began time.Time
	ops   atomic.Int64

	tokens   token.Prefix
	ledger   *ledger.Ledger
	watch    *traffic.Watch
	admin    *admin
	log      *child.Log
	feeder   *feeder
	outputs  *follower
	links    []link
	counts   *counts // nil: tokens are followed
	parking  parking
	status   status
	passings passings

	supervisor
	calmed   bool          // the calm phase went well
	interval time.Duration // between commits; 0: it makes none
	decided  int           // the application has dealt with the tokens up to this one
	waited   time.Duration // for those of them that are missing
	stuck    bool          // it has stalled for good
	late     bool          // it has delivered records long after it had passed them
	hung     bool          // it has needed a restart, and was not allowed to
}

// Run tests the application, and returns its description with what was learnt. A test that cannot
// go on is no error: the description says why. An application that does not start is a *StartError.
func (t *Test) Run(ctx context.Context, env Env, described history.App) (history.App, error) {
	env = t.hiding(env)
	r := &trial{Test: t, env: env, ctx: ctx, app: described, began: time.Now(), tokens: token.Prefix(described.TokenPrefix)}
	r.env.Say = r.status.noting(env.Say)
	var err error
	if r.log, err = child.CreateLog(env.Log, t.secrets); err != nil {
		return described, fmt.Errorf("creating the application's log: %w", err)
	}
	err = r.run()
	if stop, is := errors.AsType[*gaveUp](err); is {
		r.app.GaveUp, r.app.Advice, err = stop.why, stop.advice, nil
		env.Say("giving up: %s", stop.why)
	}
	if ctx.Err() != nil {
		err = nil // the run's description tells of the signal
	}
	return t.withoutSecrets(r.app), t.hideError(errors.Join(err, r.log.Close()))
}

// gaveUp ends a test that has begun.
type gaveUp struct{ why, advice string }

func (g *gaveUp) Error() string { return g.why }

func (r *trial) run() (err error) {
	own := "soak-app-" + r.app.TokenPrefix
	if r.admin, err = newAdmin(r.env, own); err != nil {
		return err
	}
	defer r.admin.close()
	defer r.unlink()
	if err := r.link(); err != nil {
		return err
	}
	r.ledger = ledger.New(r.lanes(), r.app.Outputs)
	r.ledger.DeadLetters = r.c.DeadLetters
	r.status.begins("starting the application")
	defer r.breakSilences()()
	ids, err := r.admin.prepare(r.ctx)
	if err != nil {
		return err
	}
	watching := traffic.Config{Own: own, Tokens: r.tokens, Topics: ids, Inputs: r.c.Inputs, Record: r.record, Sent: r.ledger.Sent}
	watching.Valid = func(n int) bool { return !r.input.samples[r.ledger.Token(n).Sample].invalid }
	if r.c.Count != "" {
		r.counts, watching.Counts = r.newCounts(), r.c.Outputs
	}
	r.watch = traffic.New(watching)
	if err := r.preload(); err != nil {
		return err
	}
	defer r.parking.close()
	r.env.Intercept(r.watch.Intercept)
	defer r.env.Intercept(nil)
	if r.outputs, err = r.follow(); err != nil {
		return err
	}
	defer r.outputs.close()
	if r.feeder, err = r.feed(); err != nil {
		return err
	}
	defer r.feeder.close()
	defer func() { _ = r.abandon(r.running()) }() // --kill fails for an application that is gone
	for _, phase := range []func() error{r.ready, r.calm, r.inject} {
		if err = phase(); err != nil {
			break
		}
	}
	_, orderly := errors.AsType[*gaveUp](err)
	if err != nil && r.calmed && !r.stuck && r.ctx.Err() == nil && len(r.running()) > 0 && r.leftBehind(r.ledger.Last()) {
		_ = r.conclude() // an early end must not hide these losses; the first reason stays
		orderly = orderly || r.decided > 0
	}
	if err == nil || orderly {
		if ending := r.finish(); err == nil {
			err = ending
		}
		r.warn()
	}
	return err
}

func (r *trial) lanes() (all []history.TopicPartition) {
	inputs := r.c.Inputs
	if r.c.Join {
		inputs = inputs[:1] // the others follow it
	}
	for _, topic := range inputs {
		for p := range int32(r.c.Partitions) {
			all = append(all, history.TopicPartition{Topic: topic, Partition: p})
		}
	}
	if all == nil {
		return []history.TopicPartition{{}}
	}
	return all
}

// record completes an operation now.
func (r *trial) record(op *history.Operation) {
	op.ID, op.Complete = fmt.Sprint("app.", r.ops.Add(1)), time.Now().UnixNano()
	op.Invoke = cmp.Or(op.Invoke, op.Complete)
	r.env.Record(op)
}

func (r *trial) event(e history.AppEventOp) {
	r.record(&history.Operation{Outcome: history.OK, Tagged: history.Tag(&e)})
}

const (
	look = 20 * time.Millisecond
	// longest is how many times its patience a wait may last while the application makes progress.
	longest = 5
)

// patience is the user's, with the time that a busy machine takes away from the application.
func (r *trial) patience() time.Duration { return machine.Stretch(r.c.Patience) }

// await reports whether something came about in time. Meanwhile it restarts an application that
// exits.
func (r *trial) await(within time.Duration, is func() bool) (bool, error) {
	end := time.Now().Add(within)
	defer r.status.waits(end)()
	for {
		if is() {
			return true, nil
		}
		if err := r.supervise(); err != nil {
			return false, err
		}
		if time.Now().After(end) {
			return false, nil
		}
		if err := concurrent.Sleep(r.ctx, look); err != nil {
			return false, err
		}
	}
}

func (r *trial) pause(d time.Duration) error {
	_, err := r.await(d, func() bool { return false })
	return err
}

// flows waits until a token above mark has come out of every lane. It gives up when those that are
// behind have not moved for so long, or when the promise is broken.
func (r *trial) flows(mark int, patience time.Duration) (flowing bool, err error) {
	return r.flowsSince(time.Now(), mark, patience)
}

// flowsSince is flows for a wait that has begun earlier.
func (r *trial) flowsSince(began time.Time, mark int, patience time.Duration) (flowing bool, err error) {
	_, err = r.await(longest*patience, func() bool {
		behind, moved := r.ledger.Behind(mark)
		flowing = len(behind) == 0
		if !r.wasReady && r.watch.Facts().Learnt.After(began) {
			began = r.watch.Facts().Learnt // its start makes progress
		}
		return flowing || r.surelyBroken() || time.Since(began) > patience && time.Since(moved) > patience && time.Since(r.ledger.CatchingUp()) > patience
	})
	return flowing, err
}

// ready starts the application, and waits for a probe from every lane.
func (r *trial) ready() error {
	began := time.Now()
	if err := r.startAll(); err != nil {
		return err
	}
	const soon = 15 * time.Second
	flowing, err := r.flows(0, min(soon, r.patience()))
	if err == nil && !flowing && r.patience() > soon {
		r.env.Say("still waiting: %v", r.unready())
		flowing, err = r.flows(0, r.patience()-soon)
	}
	if err == nil && !flowing {
		return r.unready()
	}
	if r.startup = time.Since(began); err == nil {
		err = r.awaitInstances()
	}
	r.wasReady = err == nil
	return err
}

// Bounds of the calm phase. A filter that drops a fifth passes 20 tokens once in a hundred runs;
// the checker then still finds those that it drops later.
const (
	calmTokens, slowTokens, fewestTokens = 60, 20, 6
	tokensOfSample                       = 2
	slowCalm, longestCalm                = 8 * time.Second, 30 * time.Second

	firstCommitWithin = 75 * time.Second // Kafka Connect commits once a minute
	longInterval      = 10 * time.Second // is not waited for twice
)

// calm learns the application's pace, and makes sure that it loses nothing without faults.
func (r *trial) calm() error {
	r.env.Say("the application is ready; a calm phase comes first")
	r.status.begins("in the calm phase")
	for _, l := range r.links {
		l.Learn()
	}
	if r.counts != nil {
		r.counts.forgetSkipped(r.ledger, r.watch.Facts().Resumed)
	}
	r.feeder.setMode(steady)
	began := time.Now()
	if _, err := r.await(longestCalm+r.patience(), func() bool {
		n, took := r.ledger.Pace().Out, time.Since(began)
		enough := n >= calmTokens || n >= slowTokens && took > slowCalm || n >= fewestTokens && took > longestCalm
		return enough && r.ledger.Samples(tokensOfSample) == r.input.owedSamples(&r.c)
	}); err != nil {
		return err
	}
	if err := r.firstCommits(); err != nil {
		return err
	}
	mark := r.ledger.Last()
	if err := r.calmCounts(); err != nil {
		return err
	}
	missing, settled, err := r.settle(mark, false)
	if err != nil {
		return err
	}
	if !settled {
		return r.stalled("without any fault")
	}
	if err := r.otherCopies(mark, len(missing) == 0); err != nil {
		return err
	}
	r.event(history.AppEventOp{Change: history.AppCalm, Token: mark})
	if len(missing) > 0 {
		return &gaveUp{fmt.Sprintf("records are missing without any fault, as %s", r.app.Token(missing[0].Number)), r.adviceOn(missing[0])}
	}
	if err := cmp.Or(r.checkDeadLetters(mark), r.checkLinks()); err != nil {
		return err
	}
	r.calmed, r.parking.known = true, r.watch.Facts().Carries
	r.describe(r.ledger.Calibrate(mark))
	return nil
}

// otherCopies waits for the further copies of the tokens up to mark. An output that is merely slow
// would pass for one that gets only some records, and no loss would count there.
func (r *trial) otherCopies(mark int, complete bool) error {
	if err := r.pause(time.Second / 2); err != nil || !complete {
		return err
	}
	was, changed := 0, time.Now()
	_, err := r.await(r.patience(), func() bool {
		even, copies := r.ledger.Even(mark)
		if copies != was {
			was, changed = copies, time.Now()
		}
		return even || time.Since(changed) > r.grace()
	})
	return err
}

// firstCommits waits until every partition has a committed offset. Before that, a consumer that
// starts at the end loses records in any crash. It also measures the time between commits.
func (r *trial) firstCommits() error {
	f := r.watch.Facts()
	if len(f.Groups) == 0 && !f.Sends(history.RequestOffsetFetch) || f.Sends(requestShareHeartbeat) {
		return nil
	}
	if f.Commits == 0 {
		r.env.Say("waiting for the application's first commit")
	}
	if _, err := r.await(max(firstCommitWithin, r.patience()), func() bool {
		f = r.watch.Facts()
		measured := f.Commits >= 2 || f.Commits == 1 && (f.CommitGap > longInterval || time.Since(f.LastCommit) > 2*longInterval)
		return measured && (len(r.c.Inputs) == 0 || len(r.polledCommits(f.Groups)) == len(r.c.Inputs)*r.c.Partitions)
	}); err != nil {
		return err
	}
	if f.Commits > 0 {
		r.interval = max(f.CommitGap, time.Millisecond)
	}
	return nil
}

// suspects are the tokens that may be missing, and those that may be repeated.
func (r *trial) suspects() (missing []ledger.Token, repeated []int) {
	if r.counts == nil {
		return r.ledger.Missing(0, r.decided), r.ledger.Repeated()
	}
	for n := 1; r.counts.wrong && n <= r.decided; n++ { // a count does not say which
		missing, repeated = append(missing, r.ledger.Token(n)), append(repeated, n)
	}
	return missing, repeated
}

// finish stops the application in order, so that it can flush, and reads its output to the end.
func (r *trial) finish() error {
	r.status.begins("reading the output to its end")
	var stopping sync.WaitGroup
	defer stopping.Wait()
	stopping.Go(r.feeder.close)
	if _, err := r.terminate(r.running(), lastTerm); err != nil {
		return err
	}
	if err := r.abortOrphans(r.ctx); err != nil { // an open transaction would keep the reader from the end
		return err
	}
	if err := r.outputs.finish(); err != nil {
		return &gaveUp{"the output could not be read to its end: " + err.Error(), "see the application's log, and run again"}
	}
	if r.decided == 0 {
		return nil
	}
	if err := r.checkInput(r.suspects()); err != nil {
		return err
	}
	commits, err := r.admin.commits(r.ctx, r.watch.Facts().Groups, r.c.Inputs)
	if err == nil {
		r.event(history.AppEventOp{Change: history.AppDone, Token: r.decided, Offsets: commits, Waited: r.waited})
	}
	return err
}
