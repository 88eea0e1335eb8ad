package campaign

import (
	"cmp"
	"slices"
	"time"

	"soak/broker/bugs"
	"soak/campaign/internal/series"
	"soak/chaos/scenario"
	"soak/internal/concurrent"
	"soak/run"
)

// DetectionOptions say which bugs one scenario is to find, and in which runs.
type DetectionOptions struct {
	Scenario  *scenario.Scenario // resolved
	Bugs      []bugs.Entry
	From      uint64 // the first seed
	Seeds     int
	Simulated bool // runs are simulated: bugs that only real processes show are left out
	BlackBox  bool // any violation finds the bug, as only the unmodified broker must hold
	Doer      Doer
	Width     int // runs at a time
	Stop      <-chan struct{}
	Progress  func(Progress) // after each run, one at a time; may be nil
}

// Progress is a run that was just done.
type Progress struct {
	Done, Of int // runs
	Bug      string
	Run      BugRun
}

// Detection is how often a scenario found each bug.
type Detection struct {
	Bugs       []BugRuns // in the order asked for
	Unmodified BugRuns   // runs without a bug
	Stopped    bool      // ended before all was done
}

// Result is what a run says of its injected bug.
type Result string

// Results of a run.
const (
	ResultFound   Result = "found"   // a checker that must or may report the bug did
	ResultMissed  Result = "missed"  // the run holds
	ResultLacking Result = "lacking" // the run had not what the bug needs to show
	ResultHeld    Result = "held"    // the run holds, and no bug was injected
	ResultOther   Result = "other"   // anything else: another checker reported, or the run is inconclusive for another reason
)

// HarnessFailed is why a run on a real cluster says nothing of its bug.
const HarnessFailed = "the harness failed"

// BugRuns is what came of the runs with one bug.
type BugRuns struct {
	Bug  bugs.Entry
	Runs []BugRun // by seed
}

// BugRun is one run.
type BugRun struct {
	Seed     uint64        `json:"seed"`
	Result   Result        `json:"result"`
	Violated bool          `json:"violated,omitempty"` // by whatever checker
	By       []string      `json:"by,omitempty"`       // checkers that reported the bug, the first one first
	At       time.Duration `json:"at,omitempty"`       // ns from the beginning of the run to the finding
	Why      string        `json:"why,omitempty"`      // it is lacking, or something else, in a few words
	Folder   string        `json:"folder,omitempty"`   // of a run on a real cluster
}

// Count is how many runs had this result.
func (d *BugRuns) Count(r Result) int {
	n := 0
	for _, x := range d.Runs {
		if x.Result == r {
			n++
		}
	}
	return n
}

// Reasons counts why runs had this result, the most frequent reason first.
func (d *BugRuns) Reasons(r Result) []Reason {
	return reasons(d.Runs, r, func(x BugRun) string { return x.Why })
}

// Finders counts which checker reported the bug first, the most frequent one first.
func (d *BugRuns) Finders() []Reason {
	return reasons(d.Runs, ResultFound, func(x BugRun) string { return x.By[0] })
}

// Reason is a text and in how many runs it stands.
type Reason struct {
	Text string
	Runs int
}

func reasons(runs []BugRun, r Result, text func(BugRun) string) []Reason {
	var out []Reason
	for _, x := range runs {
		if x.Result != r {
			continue
		}
		i := slices.IndexFunc(out, func(o Reason) bool { return o.Text == text(x) })
		if i < 0 {
			i, out = len(out), append(out, Reason{Text: text(x)})
		}
		out[i].Runs++
	}
	slices.SortStableFunc(out, func(a, b Reason) int { return b.Runs - a.Runs })
	return out
}

// Median is the median time from the beginning of a run to the finding; 0 if the bug was not found.
func (d *BugRuns) Median() time.Duration {
	var at []time.Duration
	for _, x := range d.Runs {
		if x.Result == ResultFound {
			at = append(at, x.At)
		}
	}
	if len(at) == 0 {
		return 0
	}
	slices.Sort(at)
	return (at[(len(at)-1)/2] + at[len(at)/2]) / 2
}

