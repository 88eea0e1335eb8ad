package extremes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/kafka/extreme"
	"soak/internal/kafka/request"
	"soak/protocol/search"
)

// attempt is the life of one set of nodes with some values.
type attempt struct {
	*Options
	attemptPlan
	alone     bool // no further attempt could name fewer values, so it goes on after a failure
	nodes     Nodes
	values    []extreme.Value
	started   time.Time
	restarted time.Time     // zero before the first restart
	startTook time.Duration // it shows how fast the machine is now
	requests  *atomic.Int64
	names     atomic.Int64

	versions map[kmsg.Key][2]int16 // the oldest and the newest that the server offers
	levels   map[string]int16      // of its features

	// These say which values apply to all clients now. They change only between rounds of the load.
	inFiles, inCluster bool

	mu       sync.Mutex
	symptoms []*symptom
	promises []loadPart      // each checks something that was acknowledged
	changes  []*configChange // that the server has accepted
	refused  map[extreme.Value]error
	unopened map[extreme.Value]error // families that the server has, and that could not begin
	tallies  []search.Tally          // of the requests that families have drawn
	notes    []string                // on what they have left out

	// unserved is why clients had no service, and failures is what else has not worked. Both are
	// lawful while the values apply.
	unserved error
	failures []partFailure
	cut      bool         // it has ended before the restart, because of a failure
	stage    attemptStage // the first one that has shown a failure
}

func (a *attempt) newName(prefix string) string { return fmt.Sprint("soak-", prefix, a.names.Add(1)) }

func (a *attempt) isOrdinary() bool { return !a.inFiles && !a.inCluster }

// isLoadingTiers reports whether a broker may still be loading the metadata of its remote segments.
// Kafka then fails their reads with UNKNOWN_SERVER_ERROR, whatever its settings.
func (a *attempt) isLoadingTiers() bool {
	return a.Tiered && time.Since(a.restarted) < a.strictPatience()
}

// strictPatience is how long a server with ordinary settings may take for a step.
func (a *attempt) strictPatience() time.Duration {
	const startsWorth, haste = 2, 4
	awaitsFailover := !a.restarted.IsZero() && len(a.nodes.Brokers()) > 1
	if a.hasty && !a.Tiered && !awaitsFailover {
		return max(a.Patience/haste, startsWorth*a.startTook)
	}
	return max(a.Patience, startsWorth*a.startTook)
}

// note records a symptom, unless the attempt is over: its end makes any request fail.
func (a *attempt) note(ctx context.Context, s *symptom) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if ctx.Err() == nil {
		a.symptoms = append(a.symptoms, s)
	}
}

// run ends early if the nodes serve no client, or show a symptom that isNew, and that any value may
// have caused. Further attempts must then find that value. One with a single value goes on.
func (a *attempt) run(parent context.Context, isNew func(*symptom) bool) {
	ctx, stop := a.whileNodesRun(parent)
	defer stop()
	defer a.noteEndOfNodes(parent)
	a.inFiles = len(withScope(a.values, extreme.Broker)) > 0
	if a.last == stageStart {
		return
	}
	a.unserved = a.meet(ctx)
	if a.unserved == nil && areFamilies(a.values) {
		if !a.runFamilies(ctx) || ctx.Err() != nil {
			a.cut, a.unserved = true, errors.New("the nodes have not run until the families were checked")
		}
		a.noteLoggedBugs(parent)
		return
	}
	if a.unserved == nil {
		a.loadUnderValues(ctx)
	}
	defer a.noteLoggedBugs(parent)
	a.stage = stageLoad
	nodesRun := ctx.Err() == nil
	if a.unserved != nil && len(a.symptoms) == 0 && nodesRun {
		a.stage = stageBasics
	}
	if a.unserved == nil && a.last != stageBasics {
		a.checkStillServing(ctx)
	}
	needsSuspect := slices.ContainsFunc(a.symptoms, func(s *symptom) bool { return s.suspect == nil && isNew(s) })
	a.cut = !a.alone && (a.unserved != nil || needsSuspect)
	if !a.cut && a.last == stageRestarts {
		if !slices.ContainsFunc(a.symptoms, isNew) {
			a.stage = stageRestarts
		}
		a.finish(ctx)
	}
}

