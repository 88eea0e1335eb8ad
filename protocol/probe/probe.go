// Package probe finds out what a Kafka-protocol server offers, and what it answers wrongly. It
// sends single requests in chosen versions, and compares the responses with those of Apache Kafka.
//
//	server := probe.Server{Bootstrap: []string{"localhost:9092"}, Prefix: "soak-1-"}
//	report, err := probe.Full(ctx, server)
//	for _, r := range report.Results {
//		fmt.Println(r.Area, r.Check, r.Outcome)
//	}
//
// `soak probe` calls [Full], and a run on a profile calls [Short]. The package injects no fault,
// touches only what it has made, and removes that. It uses no client library, because those hide
// what it looks for: they choose versions, retry, and skip bytes that they do not expect.
package probe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/survey"
	"soak/internal/text/hinted"
	"soak/workloads/connect"
)

// DefaultTimeout is the default of Server.Timeout.
const DefaultTimeout = 10 * time.Second

// Server says what is probed.
type Server struct {
	Bootstrap []string       // HOST:PORT; the first that accepts a connection is asked
	Access    connect.Access // the zero value is plain TCP
	Prefix    string         // begins the name of all that the probe makes; nobody else may use it
	Brokers   int            // how many the server must list; 0: any number
	Replicas  int            // how many a topic should have; 0: three, as in the built-in scenarios

	// Limit is the release of Kafka whose requests are the newest to send, as "3.9"; "": none.
	Limit string
	// Disposable says that the server is removed afterwards, so the probe need not tidy it.
	Disposable bool
	// Keep lets Full go on where it cannot remove what it creates.
	Keep bool
	// Nodes are started again after a crash, to find the request that caused it. It may be nil.
	Nodes Nodes
	// TopicSettings are tried on a topic each. The survey lists those that are refused.
	TopicSettings []map[string]string
	// TopicReplicas are replication factors to try. The survey has a substitute for a refused one.
	TopicReplicas []int16
	// Timeout is how long a response may take, and how long a retriable error may last. For a
	// server that is slow at other requests, the probe waits up to six times as long.
	Timeout time.Duration
	// Within bounds the whole probe of a Disposable server. The report is then cut short. 0: no limit.
	Within time.Duration
	// Stated is what the server's profile says already. No line is suggested for it.
	Stated Stated
	// Promised are the areas that the profile says the server offers.
	Promised []Area
	// Waits adds the check that outlasts a session timeout, which takes some seconds.
	Waits bool
	// InTurn checks one area at a time. That takes longer, but a race between two of them then costs
	// no check its result.
	InTurn bool
	// Exact keeps a result wrong, although it harms no client.
	Exact bool
	// Only has the names of the checks to report, with commas between them; "": all. Those that they
	// build on run too.
	Only string
	// Tests has a Go test written for each wrong result.
	Tests bool
	// Logf is told what the probe is waiting for. It may be nil.
	Logf func(format string, args ...any)
}

// Full tests each version of the requests that the server advertises. The error says that the
// server cannot be reached, that topics would stay, or that ctx has ended. The report is never nil:
// it names what is left.
func Full(ctx context.Context, s Server) (*Report, error) { return probe(ctx, s, false) }

// Short is Full for the Abilities alone. It stops at the newest version that works, and makes one
// topic, or two by auto-creation. It takes the server's word for groups and transactions, because
// Kafka creates its internal topics at their first use.
func Short(ctx context.Context, s Server) (*Report, error) { return probe(ctx, s, true) }

// prober is one probe of a server.
type prober struct {
	Server
	short bool
	limit func(key int16) (int16, bool) // of Server.Limit

	chosen  []string // the names of the checks to run; nil: all
	journal stock[*sentRequest]
	times   stock[int64] // of the writes

	ctx      context.Context // no request is sent after its end
	stop     context.CancelCauseFunc
	started  time.Time
	crashes  crashes
	flights  flights
	conns    *pool // for requests outside of checks
	patience *patience
	made     made

	wrongOffsets atomic.Bool // Produce does not say where records are

	alone    sync.RWMutex  // a check that is repeated has it for writing
	repeated stock[string] // wrong results that came again

	// These are set before checks run side by side.
	seed        string // the address that Metadata requests go to
	served      served
	survey      survey.Survey
	overrides   map[string]string // of the cluster's defaults, in each topic
	replication int16
	configs     bool // topics take min.insync.replicas
	autoOnly    bool // topics come only by auto-creation
	listAll     bool // asking for a topic by name may create it
	noIDs       bool // Metadata gives no topic ids
	undeletable bool
	frugal      bool // topics would stay, so few are made

	watchesForHangs bool // askAnything has worked

	mu           sync.Mutex
	report       Report
	brokers      map[int32]string
	clusterID    *string
	controller   int32
	coordinators map[coordinated]string
	flaws        map[versionOf]flaw
	writes       []time.Duration // how long each took
	said         []string
	written      int64 // number of the last write
	clock        int64 // its time
}

