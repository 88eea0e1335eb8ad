package hunt

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"soak/campaign/clusters"
	"soak/campaign/internal/journal"
	"soak/campaign/internal/series"
	"soak/history"
	"soak/history/failure"
	"soak/internal/input/shard"
	"soak/internal/node/coverage"
	"soak/results"
	"soak/results/huntreport"
	"soak/results/known"
	"soak/results/listing"
)

// Options of a hunt.
type Options struct {
	Dir   string // of the journal, the result and the runs that are kept
	Time  time.Duration
	Jobs  int // runs at a time; 0: as many as the machine has room for
	Shard shard.Part
	Known *known.File // may be nil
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
	Ended(t *Task, o *Outcome, first []failure.Finding, soFar *huntreport.Result)
}

// entry is a line of the journal. It has Began, Run or Ended.
type entry struct {
	Format int `json:"format,omitempty"`

	Began *time.Time `json:"began,omitempty"`
	// These go with Began. Pods and older releases name the server only with each run.
	Build     string         `json:"build,omitempty"`
	Settings  string         `json:"settings,omitempty"`
	Forgotten []failure.Name `json:"forgotten,omitempty"`
	// Identity and Baseline are the identities of the two servers.
	Identity string `json:"identity,omitempty"`
	Baseline string `json:"baseline,omitempty"`
	// BaselineUnsafe are the unsafe settings of the baseline.
	BaselineUnsafe []history.UnsafeSetting `json:"baseline_unsafe,omitempty"`

	Run   *taskRun         `json:"run,omitempty"`
	Ended *huntreport.Past `json:"ended,omitempty"`
}

// testedServer is what a run has tested. Two with the same build also have the same settings.
type testedServer struct {
	Build    string `json:"build"`
	Settings string `json:"settings"`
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

	memory
	// tracked is nil until failures has worked it out, and existing is what hasFolder has found.
	tracked  []*trackedFailure
	existing map[string]bool
	// shardFindings are those that the shards of a merge have listed. They take the place of Known.
	shardFindings []huntreport.Finding

	parts      []*progress // as the table has them
	situations map[uint32]bool
	earlier    []huntreport.Past
	journaled  map[string]bool // the folders of all runs
	spareRuns  []string        // the folders that the last run has made needless

	ownServer testedServer  // on this machine; zero for pods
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
	p := &Plan{Options: o, now: now, situations: map[uint32]bool{}, journaled: map[string]bool{}, existing: map[string]bool{}}
	p.forgottenTitles = map[string]bool{}
	for _, info := range parts {
		part := &progress{partInfo: info}
		if info.survey > 0 {
			part.planner = clusters.NewPlanner(o.Shard)
		}
		part.beginHunt()
		p.parts = append(p.parts, part)
	}
	return p
}

// journalHeader is the header that the hunt's journal must have. It names no build, so the journal
// stays valid when Soak or the server changes.
func (p *Plan) journalHeader() journal.Header {
	return journal.Header{Driver: "hunt", Shard: p.Shard.String()}
}

func (p *Plan) open() (err error) {
	if p.journal, err = journal.Open(p.Dir, p.journalHeader(), p.replay); err != nil {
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
	forgotten, err := p.namesToForget()
	if err != nil {
		return err
	}
	p.removeRunsWithoutVerdict()
	beginning := entry{Began: new(p.now()), Build: p.ownServer.Build, Settings: p.ownServer.Settings, Forgotten: forgotten, Identity: p.ownIdentity}
	if p.baseline != nil {
		beginning.Baseline, beginning.BaselineUnsafe = p.baseline.identity, p.baseline.unsafe
	}
	if err := p.record(beginning); err != nil {
		return err
	}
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
		if e.Format < lineFormat && p.Known != nil {
			p.addDamage(&r.Outcome)
		}
	}
	p.take(e)
	return nil
}

// beginStep tells a part's planner of a task.
func (p *Plan) beginStep(part *progress, t *Task) {
	if t.Anew {
		part.planner, part.surveyed = clusters.NewPlanner(p.Shard), ""
	}
	if t.isOfPlanner() {
		part.planner.Begin(*t.Step)
	}
}

// record takes an entry even if it cannot be written, so that this hunt's result has it.
func (p *Plan) record(e entry) error {
	e.Format = lineFormat
	p.take(&e)
	p.unwritten = append(p.unwritten, &e)
	if err := p.journal.Add(p.unwritten...); err != nil {
		return err
	}
	p.unwritten = nil
	return nil
}

