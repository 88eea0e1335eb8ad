package hunt

import (
	"cmp"
	"slices"
	"time"

	"soak/campaign/clusters"
	"soak/history"
	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/results/huntreport"
	"soak/results/listing"
)

// progress is how far one part is.
type progress struct {
	partInfo

	// Over all hunts.
	planner   *clusters.Planner // nil unless the part has a survey
	surveyed  string            // the build that the survey was made on
	lastSeed  uint64
	lastRun   time.Time // when the hunt of its last run began
	lastBuild string
	took      []time.Duration // its last runs, without surveys
	yield     recentYield

	today partTally
}

// partTally is what a part has done in one hunt.
type partTally struct {
	huntreport.Part
	begun     int       // runs, without surveys
	hadQuick  bool      // see Task.Quick
	foundNew  bool      // its last run has shown a new failure
	avoids    bool      // the known bugs of Kafka
	blocked   int       // runs that a failure has ended early
	fruitless int       // runs in a row that broke down, or that an old failure has blocked
	rests     string    // why it makes no further run
	refusals  int       // in a row
	retryAt   time.Time // after a refusal; zero: it rests for good, or not at all
	clients   []history.ClientResult
}

func (p *progress) beginHunt() {
	p.today = partTally{Part: huntreport.Part{Name: string(p.name), Unit: p.unit, Proof: p.proof, Runs: map[listing.Verdict]int{}}}
}

// needs estimates a run by the slowest of the last ones, so that none begins that cannot end. One
// that hung must not keep the part away, so it counts as twice the median at most.
func (p *progress) needs() time.Duration {
	if len(p.took) == 0 {
		return p.usual
	}
	sorted := slices.Sorted(slices.Values(p.took))
	return min(sorted[len(sorted)-1], 2*sorted[len(sorted)/2])
}

// firstSeenCounts are what a run has shown for the first time.
type firstSeenCounts struct {
	situations, of int
	failures       []failure.Finding
}

// count takes the outcome of one of the part's runs.
func (p *progress) count(t *Task, o *Outcome, fresh firstSeenCounts) {
	today := &p.today
	today.Seconds += o.Took.Seconds()
	today.NewLines += o.NewLines
	today.clients = huntreport.JoinClients(today.clients, o.Clients)
	p.lastSeed = max(p.lastSeed, t.Seed)
	if o.Verdict != Refused {
		p.lastBuild = cmp.Or(o.Build, p.lastBuild)
	}
	if t.isOfPlanner() {
		p.planner.End(*t.Step, o.Learned, o.CutShort || o.Verdict == Refused)
		today.Tried += p.triedBy(o)
	}
	if o.Verdict == Refused {
		today.rests = "cannot run: " + o.Why
		today.refusals++
		return
	}
	today.refusals = 0
	switch {
	case o.Verdict == Interrupted, o.CutShort && o.Blocked:
		today.Cut++
		return
	case t.Alone:
		p.countVerdict(t, o)
		return
	case t.surveys() && o.Learned != nil:
		p.surveyed, today.fruitless = o.Build, 0
		return
	case t.surveys(): // whatever it has found, it has not shown what to try
		p.countFruitless(true, "its survey of the server did not come to an end")
		if o.Verdict != listing.Violated {
			today.Example = cmp.Or(today.Example, o.Folder)
		}
		today.Runs[listing.HarnessFailed] += btoi(o.Verdict == listing.HarnessFailed)
		return
	}
	p.countRun(t, o, fresh)
}

func (p *progress) triedBy(o *Outcome) int {
	if p.name == randomPart || p.name == pointsPart && o.CutShort {
		return 0
	}
	return o.Learned.Tried()
}