// grace lets requests finish when the probe is interrupted. Otherwise a topic might be created
// after its removal. A group's first member waits 3 s in Kafka.
const grace = 4 * time.Second

func probe(ctx context.Context, s Server, short bool) (*Report, error) {
	s.Timeout, s.Replicas = cmp.Or(s.Timeout, DefaultTimeout), cmp.Or(s.Replicas, 3)
	if s.Logf == nil {
		s.Logf = func(string, ...any) {}
	}
	if err := clientprotocol.Check(s.Limit); err != nil {
		return &Report{}, err
	}
	for _, name := range s.onlyNames() {
		if err := CheckName(name); err != nil {
			return &Report{}, err
		}
	}
	limited := ctx
	if s.Within > 0 {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, s.Within)
		defer cancel()
	}
	var all crashes
	for {
		p := newProber(s, short, all)
		c, err := p.run(limited)
		if limited.Err() != nil && ctx.Err() == nil && len(p.report.Results) > 0 {
			p.report.Cut, s.Nodes, err = "the probe's time was over", nil, nil
		}
		if c != nil {
			all = append(all, c)
		}
		if c != nil && err == nil && s.Nodes != nil && len(all) <= mostRestarts {
			s.Logf("%s; starting the nodes again", c.result(true).Why)
			if s.Bootstrap, err = s.Nodes.Restart(ctx); err == nil {
				continue
			}
		}
		all.report(&p.report, s.Nodes != nil)
		if c != nil {
			p.report.Cut = c.result(s.Nodes != nil).Why
			p.report.add(Result{Area: Metadata, Check: "the other checks of all areas", Outcome: NotTested, Why: "a node is away"})
		}
		p.report.finish(p.chosen == nil)
		if !s.Exact {
			p.report.excuseHarmless()
		}
		if s.Only != "" && len(p.report.Results) > 0 {
			p.report.keepOnly(s.onlyNames())
		}
		if s.Tests {
			p.report.writeTests()
		}
		return &p.report, err
	}
}

func newProber(s Server, short bool, earlier crashes) *prober {
	p := &prober{
		Server: s, short: short, limit: clientprotocol.Newest(s.Limit), started: time.Now(), crashes: earlier,
		patience: &patience{timeout: s.Timeout}, coordinators: map[coordinated]string{}, flaws: map[versionOf]flaw{},
	}
	p.conns, p.chosen = newPool(s.Access, p.patience), withBasis(s.onlyNames()...)
	return p
}

// run makes the checks on one start of the server, until a node crashes.
func (p *prober) run(ctx context.Context) (*crash, error) {
	defer p.conns.close()
	p.ctx, p.stop = context.WithCancelCause(ctx)
	defer p.stop(nil)
	if p.Nodes != nil {
		defer context.AfterFunc(p.Nodes.Running(), func() { p.lose("") })()
	}
	err := p.reach()
	if err == nil {
		err = p.checkAll()
	}
	if err == nil && p.Tests {
		p.dropPassingTests()
	}
	c := p.crashed()
	if err != nil {
		p.report.Results = nil
		if c != nil { // before any request
			err = &hinted.Problem{Msg: c.log, Hint: "check how the nodes are started"}
		}
		return nil, err
	}
	p.report.Abilities.APIVersions = p.newestAPIVersions()
	if ctx.Err() == nil {
		p.advise()
		p.requirePromised()
	}
	if c != nil { // another broker must take the removals
		p.seed = cmp.Or(append(slices.DeleteFunc(p.flights.nodes.all(), func(addr string) bool { return addr == c.addr }), p.seed)...)
		p.controller = -1
	}
	if !p.Disposable {
		p.removeAll()
	}
	p.report.Survey, p.report.Requests = &p.survey, map[string][2]int16{}
	for key, s := range p.served {
		if key.Request() != nil {
			p.report.Requests[key.Name()] = [2]int16{s.min, s.max}
		}
	}
	return c, ctx.Err()
}