// whileNodesRun ends when a node crashes, or uses more of the machine than it may.
func (a *attempt) whileNodesRun(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(parent)
	go func() {
		defer cancel()
		for a.nodes.Crashed() == nil && a.nodes.Excess() == nil {
			if concurrent.Sleep(ctx, retryPause) != nil {
				return
			}
		}
	}()
	return ctx, cancel
}

func (a *attempt) noteEndOfNodes(ctx context.Context) {
	ended, fatal := a.nodes.Crashed(), a.nodes.FatalLine()
	hasNotRestarted := slices.ContainsFunc(a.symptoms, func(s *symptom) bool { return s.rule == noRestart })
	switch {
	case hasNotRestarted:
	case ended != nil:
		a.note(ctx, crash.seen("end", "a node ends by itself (%v)", ended).crashing("a node crashes", ended.Error()))
	case fatal != "":
		a.note(ctx, crash.seen("log", "a node logs a fatal error (%s)", fatal).crashing("a node logs a fatal error", fatal))
	}
	if excess := a.nodes.Excess(); excess != nil {
		a.unserved = excess
	}
}

// meet learns which requests and features the server has.
func (a *attempt) meet(ctx context.Context) error {
	c := a.newClient()
	defer c.close()
	a.versions = map[kmsg.Key][2]int16{kmsg.ApiVersions: {0, newestVersions[kmsg.ApiVersions]}}
	resp, err := request.As[*kmsg.ApiVersionsResponse](c.ask(ctx, c.anyBroker, request.APIVersions(0)))
	if err != nil {
		a.versions[kmsg.ApiVersions] = [2]int16{}
		resp, err = request.As[*kmsg.ApiVersionsResponse](c.ask(ctx, c.anyBroker, request.APIVersions(0)))
	}
	if err != nil {
		return err
	}
	maps.Copy(a.versions, request.Offered(resp, a.Lacks...))
	a.levels = request.FinalizedFeatures(resp)
	return nil
}

// loadUnderValues runs the load, and changes the values of the cluster in its middle.
func (a *attempt) loadUnderValues(ctx context.Context) {
	parts := a.offeredParts()
	if a.last == stageBasics {
		parts = slices.DeleteFunc(parts, func(p loadPart) bool { return !p.basic })
	}
	if ofCluster := withScope(a.values, extreme.Cluster); len(ofCluster) > 0 {
		a.inCluster = true
		var changing sync.WaitGroup
		changing.Go(func() { a.unserved = a.changeCluster(ctx, ofCluster) })
		a.runParts(ctx, parts, false) // the next round shows what fails
		changing.Wait()
	}
	for _, v := range withScope(a.values, extreme.Topic, extreme.Group) {
		parts = append(parts, partFor(v))
	}
	if len(a.values) == 0 {
		parts = append(parts, partFor(ordinaryValue))
	}
	a.expectService(ctx, parts, meanwhile)
	for _, f := range a.failures {
		if f.basic {
			a.unserved = errors.New(f.String())
			return
		}
	}
}

// The times at which a part of the load may not fail, as sentences have them.
const (
	meanwhile        = "fail"
	afterRestore     = "still fail after the value is restored"
	afterRestart     = "fail after a restart"
	afterDisturbance = "stop after a broker was away"
)

