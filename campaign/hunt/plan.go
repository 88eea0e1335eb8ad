package hunt

import (
	"cmp"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"soak/campaign/internal/journal"
	"soak/campaign/servers"
	"soak/history"
	"soak/history/kafkabugs"
	"soak/internal/coverage"
	"soak/internal/series"
	"soak/internal/shard"
	"soak/results"
	"soak/results/gate"
	"soak/results/huntreport"
)

// Options of a hunt.
type Options struct {
	Dir   string // of the journal, the result and the runs that are kept
	Time  time.Duration
	Jobs  int // runs at a time; 0: as many as the machine has room for
	Shard shard.Part
	Known *gate.Plan // has the accepted failures; may be nil
	// Forget names the failures that the folder's memory loses before this hunt.
	Forget []string
	// Coverage has the counters of the server's code; nil: it is not counted.
	Coverage *coverage.Store

	Software string // names the server
	Label    string
	// Program begins each printed command, and ProbeFlags name the server to `soak probe`.
	Program, ProbeFlags []string

	Observer Observer
}

// Observer follows a hunt. Its methods are called from several goroutines.
type Observer interface {
	Began(t *Task)
	// Doing says what a run is busy with. Suspected is a violation that a run has reported before
	// its verdict.
	Doing(t *Task, what string)
	Suspected(t *Task, sentence string)
	// Ended also has the findings that this hunt had not seen before, and the result so far.
	Ended(t *Task, o *Outcome, first []huntreport.Finding, soFar *huntreport.Result)
}

// entry is a line of the journal. It has Began, Run or Ended.
type entry struct {
	Began *time.Time `json:"began,omitempty"`
	// These go with Began. Pods and older releases name the server only with each run.
	Build    string   `json:"build,omitempty"`
	Settings string   `json:"settings,omitempty"`
	Forgot   []string `json:"forgot,omitempty"` // the keys of findings
	// Identity and Baseline are the identities of the two servers.
	Identity string `json:"identity,omitempty"`
	Baseline string `json:"baseline,omitempty"`

	Run   *taskRun         `json:"run,omitempty"`
	Ended *huntreport.Past `json:"ended,omitempty"`
}

// UnmarshalJSON gives known bugs their current ids, also in the keys and marks of findings.
func (e *entry) UnmarshalJSON(line []byte) error {
	type plain entry // has no UnmarshalJSON
	return json.Unmarshal([]byte(kafkabugs.WithCurrentIDs(string(line))), (*plain)(e))
}

type taskRun struct {
	Task    Task    `json:"task"`
	Outcome Outcome `json:"outcome"`
	Met     int     `json:"met,omitempty"` // situations, with the old ones
}

// journalWriter is an open journal.
type journalWriter interface {
	Add(entries ...*entry) error
	Close() error
}

// Plan is the series.Plan of a hunt. All that it knows of earlier hunts follows from the journal.
type Plan struct {
	Options
	journal journalWriter
	// unwritten are the entries whose write has failed. The next write brings them along.
	unwritten []*entry
	now       func() time.Time
	sleep     func(time.Duration) // nil: the hunt does not wait for a refused part
	stopped   func() bool
	room      *series.Room // may be nil
	// width bounds the runs under way, for pods; 0: the executor decides.
	width int
	// noUpgrade says why the server can have none; "" if it can.
	noUpgrade string
	// missingLibraries are the client libraries that this machine lacks.
	missingLibraries []history.ClientResult
	// ownIdentity is that of the server on this machine, and baseline is nil if it has none.
	ownIdentity string
	baseline    *baselineInfo

	parts         []*progress // as the table has them
	failures      failureBook
	builds        buildBook
	undecided     []*undecidedRun
	everForgotten map[string]bool
	situations    map[uint32]bool
	earlier       []huntreport.Past
	journaled     map[string]bool // the folders of all runs

	// unsafe are the user's unsafe settings in this hunt, and formerUnsafe those in the one before.
	unsafe, formerUnsafe []history.UnsafeSetting

	began     time.Time
	hasEnded  bool          // the hunt that began last was not killed
	ownServer testedServer  // on this machine; zero for pods
	server    testedServer  // of this hunt; zero until a pod has said it
	forgotten []string      // by this hunt
	waited    time.Duration // for refused parts
	whyWaited string
	version   string
	subject   results.Subject
	underWay  []*Task
	busy      func() int // percent of the cores; may be nil
}