func (p *Plan) take(e *entry) {
	p.tracked = nil
	switch {
	case e.Began != nil:
		p.beginHunt(e)
		p.version, p.subject = "", results.Subject{}
		for _, part := range p.parts {
			part.beginHunt()
		}
	case e.Ended != nil:
		p.earlier = append(p.earlier, *e.Ended)
	default:
		p.takeRun(e.Run)
	}
}

func (p *Plan) takeRun(r *taskRun) {
	t, o := &r.Task, &r.Outcome
	fresh := firstSeenCounts{situations: len(o.Situations), of: r.Met, failures: p.remember(r)}
	part := p.part(t.Part)
	part.count(t, o, fresh)
	if t.OnBaseline {
		return
	}
	p.journaled[o.Folder] = true
	p.spareRuns = p.rememberStalls(t, o)
	if o.Suite != nil {
		p.spareRuns = p.rememberGroup(t, o)
	}
	p.version = cmp.Or(p.version, o.Version)
	if t.Part == searchPart { // the other parts add settings of their own
		p.subject = cmp.Or(p.subject, o.Subject)
	}
	for _, sum := range o.Situations {
		p.situations[sum] = true
	}
	if o.Verdict != Interrupted && o.Verdict != Refused && !t.surveys() {
		part.lastRun = p.series.Began
	}
}

// Record takes the outcome of a task. It returns an error if no part can test the server.
func (p *Plan) Record(t *Task, o Outcome, crowd series.Crowd) error {
	p.underWay = slices.DeleteFunc(p.underWay, func(other *Task) bool { return other == t })
	if o.Trouble != nil {
		p.removeRuns(o.Folder)
		return o.Trouble.Err()
	}
	if !t.surveys() && t.Group == "" && o.Verdict != Refused && o.Verdict != Interrupted {
		// One bad run is no reason to leave half of the machine idle for the next ten.
		p.room.Suffered(crowd, o.isJudged() || crowd.Peak <= leastAtOnce, o.Starved)
	}
	o.Starved = o.Starved || crowd.Starved && !o.isJudged()
	o.Judged.Schedule = t.schedule()
	o.forgiveShortfalls()
	var first []failure.Finding
	if !t.OnBaseline {
		p.acceptGaps(&o)
		first = p.unseenToday(o.Findings)
	}
	if o.Suite != nil {
		for _, row := range o.Suite.Rows {
			first = append(first, row.Finding)
		}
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

// acceptGaps removes from an outcome the gaps (what the run could not judge) that an entry of
// known_failures accepts. An inconclusive run holds if all its gaps are accepted.
func (p *Plan) acceptGaps(o *Outcome) {
	isRefused := func(f failure.Finding) bool { return p.Known.AcceptAlike(&f, o.Scenario, p.now()).By == "" }
	if slices.ContainsFunc(o.Findings, isRefused) { // a baseline may excuse it, and then its gaps count
		for i := range o.Gaps {
			o.Gaps[i].IsOfFailure = false
		}
	}
	open := p.Known.OpenGaps(o.Gaps, o.Scenario, p.now())
	if o.Verdict == listing.Inconclusive && len(o.Gaps) > 0 && len(open) == 0 {
		o.Verdict, o.Why = listing.Holds, ""
	}
	o.Gaps = open
}

func (p *Plan) unseenToday(findings []failure.Finding) []failure.Finding {
	return slices.DeleteFunc(slices.Clone(findings), func(found failure.Finding) bool {
		return slices.ContainsFunc(p.failures(), func(f *trackedFailure) bool { return f.Sought.Name == found.Name && f.IsSeen })
	})
}

// recordRun removes no folder before the journal has what the run has shown. The baseline's server
// has removed its own.
func (p *Plan) recordRun(t *Task, o *Outcome) error {
	folder, met := o.Folder, len(o.Situations)
	if !t.OnBaseline {
		all := slices.Clone(o.Stalls)
		o.Stalls = p.stallsWorthARepeat(t, o)
		o.FurtherStalls = slices.DeleteFunc(all, func(stall failure.Finding) bool { return hasName(o.Stalls, stall.Name) })
		p.chooseExamples(t, o)
		o.Situations = slices.DeleteFunc(o.Situations, func(sum uint32) bool { return p.situations[sum] })
	}
	p.spareRuns = nil
	if err := p.record(entry{Run: &taskRun{*t, *o, met}}); err != nil {
		return err
	}
	p.removeRuns(append(p.spareRuns, folder)...)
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
