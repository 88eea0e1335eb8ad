package sim

import (
	"bufio"
	"cmp"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
	"soak/broker/core"
	"soak/chaos/runloop"
	"soak/chaos/scenario"
	"soak/chaos/sim/internal/simclient"
	"soak/chaos/sim/internal/witness"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/exchange"
	"soak/internal/node/vfs"
	"soak/workloads/gen"
)

// Epoch is the instant at which every simulation begins: 2025-01-01 00:00:00 UTC, in Unix ns.
const Epoch = int64(1_735_689_600_000_000_000)

// nodeVersion is what simulated brokers call themselves. It is not Soak's version, which would
// change every hash with each release.
const nodeVersion = "0.1.0"

// Options of one simulation.
type Options struct {
	Scenario *scenario.Scenario // resolved
	Seed     uint64
	RunHash  uint64
	Bugs     bugs.Set
	Exact    bool // take the recorded nodes and times of an executed schedule as they stand

	// Repeats is how many repeats in a row nodes report (core.Config); 0: as many as they do on real clusters.
	Repeats uint64

	// Observe is shown each *history.Event, *history.Operation and *history.Fault as it
	// happens. It may keep an event, but no other pointer.
	Observe func(record any)
	// Traffic gets the records of what nodes are asked and answer, and may keep them. They are not
	// part of the hash. It may be nil.
	Traffic func(*traffic.Record)
	// Steps adds the events history.StepSeen, which explain a violation. They change neither the
	// hash nor the verdict. A step that breaks an invariant is an event in any case.
	Steps bool
	// BlackBox hides all that only the reference broker or the simulator can tell. It may be nil.
	BlackBox *BlackBox
	// StandIn may handle a client's request instead of the node, to show a server that lacks it. If
	// its response is nil, the connection is closed. StandIn may be nil.
	StandIn func(kmsg.Request) (resp kmsg.Response, handled bool)
	// Status gets the state of the run once in a virtual second. It may be nil.
	Status func(runloop.Status)
	// Stop is asked between events whether to end at once; nil: never.
	Stop func() string
	// Limit bounds virtual time; 0: an hour more than the scenario's duration.
	Limit time.Duration
}

// Result is what came of a simulation.
type Result struct {
	Phases   []history.Phase
	Topics   []history.TopicInfo
	Notes    []string
	Problem  string
	Executed *scenario.Scenario
	// Omissions are the parts that the workloads have left out.
	Omissions []history.Omission
	Gaps      []history.Gap // of the load
	// Unrecovered says what was not healthy at the end, after all faults had been healed and the
	// bounds had passed; "" if all was. It is a finding: a cluster that never recovers.
	Unrecovered string
	Liveness    *history.Liveness // what came of the liveness phase, nil if there was none
	Status      runloop.Status
	Virtual     time.Duration
	Events      int64  // of the world's queue
	Hash        uint64 // over every event, operation and fault: equal for equal runs
}

// sim is one simulation.
type sim struct {
	world
	o     Options
	mix   scenario.Sim
	nodes []*node // by id; nodes[0] is nil: it stands for the clients
	links []link

	loop     *runloop.Loop
	loopWake int64
	finished bool
	ending   bool

	clients    *simclient.Clients
	clientWake int64
	conns      []clientConn
	broken     []simclient.Conn // by a fault of requests, and their clients do not know yet
	hit        []*hitRequest
	exchanges  *exchange.Log // nil: nobody wants them
	outside    *outsideView  // nil: no black box

	faults     map[int]*fault // for look-ups only
	active     []*fault
	diskFaults int // active ones
	holds      holds
	crashes    int // of clients, that wait for something to cut off

	frame      []byte       // encoded by throughWire, void after it
	frames     bufio.Reader // reads it
	spareInbox []core.Input
	spares     core.Spares
	tellings   unused[telling]
	arrivals   unused[arrival]
	commits    unused[commit]
	observed   uint64 // sequence of the runner's own events
	hash       hasher
	audited    int64 // events of nodes and of the runner
}

