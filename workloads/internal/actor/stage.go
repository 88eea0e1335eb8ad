// Package actor is the base of simulated workloads whose clients run loops of their own.
//
// Such a client is written as plain blocking code, in tasks:
//
//	c := env.Client("member-1")
//	c.Go(func() {
//		for {
//			resp := c.RetryAtCoordinator(actor.Group(name), heartbeat, 0).(*kmsg.HeartbeatResponse)
//			env.Sleep(time.Second)
//		}
//	})
//
// Tasks are coroutines. One runs at a time, until it blocks, and no virtual time passes meanwhile.
// So they need no locks, and the same inputs give the same outputs.
//
// There are no contexts. Task.Kill, Within and Until unwind a task from the call in which it
// blocks. Its deferred functions run then, and must not block.
package actor

import (
	"fmt"
	"hash/crc32"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/internal/attempt"
)

// Prefix begins the names of groups, transactional ids and topics. A run's id would change its
// hash.
const Prefix = "soak-sim-"

// finishLimit bounds Actor.Finish, as on real clusters.
const finishLimit = 2 * time.Minute

// Actor is all clients of a workload, as workload.Actor is. Both methods run in one task.
type Actor interface {
	// Run makes load until Env.LoadOver is set. Tasks that it has started may go on.
	Run()
	// Finish comes after the last write of the generators, and before the final read. When all
	// actors have finished, all tasks are killed. A run that ends early leaves it out.
	Finish()
}

// Simulating is implemented by the settings of a workload that has simulated clients of its own.
type Simulating interface{ Simulate(*Env) Actor }

// Config is what actors know of their run.
type Config struct {
	Nodes  []int32 // ascending
	Seed   uint64
	Topics []history.TopicInfo // the record topics
	// RunHash is in the header of every value of the record topics.
	RunHash uint64
	// CoordinatorTimeout replaces RequestTimeout for requests to coordinators, unless it is 0.
	CoordinatorTimeout time.Duration
	// Version is the version in which a request is sent, and whether that is below the broker's.
	Version func(key int16) (version int16, limited bool)
}

// Outlet carries out what actors do. It must not call the Stage.
type Outlet interface {
	Open() (conn uint64)
	Send(client string, conn uint64, node, corr int32, req kmsg.Request)
	Close(conn uint64)
	Record(*history.Operation)
}

// Stage runs the actors of one simulation. Each method that takes the time runs tasks until all
// of them block.
type Stage struct {
	scheduler
	config Config
	out    Outlet
	notes  []string

	omissions []history.Omission

	loadOver, mayFinish Event
	actors              []*Task

	conns   map[uint64]*conn
	clients []*Client // that are not cut
	strays  []*call   // that a fault has hit, until their node answers
}

// NewStage has no actors yet.
func NewStage(now int64, c Config, out Outlet) *Stage {
	return &Stage{scheduler: scheduler{now: now}, config: c, out: out, conns: map[uint64]*conn{}}
}

// Start runs an actor.
func (s *Stage) Start(a Actor) {
	s.actors = append(s.actors, s.Go(func() {
		a.Run()
		s.Wait(&s.mayFinish)
		if !s.Within(finishLimit, a.Finish) {
			s.notes = append(s.notes, fmt.Sprintf("the workloads had not finished after %v", finishLimit))
		}
	}))
	s.Tick(s.now)
}

// StopLoad sets Env.LoadOver.
func (s *Stage) StopLoad(now int64) {
	s.loadOver.Set()
	s.Tick(now)
}

// Finish lets the actors finish, and calls done when they have.
func (s *Stage) Finish(now int64, done func()) {
	s.mayFinish.Set()
	s.Go(func() {
		for _, t := range s.actors {
			s.Wait(&t.Done)
		}
		s.stopAll()
		done()
	})
	s.Tick(now)
}

// End kills all tasks, and records what is still unanswered. It must be called when a run ends, and
// may be called again.
func (s *Stage) End(now int64) {
	s.now = now
	s.stopAll()
	s.Tick(now)
	for len(s.strays) > 0 {
		s.endStray(s.strays[0], nil)
	}
}

func (s *Stage) stopAll() {
	for _, t := range s.tasks {
		t.Kill()
	}
	for len(s.clients) > 0 {
		s.clients[0].Cut()
	}
}

// Notes are for the run's notes.
func (s *Stage) Notes() []string { return s.notes }

// Omissions are the parts that the workloads have left out.
func (s *Stage) Omissions() []history.Omission { return s.omissions }

// Env is what one workload's clients have of their run.
type Env struct {
	*scheduler
	Config
	LoadOver *Event // set when the cluster has recovered from the last fault

	stage    *Stage
	name     string
	logs     *attempt.Site
	recorded int
}

// Env makes the Env of a workload.
func (s *Stage) Env(workload string) *Env {
	e := &Env{scheduler: &s.scheduler, Config: s.config, LoadOver: &s.loadOver, stage: s, name: workload}
	e.logs = attempt.NewSite(e.Record, e.Note)
	return e
}

// Rand returns a stream of numbers that depends only on the seed and on the name.
func (e *Env) Rand(name string) *gen.Rand {
	return gen.NewRand(gen.NewRand(e.Seed).Uint64() ^ uint64(crc32.ChecksumIEEE([]byte(e.name+"/"+name))))
}

// Record adds a completed operation to the history, and gives it an id if it has none. The caller
// must not touch it afterwards.
func (e *Env) Record(op *history.Operation) {
	if e.recorded++; op.ID == "" {
		op.ID = fmt.Sprintf("%s.%d", e.name, e.recorded)
	}
	if err := op.Validate(); err != nil {
		panic(fmt.Sprintf("simclient: the workload %s: %v", e.name, err))
	}
	e.stage.out.Record(op)
}

// Did records an operation that has succeeded just now.
func (e *Env) Did(client string, invoke int64, p history.Payload) {
	e.Record(&history.Operation{Client: client, Node: -1, Invoke: invoke, Complete: e.now, Outcome: history.OK, Tagged: history.Tag(p)})
}

// Note adds to the run's notes what the workload had to work around.
func (e *Env) Note(format string, args ...any) {
	e.stage.notes = append(e.stage.notes, fmt.Sprintf(format, args...))
}

// LeaveOut reports a part that is not tested, as workload.Env.LeaveOut does.
func (e *Env) LeaveOut(part, format string, args ...any) {
	omission := history.Omission{Workload: e.name, Part: part, Why: fmt.Sprintf(format, args...)}
	e.stage.omissions = append(e.stage.omissions, omission)
}