// Open reads the journal in o.Dir, and begins a hunt. A plan for pods has a width: the most runs of
// one wave. stopped reports whether the user has asked for the end.
func Open(o Options, width int, stopped func() bool) (*Plan, error) {
	p := newPlan(o, time.Now)
	p.width, p.stopped = width, stopped
	p.noUpgrade = "a pod has the image of one release, and an upgrade needs two"
	return p, p.open()
}

func newPlan(o Options, now func() time.Time) *Plan {
	p := &Plan{Options: o, now: now, situations: map[uint32]bool{}, journaled: map[string]bool{}, everForgotten: map[string]bool{}}
	p.failures.byKey = map[string]*trackedFinding{}
	p.builds.beginHunt("", "")
	for _, info := range parts {
		part := &progress{partInfo: info}
		if info.survey > 0 {
			part.planner = servers.NewPlanner(o.Shard)
		}
		part.beginHunt()
		p.parts = append(p.parts, part)
	}
	return p
}

func (p *Plan) open() (err error) {
	// The header names no build, so the journal outlasts those of Soak and of the server.
	header := journal.Header{Profile: filepath.Base(p.Dir), Driver: "hunt", Shard: p.Shard.String()}
	if p.journal, err = journal.Open(p.Dir, header, p.replay); err != nil {
		return err
	}
	if err := p.begin(); err != nil {
		return errors.Join(err, p.journal.Close())
	}
	return nil
}

// begin settles what the last hunt has left, and notes the beginning of this one.
func (p *Plan) begin() error {
	if err := p.adoptOrphans(); err != nil {
		return err
	}
	forgot, err := p.keysToForget()
	if err != nil {
		return err
	}
	p.removeExamples()
	beginning := entry{Began: new(p.now()), Build: p.ownServer.build, Settings: p.ownServer.settings, Forgot: forgot, Identity: p.ownIdentity}
	if p.baseline != nil {
		beginning.Baseline = p.baseline.identity
	}
	if err := p.record(beginning); err != nil {
		return err
	}
	p.acceptOld()
	_, err = p.save(underWay)
	return err
}

func (p *Plan) part(name Part) *progress {
	at := slices.IndexFunc(p.parts, func(part *progress) bool { return part.name == name })
	if at < 0 {
		return nil
	}
	return p.parts[at]
}

// replay takes a line of an earlier hunt.
func (p *Plan) replay(e *entry) error {
	if e.Began == nil && e.Run == nil && e.Ended == nil {
		return errors.New("this is no line of a hunt's journal")
	}
	if r := e.Run; r != nil {
		part := p.part(r.Task.Part)
		hasItsStep := part != nil && (part.planner == nil) == (r.Task.Step == nil)
		if !hasItsStep && r.Task.Part != comparePart {
			return errors.New("this version of soak has no such part")
		}
		p.beginStep(part, &r.Task)
	}
	p.take(e)
	p.failures.dropped = nil // their hunt has removed them
	return nil
}

// beginStep tells a part's planner of a task.
func (p *Plan) beginStep(part *progress, t *Task) {
	if t.Anew {
		part.planner, part.surveyed = servers.NewPlanner(p.Shard), ""
	}
	if t.Step != nil && !t.Alone {
		part.planner.Begin(*t.Step)
	}
}

// record takes an entry even if it cannot be written, so that this hunt's result has it.
func (p *Plan) record(e entry) error {
	p.take(&e)
	p.unwritten = append(p.unwritten, &e)
	if err := p.journal.Add(p.unwritten...); err != nil {
		return err
	}
	p.unwritten = nil
	return nil
}

func (p *Plan) take(e *entry) {
	switch {
	case e.Began != nil:
		p.takeBeginning(e)
	case e.Ended != nil:
		p.earlier = append(p.earlier, *e.Ended)
		p.hasEnded = true
	default:
		p.takeRun(&e.Run.Task, &e.Run.Outcome, e.Run.Met)
	}
}

func (p *Plan) takeBeginning(e *entry) {
	p.began, p.hasEnded = *e.Began, false
	p.server = testedServer{e.Build, e.Settings}
	p.version, p.subject = "", results.Subject{}
	p.forgotten = nil
	p.formerUnsafe, p.unsafe = p.unsafe, nil
	for _, key := range e.Forgot {
		f := findingOfKey(key)
		p.forgotten = append(p.forgotten, f.ID)
		p.everForgotten[f.Title()] = true
	}
	p.failures.forget(e.Forgot)
	p.forgetAnomalies(e.Forgot)
	p.failures.beginHunt(p.server)
	p.builds.beginHunt(e.Identity, e.Baseline)
	for _, run := range p.undecided {
		run.whyAgain, run.wasTriedOnBaseline = "", false
	}
	for _, part := range p.parts {
		part.beginHunt()
	}
}