// countRun takes a run that has come to its end, or that has found something before.
func (p *progress) countRun(t *Task, o *Outcome, fresh firstSeenCounts) {
	const remembered = 5
	today := &p.today
	p.countVerdict(t, o)
	today.Starved += btoi(o.Starved)
	today.NewSituations += fresh.situations
	today.foundNew = len(fresh.failures) > 0
	p.yield.add(o, fresh)
	if !o.isJudged() {
		today.Note = cmp.Or(today.Note, "a run had no verdict: "+o.Why)
	}
	if !o.isJudged() && !o.isExample() { // those stay longer than a hunt
		today.Example = cmp.Or(today.Example, o.Folder)
	}
	if !o.CutShort && o.Verdict != listing.HarnessFailed {
		p.took = append(p.took[max(0, len(p.took)+1-remembered):], o.Took)
	}
	if o.Suite != nil {
		today.Tried += o.Suite.Tests
	}
	switch p.unit {
	case "check":
		today.Tried += len(o.Judged.Checks)
	case "seed", huntreport.UnitOfReductions:
		today.Tried++
		today.Seeds = append(today.Seeds, t.Seed)
	}
	today.blocked += btoi(o.stopper() != nil)
	if p.countKnownBugs(t, o) {
		return
	}
	if o.Verdict == listing.HarnessFailed {
		p.countFruitless(true, "Soak itself failed: "+o.Why)
		return
	}
	isolatesFailures := p.name == pointsPart || (p.name == reducedPart && o.stopper() != nil)
	isBlocked := o.Blocked && !o.CutShort && !today.foundNew && !isolatesFailures
	why := "its runs do not start: " + o.Why
	if len(o.Findings) > 0 {
		why = "its runs end early, at " + o.Findings[0].ID
	}
	p.countFruitless(isBlocked, why)
}

// countKnownBugs keeps a part from spending its time on Kafka's known bugs. Once a run has shown
// nothing new beside them, the later ones avoid them. If those cannot, and always have the same
// scenario, the run is fruitless. It reports whether it has dealt with the run.
func (p *progress) countKnownBugs(t *Task, o *Outcome) bool {
	var bugs []string
	for _, f := range o.Findings {
		if f.KnownBug != "" {
			bugs = append(bugs, f.KnownBug)
		}
	}
	if bugs == nil || t.Quick || p.name == comparePart {
		return false
	}
	hasOneScenario := slices.Contains([]Part{defaultPart, clientsPart, oldAgePart, upgradePart}, p.name)
	cannotAvoid := t.Avoid || !slices.ContainsFunc(bugs, kafkabugs.CanBeAvoided)
	switch {
	case hasOneScenario && cannotAvoid && len(bugs) == len(o.Findings):
		p.countFruitless(true, "its runs show "+bugs[0]+", which Soak cannot avoid")
	case hasOneScenario && cannotAvoid, p.today.foundNew, p.today.avoids:
		return false
	default:
		p.today.avoids = true
	}
	return true
}

// countVerdict adds a run to its part's counts. A violated run with gaps also counts as ended
// early: its failure may be excused, and must not hide what was left unjudged. A sweep is exempt,
// as it tries again what a failure has kept it from.
func (p *progress) countVerdict(t *Task, o *Outcome) {
	today := &p.today
	today.AddGaps(o.Gaps)
	hasSoakFailed := slices.ContainsFunc(o.Gaps, func(gap failure.Gap) bool { return gap.OfHarness })
	if hasSoakFailed && !t.OnBaseline {
		today.Runs[listing.HarnessFailed]++
		today.Note = cmp.Or(today.Note, "Soak itself failed: "+o.Gaps[0].What)
		return
	}
	today.Runs[o.Verdict]++
	if o.Verdict == listing.Violated && len(o.Gaps) > 0 && !p.isSweep() {
		today.EndedEarly++
		today.Note = cmp.Or(today.Note, "a violated run was not judged in full: "+o.Gaps[0].What)
	}
}

func (p *progress) countFruitless(fruitless bool, why string) {
	if !fruitless {
		p.today.fruitless = 0
		return
	}
	p.today.fruitless++
	if p.today.fruitless >= mostFruitless && p.name != repeatPart && p.name != comparePart {
		p.today.rests, p.today.retryAt = "rests, as "+why, time.Time{}
	}
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}