// classify says what a run tells of the bug that was injected into it. An entry without a name
// stands for the unmodified broker.
func classify(b bugs.Entry, a *Answer, anyChecker bool) BugRun {
	d := BugRun{Seed: a.Seed, Result: ResultOther, Violated: a.Outcome == "violated", Folder: a.Folder}
	for _, f := range a.byTime() {
		if (mayReport(b, f.Checker) || anyChecker && b.Name != "" && f.Checker != Harness) && !slices.Contains(d.By, f.Checker) {
			if d.By == nil {
				d.Result, d.At = ResultFound, cmp.Or(time.Duration(f.At), a.Virtual)
			}
			d.By = append(d.By, f.Checker)
		}
	}
	switch {
	case d.Result == ResultFound:
	case a.Outcome == "holds" && b.Name == "":
		d.Result = ResultHeld
	case a.Outcome == "holds":
		d.Result = ResultMissed
	case slices.ContainsFunc(a.Failures, func(f Failure) bool { return f.Checker == Harness }):
		d.Why = HarnessFailed
	case a.Outcome == "inconclusive" && len(a.Lacks) > 0:
		d.Result, d.Why = ResultLacking, a.Lacks[0]
	case len(a.Failures) > 0:
		d.Why = a.Failures[0].Class.String()
	case len(a.Inconclusive) > 0:
		d.Why = "inconclusive: " + a.Inconclusive[0]
	default:
		d.Why = "inconclusive: coverage"
	}
	return d
}

// byTime gives the failures in the order of their times. Those without an instant come last.
func (a *Answer) byTime() []Failure {
	out := slices.Clone(a.Failures)
	slices.SortStableFunc(out, func(x, y Failure) int {
		if x.At == 0 || y.At == 0 {
			return cmp.Compare(y.At, x.At)
		}
		return cmp.Compare(x.At, y.At)
	})
	return out
}

// cannotShow says in a few words why no run of the scenario with this seed can show the bug; "" if
// one may.
func (o *DetectionOptions) cannotShow(b bugs.Entry, seed uint64) string {
	if o.Simulated && b.RealOnly {
		return "needs real processes"
	}
	if o.BlackBox { // it needs other load than the catalogue names
		return ""
	}
	return run.CannotShow(b, o.Scenario.Drawn(seed))
}

// Detect runs a scenario with each bug and each seed, and without any. All bugs have their run with
// one seed before the next seed begins: so a detection that is ended early says something of each.
func Detect(o DetectionOptions) (*Detection, error) {
	d := &detector{o: o, src: string(o.Scenario.YAML()), rows: make([]BugRuns, 1+len(o.Bugs))}
	for i, b := range o.Bugs {
		d.rows[1+i].Bug = b
	}
	err := series.Local(d, series.Limits{Jobs: o.Width}, d.run)
	for _, row := range d.rows {
		slices.SortFunc(row.Runs, func(a, b BugRun) int { return cmp.Compare(a.Seed, b.Seed) })
	}
	return &Detection{Unmodified: d.rows[0], Bugs: d.rows[1:], Stopped: d.stopped}, err
}

// detector is the series.Plan of a detection.
type detector struct {
	o           DetectionOptions
	src         string
	rows        []BugRuns // the first is of the unmodified broker
	begun, done int       // runs
	stopped     bool
}

// detectionRun is one seed with the bug of one row.
type detectionRun struct {
	row  *BugRuns
	seed uint64
}

// Next takes the next bug with the current seed, or else the first with the next seed.
func (d *detector) Next() (next detectionRun, due bool, err error) {
	seedsBegun := d.begun / len(d.rows)
	if seedsBegun == d.o.Seeds {
		return next, false, nil
	}
	d.stopped = concurrent.IsClosed(d.o.Stop)
	if d.stopped {
		return next, false, nil
	}
	next = detectionRun{&d.rows[d.begun%len(d.rows)], d.o.From + uint64(seedsBegun)}
	d.begun++
	return next, true, nil
}

// run makes one run, and says whether it found its bug. It returns nil if a stop cut the run short.
func (d *detector) run(r detectionRun) (*BugRun, error) {
	bug := r.row.Bug
	if why := d.o.cannotShow(bug, r.seed); why != "" {
		return &BugRun{Seed: r.seed, Result: ResultLacking, Why: why}, nil
	}
	j := Job{Seed: r.seed, Scenario: d.src}
	if bug.Name != "" {
		j.Bugs = []string{bug.Name}
		for _, checker := range slices.Concat(bug.Checkers, bug.May) {
			j.Until = append(j.Until, Class{Checker: checker})
		}
	}
	a, err := d.o.Doer.Do(j)
	if err != nil && concurrent.IsClosed(d.o.Stop) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return new(classify(bug, a, d.o.BlackBox)), nil
}

// Record adds a result to the row of its bug, and reports the progress.
func (d *detector) Record(r detectionRun, result *BugRun, _ series.Crowd) error {
	if result == nil {
		return nil
	}
	r.row.Runs = append(r.row.Runs, *result)
	d.done++
	if d.o.Progress != nil {
		d.o.Progress(Progress{Done: d.done, Of: d.o.Seeds * len(d.rows), Bug: r.row.Bug.Name, Run: *result})
	}
	return nil
}