// reach finds the seed. A server that has just started may not listen yet.
func (p *prober) reach() error {
	err := p.begin(check{}, anyVersion).poll(func() (err error) {
		err = untested("no address is given")
		for _, p.seed = range p.Bootstrap {
			var c *conn
			if c, err = p.conns.take(p.ctx, p.seed); err == nil {
				p.conns.put(p.seed, c)
				return nil
			}
		}
		return passing("%v", err)
	})
	if err != nil && p.ctx.Err() == nil {
		return &hinted.Problem{Msg: "the server cannot be reached", Err: err, Hint: "check the address that it listens on"}
	}
	return err
}

func (p *prober) checkAll() error {
	if a := p.checkVersions(); a.Outcome != Works {
		p.skip("no list of requests can be read", kmsg.ApiVersions.Name(), Metadata, Create, Write, Read, Offsets, Idempotence, Groups, Transactions, Delete)
		return nil
	}
	p.checkClientVersions()
	a := p.checkBrokers()
	if p.checkNewerVersions(); a.Outcome != Works {
		p.skip("no list of brokers can be read", kmsg.Metadata.Name(), Create, Write, Read, Offsets, Idempotence, Groups, Transactions, Delete)
		return nil
	}
	if err := p.takeSurvey(); err != nil {
		return err
	}
	p.checkDeletingNothing()
	missing, auto := p.askForMissing()
	main := p.checkCreation(auto)
	p.checkStillMissing(missing)
	p.watchesForHangs = !p.short && p.askAnything(p.seed) == nil
	if main != nil {
		p.noIDs = main.id == [16]byte{}
		p.checkDescription(main)
		p.checkLeaderEpochs(main)
		p.checkTopicSettings()
	}
	p.together(func() { p.checkCreationAndDeletion(main) }, func() { p.checkUses(main) })
	p.checkAutoCreated(auto)
	p.checkSeveralTopics()
	p.checkRecreation()
	p.checkConcurrentTopics()
	p.checkFirstWrites()
	p.checkMissingPartition(main)
	p.checkLiveMember(main)
	return nil
}

// checkUses checks what clients do with a topic. Idempotence and transactions come after the
// records, as they need to know which versions of Produce and Fetch work.
func (p *prober) checkUses(main *topic) {
	p.together(
		func() {
			if p.checkCoordinator() {
				p.checkGroups(main)
			}
		},
		func() {
			p.checkRecords(main)
			p.together(func() { p.checkIdempotence(main) }, func() { p.checkTransactions(main) })
		},
	)
}

// together checks some areas side by side, unless they are to take turns.
func (p *prober) together(areas ...func()) {
	if !p.InTurn {
		together(areas...)
		return
	}
	for _, check := range areas {
		check()
	}
}

func together(jobs ...func()) {
	var all sync.WaitGroup
	for _, job := range jobs {
		all.Go(job)
	}
	all.Wait()
}

// skip records that whole areas cannot be tested.
func (p *prober) skip(why, behind string, areas ...Area) {
	for _, area := range areas {
		p.record(Result{Area: area, Check: "all checks", Outcome: NotTested, Why: why, Behind: behind})
	}
}

// passed reports whether the checks that build on one can follow. If not, the report says so.
func (p *prober) passed(c check, a Ability) bool {
	if a.Outcome == Wrong || a.Outcome == NotTested {
		further := Result{Area: c.area, Check: "further checks", Outcome: NotTested, Why: fmt.Sprintf("they build on %q", c.name), Behind: c.key.Name()}
		if results := p.resultsOf(c); a.Outcome == NotTested && len(results) > 0 {
			further.Behind, further.BehindVersions = results[0].Behind, results[0].BehindVersions
		}
		p.record(further)
	}
	return a.Outcome == Works
}

func (p *prober) record(r Result) {
	if p.ctx.Err() != nil { // an interrupted check says nothing about the server
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.report.add(r)
}

func (p *prober) note(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.report.Notes = append(p.report.Notes, fmt.Sprintf(format, args...))
}