// Run carries out one simulation to its end. Only one may run in a process at a time.
func Run(o Options) (*Result, error) {
	m := o.Scenario.Machine()
	o.Limit = cmp.Or(o.Limit, o.Scenario.Duration+time.Hour)
	config := runloop.Config{Scenario: o.Scenario, Seed: o.Seed, Start: Epoch, Exact: o.Exact, Simulated: true}
	if o.BlackBox != nil {
		config.Outside, config.Server, o.Steps = true, o.BlackBox.Server, false
	}
	loop, err := runloop.New(config)
	if err != nil {
		return nil, err
	}
	s := &sim{o: o, mix: m, loop: loop, faults: map[int]*fault{}, spareInbox: []core.Input{}, hash: newHasher()}
	s.seed, s.now = o.Seed, Epoch
	if o.Traffic != nil {
		s.exchanges = exchange.New(sampleEvery, o.Traffic)
		defer func(l *exchange.Log) { l.Close(s.now) }(s.exchanges)
	}
	s.links = make([]link, (o.Scenario.Nodes+1)*(o.Scenario.Nodes+1))
	s.nodes = make([]*node, o.Scenario.Nodes+1)
	for from := range s.nodes {
		for to := range s.nodes {
			*s.link(int32(from), int32(to)) = link{from: int32(from), to: int32(to)}
		}
	}
	seen := witness.New(o.Scenario.Nodes, o.Scenario.Flush != scenario.FlushNone, func() int64 { return s.now }, func(d history.Detail) { s.insight(d) })
	if o.Steps {
		seen.TellSteps()
	}
	for id := 1; id < len(s.nodes); id++ {
		s.nodes[id] = s.newNode(int32(id))
		s.nodes[id].witness = seen.Node(int32(id))
	}
	if o.BlackBox != nil {
		s.lookFromOutside()
	}
	defer s.rng.take()()
	if plantedNondeterminism != nil {
		plantedNondeterminism(s)
	}
	s.planHolds()
	s.clients = simclient.New(s.clientConfig())
	defer func() { s.clients.EndActors(s.now) }() // after an error their coroutines would be left
	s.pumpLoop()
	s.tellStatus()
	end := Epoch + int64(o.Limit)
	for !s.finished {
		if o.Stop != nil && !s.ending {
			if why := o.Stop(); why != "" {
				s.ending = true
				s.step(runloop.EndNow{Reason: why})
			}
		}
		if !s.next() {
			return nil, fmt.Errorf("the simulation came to a standstill after %v", time.Duration(s.now-Epoch))
		}
		if s.now > end {
			return nil, fmt.Errorf("the simulation was not over after %v of virtual time (phase %s)", o.Limit, s.loop.Status().Phase)
		}
	}
	return &Result{
		Phases: loop.Phases(), Topics: loop.Topics(), Notes: append(loop.Notes(), s.clients.Notes()...), Problem: loop.Problem(), Executed: loop.Executed(), Unrecovered: loop.Unrecovered(), Liveness: loop.Liveness(), Status: loop.Status(),
		Omissions: s.clients.Omissions(), Gaps: loop.Gaps(),
		Virtual: time.Duration(s.now - Epoch), Events: s.count, Hash: s.hash.sum,
	}, nil
}

func (s *sim) tellStatus() {
	if s.o.Status != nil {
		s.o.Status(s.loop.Status())
		s.at(s.now+int64(time.Second), s.tellStatus)
	}
}

func (s *sim) newNode(id int32) *node {
	n := &node{s: s, id: id, slowBy: 1, slowDisk: 1}
	if id == s.mix.SlowNode {
		n.slowBy = max(s.mix.SlowFactor, 1)
		n.slowDisk = n.slowBy
	}
	ppm := between(mix(s.seed, saltClock, uint64(id)), -s.mix.ClockPPM, s.mix.ClockPPM+1)
	skew := between(mix(s.seed, saltClock, uint64(id), 1), -int64(s.mix.ClockSkew), int64(s.mix.ClockSkew)+1)
	n.ppm = ppm
	n.clock = newClock(s.now, skew, ppm)
	n.fs = vfs.NewSim(s.disk(n))
	return n
}

// config of a node's core.
func (s *sim) config(n *node) core.Config {
	sc := s.o.Scenario
	c := core.Config{
		ID: n.id, Seed: s.seed, Boot: n.boot, Advertise: fmt.Sprintf("127.0.0.1:%d", 9090+n.id), Version: nodeVersion,
		ElectionInterval: sc.ElectionInterval, SessionTimeout: sc.SessionTimeout, AutoCreate: true, Flush: sc.Flush, Bugs: s.o.Bugs,
		RetentionCheck: sc.RetentionCheck, Repeats: s.o.Repeats, Spares: &s.spares, TellCommits: true,
		SnapshotEntries: cmp.Or(sc.Thresholds.SnapshotEntries, s.mix.SnapshotEntries), TrailingEntries: sc.Thresholds.TrailingEntries,
		FetchBytes: sc.Thresholds.FetchBytes, CacheBytes: sc.Thresholds.CacheBytes, MaxQueuedDiskBytes: sc.Thresholds.QueuedBytes,
	}
	for id := 1; id < len(s.nodes); id++ {
		c.Peers = append(c.Peers, int32(id))
	}
	if s.outside != nil {
		asInProfile(&c)
	}
	return c
}