func (p *Plan) takeRun(t *Task, o *Outcome, met int) {
	schedule := p.scheduleOf(t)
	if t.OnBaseline { // it says nothing about the hunted server
		p.builds.baseline.take(t, o, schedule)
		p.countTry(t, o)
		p.takeTryOnBaseline(t)
		p.part(t.Part).count(t, o, firstSeenCounts{})
		return
	}
	p.builds.hunted.take(t, o, schedule)
	p.countTry(t, o)
	p.journaled[o.Folder] = true
	p.unsafe = unionOfSettings(p.unsafe, o.Unsafe)
	p.server, p.version = cmp.Or(p.server, o.server()), cmp.Or(p.version, o.Version)
	if t.Part == searchPart { // the other parts add settings of their own
		p.subject = cmp.Or(p.subject, o.Subject)
	}
	for _, sum := range o.Situations {
		p.situations[sum] = true
	}
	fresh := firstSeenCounts{situations: len(o.Situations), of: met, failures: p.failures.take(t, o, p.began)}
	p.noteSchedule(o, schedule)
	p.takeUndecided(t, o)
	part := p.part(t.Part)
	part.count(t, o, fresh)
	if o.Verdict != Interrupted && o.Verdict != Refused && !t.surveys() {
		part.lastRun = p.began
	}
}

// Record takes the outcome of a task. It returns an error if no part can test the server.
func (p *Plan) Record(t *Task, o Outcome, crowd series.Crowd) error {
	p.underWay = slices.DeleteFunc(p.underWay, func(other *Task) bool { return other == t })
	if o.Trouble != nil {
		p.removeRun(o.Folder)
		return o.Trouble.Err()
	}
	if !t.surveys() && o.Verdict != Refused && o.Verdict != Interrupted {
		// One bad run is no reason to leave half of the machine idle for the next ten.
		p.room.Suffered(crowd, o.isJudged() || crowd.Peak <= leastAtOnce, o.Starved)
	}
	o.Starved = o.Starved || crowd.Starved && !o.isJudged()
	var first []huntreport.Finding
	if !t.OnBaseline {
		p.accept(&o)
		first = p.unseenToday(o.Findings)
	}
	if err := p.recordRun(t, &o); err != nil {
		return err
	}
	if o.Verdict == Refused {
		p.postpone(t)
	}
	soFar, err := p.save(underWay)
	p.Observer.Ended(t, &o, first, soFar)
	return err
}

func (p *Plan) unseenToday(findings []huntreport.Finding) (unseen []huntreport.Finding) {
	for _, f := range findings {
		if known := p.failures.byKey[f.Key()]; known == nil || known.Runs == 0 {
			unseen = append(unseen, f)
		}
	}
	return unseen
}

// recordRun removes no folder before the journal has what the run has shown.
func (p *Plan) recordRun(t *Task, o *Outcome) error {
	if t.OnBaseline { // its server has removed the folder
		return p.record(entry{Run: &taskRun{Task: *t, Outcome: *o}})
	}
	o.Anomalies = p.newAnomalies(t, o)
	folder := o.Folder
	p.chooseExamples(t, o)
	met := len(o.Situations)
	o.Situations = slices.DeleteFunc(o.Situations, func(sum uint32) bool { return p.situations[sum] })
	if err := p.record(entry{Run: &taskRun{*t, *o, met}}); err != nil {
		return err
	}
	if o.Folder == "" {
		p.removeRun(folder)
	}
	for _, dropped := range p.failures.dropped {
		p.removeRun(dropped)
	}
	p.failures.dropped = nil
	return nil
}

// Close ends the hunt, and writes its result. err is what has ended it early, if anything.
func (p *Plan) Close(err error) (*huntreport.Result, error) {
	unfinished := ""
	if err != nil || p.stopped() {
		unfinished = "the hunt was stopped early"
	}
	result, unwritten := p.save(unfinished)
	unrecorded := p.record(entry{Ended: new(result.AsPast())})
	return result, errors.Join(err, unwritten, unrecorded, p.journal.Close())
}