// expectService runs parts of the load. A failure breaks a rule if no value of the nodes applies.
func (a *attempt) expectService(ctx context.Context, parts []loadPart, when string) {
	mayGiveUp := !a.alone && !a.isOrdinary()
	for _, f := range a.runParts(ctx, parts, mayGiveUp) {
		if !a.isOrdinary() {
			a.failures = append(a.failures, f)
			continue
		}
		fails := f.name + " " + when
		if f.own != nil && when != afterRestart {
			fails = f.name + " " + afterRestore
		}
		s := noService.seen(f.name, "%s: %v", fails, f.err).titled(fails).shownBy(f.last)
		s.facts.Received = f.err.Error()
		s.suspect, s.hasWorked = f.own, when == afterRestart || when == afterDisturbance
		a.note(ctx, s)
	}
}

// checkStillServing sends garbled requests. A broker that has served until then must go on.
func (a *attempt) checkStillServing(ctx context.Context) {
	c := a.newClient()
	defer c.close()
	broker := a.nodes.Brokers()[0]
	c.sendGarbled(ctx, broker)
	c.setStrict(true)
	err := c.noteSymptom(ctx, c.tell(ctx, onlyBroker(broker), request.MetadataOfAll()))
	if err != nil {
		const title = "a broker serves nobody after malformed requests"
		s := stopsServing.seen("Metadata", "%s (%v)", title, err).titled(title).shownBy(c.last)
		s.facts.Odd, s.facts.HarmsOthers = "malformed requests", true
		a.note(ctx, s)
		a.unserved = err
	}
}

// finish restores what was changed, restarts the nodes, and checks what they have kept.
func (a *attempt) finish(ctx context.Context) {
	if a.inCluster {
		if !a.restoreChanges(ctx) {
			return
		}
		a.unserved = nil
		a.expectService(ctx, a.offeredParts(), afterRestore)
	}
	if a.unserved == nil && a.Restarts {
		a.repeatChanges(ctx)
		// The orderly stop comes first, while the node has all that the load has left in its memory.
		if !a.restartInOrder(ctx) || !a.failOver(ctx) {
			a.unserved = cmp.Or(a.unserved, errors.New("the cluster does not recover from a node's end"))
		}
	}
	if a.unserved == nil && a.restoreChanges(ctx) {
		when := afterRestore
		if len(a.values) == 0 && a.Restarts {
			when = afterRestart
		}
		a.expectService(ctx, slices.Clone(a.promises), when)
	}
	unsettled := a.unserved != nil || len(a.failures) > 0
	if unsettled && !a.isOrdinary() && a.Restarts {
		a.restoreFiles(ctx)
	}
}

// ofStoredData are the settings that a node's recovery may depend on.
var ofStoredData = []string{"log.*", "*segment*", "*snapshot*", "*recovery*", "*.load.*", "metadata.*"}

// failOver kills the leader of a topic that has no value of its own. Another broker must take over.
// A single node must only recover. It reports whether all nodes run again.
func (a *attempt) failOver(ctx context.Context) bool {
	const majorityLeft = 3
	brokers := a.nodes.Brokers()
	if len(brokers) < majorityLeft {
		if !slices.ContainsFunc(a.values, func(v extreme.Value) bool { return v.Matches(ofStoredData...) }) {
			return true // a start is most of an attempt's cost
		}
		return a.nodes.Stop(ctx, true) == nil && a.startAgain(ctx)
	}
	var l *writtenTopic
	failedOver := false
	a.expectService(ctx, scripted("failovers", func(c *loadClient, ctx context.Context) (err error) {
		l, err = c.writeAcrossKill(ctx)
		if err != nil {
			return fmt.Errorf("no broker takes over from a killed one: %w", err)
		}
		failedOver = true
		return c.keepRecords(ctx, l)
	}), meanwhile)
	if !failedOver || !a.startAgain(ctx) {
		return false
	}
	inSync := false
	a.expectService(ctx, scripted("returning replicas", func(c *loadClient, ctx context.Context) error {
		c.patience = c.strictPatience()
		err := c.awaitInSync(ctx, l, 1)
		inSync = err == nil
		return err
	}), meanwhile)
	return inSync
}