// clientConfig is what the simulated clients need to know.
func (s *sim) clientConfig() simclient.Config {
	c := simclient.Config{Seed: s.seed, RunHash: s.o.RunHash, ValueBytes: s.o.Scenario.Workloads.Produce.ValueBytes, Readers: s.mix.Readers, StaleEpochs: s.o.Scenario.Workloads.Consume.StaleEpochs}
	c.StaleEpochs = c.StaleEpochs || s.outside != nil // as real consumers do
	c.Shape = s.o.Scenario.Workloads.Produce.Shape
	c.InFlight, c.Patience = s.mix.InFlight, s.mix.AdminTimeout
	for id := 1; id < len(s.nodes); id++ {
		c.Nodes = append(c.Nodes, int32(id))
	}
	return c
}

// turnTime is the processor time of a turn.
func (s *sim) turnTime(n *node) int64 {
	return spread(mix(s.seed, saltTurn, uint64(n.id), uint64(s.now/noiseStep)), s.mix.TurnMin, s.mix.TurnMax) * n.slowBy
}

// step passes an input to the run loop and carries out its actions.
func (s *sim) step(in runloop.Input) {
	s.loop.Step(s.now, in)
	s.pumpLoop()
}

func (s *sim) pumpLoop() {
	for acts := s.loop.Actions(); len(acts) > 0; acts = s.loop.Actions() {
		for _, a := range acts {
			s.act(a)
		}
	}
	if wake := max(s.loop.Wake(), s.now); !s.finished && (s.loopWake == 0 || wake < s.loopWake) {
		s.loopWake = wake
		s.set(wake, loopTick{s})
	}
}

func (s *sim) act(a runloop.Action) {
	switch a := a.(type) {
	case runloop.StartCluster:
		for _, n := range s.nodes[1:] {
			if err := n.start(); err != nil {
				s.tell(runloop.ClusterStarted{Err: err})
				return
			}
		}
		s.at(s.now+2*int64(s.mix.StartTime), func() { s.step(runloop.ClusterStarted{}) })
	case runloop.Invoke:
		a.Op.Invoke = s.now
		s.clients.Start(s.now, a.Op)
		s.pumpClients()
		if s.crashes > 0 {
			s.noteStart(a.Op)
		}
	case runloop.Inject:
		s.at(s.now, func() { s.inject(a.Spec, s.loop.Optional(a.Spec.ID)) })
	case runloop.Heal:
		id := a.ID
		s.at(s.now, func() { s.heal(id) })
	case runloop.Record:
		f := a.Fault
		s.hash.fault(&f)
		s.observe(&f)
	case runloop.EnterPhase:
		switch a.Name {
		case runloop.PhaseSteady:
			var topics []gen.Topic
			for _, t := range s.o.Scenario.Topics {
				topics = append(topics, gen.Topic{Name: t.Name, Partitions: t.Partitions})
			}
			s.clients.Read(s.now, topics)
			s.startActors()
			s.pumpClients()
		case runloop.PhaseDrain:
			s.clients.StopReading()
			s.clients.StopLoad(s.now)
			s.pumpClients()
		}
	case runloop.FinishActors:
		s.finishActors()
	case runloop.Finished:
		// Open operations get no answer now. Their outcome is unknown: what they wrote may be in the logs.
		s.clients.EndActors(s.now)
		s.clients.Crash(s.now, gen.AllClients)
		s.pumpClients()
		s.finished = true
	}
}

// done takes an operation back from the clients.
func (s *sim) done(op *history.Operation) {
	op.Complete = s.now
	s.hash.operation(op)
	s.observe(op)
	if op.Consume != nil {
		return // nobody asked for it
	}
	s.tell(runloop.OpDone{Op: op})
}

// event takes an audit event of a node.
func (s *sim) event(e *history.Event) {
	hashed := s.hash.event(e)
	if s.o.Observe != nil {
		s.o.Observe(new(*e)) // the node uses e again
	}
	if !hashed {
		return
	}
	s.audited++
	if s.loop.Concerns(e) {
		s.tell(runloop.EventSeen{Event: *e})
	}
	if events := s.audited; events%runloop.RecordedEvery == 0 {
		s.tell(runloop.Recorded{Events: events})
	}
}

// observation is an event of the runner itself.
func (s *sim) observation(b history.Body) {
	s.observed++
	s.event(&history.Event{Node: 0, Boot: 1, Seq: s.observed, Time: s.now, Body: b})
}

// insight is an observation that no runner of a real cluster could make.
func (s *sim) insight(b history.Body) {
	if s.outside == nil {
		s.observation(b)
	}
}

func (s *sim) observe(record any) {
	if s.o.Observe != nil {
		s.o.Observe(record)
	}
}

// plantedNondeterminism is set by a test alone: it makes a run depend on what no run may depend on, to show that a comparison of hashes
// sees it.
var plantedNondeterminism func(*sim)