// writeAcrossKill writes to a new topic before and after the kill of its leader.
func (c *loadClient) writeAcrossKill(ctx context.Context) (*writtenTopic, error) {
	l, err := c.createTopic(ctx, c.nodes.Brokers())
	if err != nil {
		return nil, err
	}
	if err := c.write(ctx, l, smallBatch); err != nil {
		return nil, err
	}
	if err := c.awaitInSync(ctx, l, 1); err != nil { // a broker has only just restarted
		return nil, err
	}
	err = c.retry(ctx, func() error {
		leader, err := c.leaderOf(l.TopicPartition)(ctx)
		if err != nil {
			return err
		}
		return c.nodes.Stop(ctx, true, leader)
	})
	if err != nil {
		return nil, err
	}
	return l, c.write(ctx, l, smallBatch)
}

func scripted(name string, run loadScript) []loadPart { return []loadPart{{name: name, run: run}} }

// restartInOrder stops one broker by its stop signal, and starts it again. The others run on, so it
// has a controller to ask. It reports whether all nodes run again.
func (a *attempt) restartInOrder(ctx context.Context) bool {
	if concurrent.Sleep(ctx, a.leastUptime(ctx)-time.Since(a.started)) != nil {
		return false
	}
	brokers := a.nodes.Brokers()
	limit := a.strictPatience()
	if !a.hasty {
		limit = max(limit, a.StopWithin)
	}
	ended, err := a.nodes.Shutdown(ctx, brokers[len(brokers)/2], limit)
	if err != nil || a.nodes.Crashed() != nil {
		a.unserved = err
		return false
	}
	if !ended {
		a.note(ctx, hangingStop.seen("stop", "a node does not end after its stop signal"))
	}
	return ended && a.startAgain(ctx)
}

// leastUptime outlasts the server's first delay, and periods that count in minutes.
func (a *attempt) leastUptime(ctx context.Context) time.Duration {
	const afterAMinute = 65 * time.Second
	for _, v := range a.values {
		if v.Matches("*.minutes") && v.Text == "1" {
			return afterAMinute
		}
	}
	if a.WarmUp == 0 {
		return 0
	}
	c := a.newClient()
	defer c.close()
	if slices.ContainsFunc(c.describeBroker(ctx), func(d describedSetting) bool { return d.key == a.FirstDelay }) {
		return 0
	}
	return a.WarmUp
}

// startAgain starts the nodes that have ended. One that ends on its own data breaks a rule. One
// that only waits may do so because of a value.
func (a *attempt) startAgain(ctx context.Context) bool {
	limit := a.strictPatience()
	if a.isOrdinary() { // a recovery and an election take longer than a first start
		limit *= 3
	}
	within, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := a.nodes.Start(within)
	a.restarted = time.Now()
	if ended := a.nodes.Crashed(); ended != nil {
		s := noRestart.seen("start", "a node does not start again (%v)", ended).crashing("a restarting node crashes", ended.Error())
		s.atOnce = true
		a.note(context.WithoutCancel(ctx), s)
		return false
	}
	if err != nil && a.isOrdinary() {
		const title = "a node does not start again"
		a.note(ctx, noRestart.seen("start", "%s (%v)", title, explainFailedStart(err)).titled(title))
	}
	return err == nil
}

// restoreFiles restarts all nodes with their ordinary settings. Then nothing may fail any more.
func (a *attempt) restoreFiles(ctx context.Context) {
	a.nodes.RestoreSettings()
	if a.nodes.Stop(ctx, true) != nil {
		return
	}
	a.inFiles = false
	if !a.startAgain(ctx) || extreme.GivesUp(extreme.Restorable, a.values...) {
		return
	}
	if err := a.meet(ctx); err != nil {
		if a.isOrdinary() {
			a.note(ctx, noService.seen("clients", "clients %s: %v", afterRestore, err).titled("clients "+afterRestore))
		}
		return
	}
	if a.restoreChanges(ctx) {
		a.expectService(ctx, slices.Concat(a.promises, a.offeredParts()), afterRestore)
	}
}
