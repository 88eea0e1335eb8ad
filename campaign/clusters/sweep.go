package clusters

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"soak/campaign"
	"soak/chaos"
	"soak/history"
	"soak/history/failure"
	"soak/internal/input/shard"
	"soak/internal/node/nodedisk"
	"soak/internal/text/hinted"
	"soak/results/listing"
)

// CrashPoints asks for a sweep: faults at each call that the server makes on each class of files.
type CrashPoints struct {
	Files string   // a pattern that limits the classes; "": all
	Kinds []string // some of SweptKinds; nil: all

	// During limits it to the calls of one part of a boot. Otherwise a call that also comes at work
	// is tried there.
	During string `json:",omitempty"`
}

// trial is a kind of fault at a point.
type trial struct {
	Kind string `json:"kind"`
	chaos.Point
	Lose string `json:"lose,omitempty"` // the outcome of a power loss
}

func (t trial) words() string {
	if t.Lose == "" {
		return t.Kind + " " + t.Point.Words()
	}
	return fmt.Sprintf("%s %s (lose: %s)", t.Kind, t.Point.Words(), t.Lose)
}

// position places the trial among shards. They may have seen different calls, so it goes by name.
func (t trial) position() uint64 {
	sum := sha256.Sum256([]byte(t.anytime().words()))
	return binary.BigEndian.Uint64(sum[:])
}

// anytime is the trial in whichever part of a boot.
func (t trial) anytime() trial {
	t.During = ""
	return t
}

// batch is the trials of one run. The journal has it before the run begins, so that an interrupted
// run is made again as it was.
type batch struct {
	Seed   uint64  `json:"seed"`
	Trials []trial `json:"trials"`
}

// Aimed is what came of a fault that was aimed at a call.
type Aimed struct {
	Fault  int   `json:"fault"`
	Asked  int64 `json:"asked"` // ns from the beginning of the run
	Hit    bool  `json:"hit,omitempty"`
	Missed bool  `json:"missed,omitempty"` // the call did not come
	// Outcomes are those of a power loss that differ from losing all, with spaces between them.
	Outcomes string `json:"outcomes,omitempty"`
}

func aimedFaults(run *history.Run, faults []history.Fault) (aimed []Aimed) {
	for _, f := range faults {
		if f.Point != "" && f.Asked != 0 && len(run.Phases) > 0 {
			missed := !f.Proven() && strings.Contains(f.Error, "no evidence: ")
			aimed = append(aimed, Aimed{Fault: f.ID, Asked: f.Asked - run.Phases[0].Start, Hit: f.Proven(), Missed: missed, Outcomes: outcomesOf(f)})
		}
	}
	return aimed
}

const (
	// mostTrials share a run, as a cluster's start and end take as long as several of them.
	mostTrials = 36
	// mostTries bounds the runs of a trial that gave no answer.
	mostTries = 2
)

// progress is how far a trial is.
type progress struct {
	hit     bool
	outcome listing.Verdict // once that is known
	tries   int             // without an answer
	misses  int             // of a call that another trial has hit
	company int             // it shares a run with fewer than so many; 0: see mostTrials

	failsAlone bool // also if that is accepted

	suspect *progress // of the last violated run that it was in
}

// cleared reports whether another trial alone explains the violation that this one has met.
func (p *progress) cleared() bool { return p.suspect != nil && p.suspect.failsAlone }

// room is the most trials of a run that has this one.
func (p *progress) room() int {
	if p.company == 0 || p.cleared() {
		return mostTrials
	}
	return p.company
}

// turn orders trials: a suspect comes first, then new trials, then repeats. Otherwise a bug that
// any trial meets by chance would keep the sweep at its first points.
func (p *progress) turn() int {
	switch {
	case p.suspect == p:
		return 0
	case p.company == 0:
		return 1
	}
	return 1 + p.room()
}

// sweep is the campaignKind that tries crash points. It decides which trials come next.
type sweep struct {
	CrashPoints
	part   shard.Part
	known  campaign.Known
	trials []trial                     // that are asked for, without During
	others []trial                     // that belong to other shards
	parts  map[nodedisk.Point][]string // of a boot, in which a call may still be met
	met    map[nodedisk.Point]string   // the part in which a trial has hit a call
	of     map[trial]*progress
	open   map[uint64][]trial // by seed: runs without a result
	last   uint64             // seed
	failed []FailedPoint

	surveyed bool
	ofSurvey []campaign.Finding // that the server has without any trial

	syncedLogs []string // see survey
	untested   []string
	unreached  bool
}

func newSweep(asked CrashPoints, part shard.Part, k campaign.Known) *sweep {
	return &sweep{
		CrashPoints: asked, part: part, known: k, parts: map[nodedisk.Point][]string{}, met: map[nodedisk.Point]string{},
		of: map[trial]*progress{}, open: map[uint64][]trial{},
	}
}

func (t trial) call() nodedisk.Point {
	return nodedisk.Point{Call: nodedisk.Call(t.Call), File: t.File}
}

func (s *sweep) takeEntry(e entry, t *Tally) {
	s.take(e)
	t.Swept = s.summary()
}

func (s *sweep) nextRun(_ uint64, underWay func(seed uint64) bool) (job, bool) {
	b := s.next(underWay)
	return job{Seed: b.Seed, Trials: b.Trials, newBatch: s.open[b.Seed] == nil}, len(b.Trials) > 0
}

func (s *sweep) refuseEmpty(dir string) error {
	if !s.surveyed || len(s.trials)+len(s.others) > 0 {
		return nil
	}
	return &hinted.Problem{
		Msg:  fmt.Sprintf("no point to try: the server made %d sorts of call on its data folder, and none fits", len(s.parts)),
		Hint: "the line survey of " + filepath.Join(dir, campaign.JournalFile) + " lists them; change --crash-files or --crash-faults, or the profile's data folder",
	}
}

// take counts an entry of the journal in.
func (s *sweep) take(e entry) {
	switch {
	case e.Survey != nil && !s.surveyed: // a further one would list each trial again
		s.syncedLogs, s.untested, s.unreached = e.Survey.SyncedLogs, e.Survey.Untested, e.Survey.Unreached
		s.learn(e.Survey.Calls)
		s.surveyed = true
		s.ofSurvey = e.Survey.seen().Findings
	case e.Batch != nil:
		s.begin(e.Batch)
	case e.Result != nil:
		s.count(e.Result)
	}
}

// learn makes the trials. A call is tried in one part of a boot, if possible at work.
func (s *sweep) learn(seen []history.DiskCallSeen) {
	for _, during := range []string{"", chaos.DuringShutdown, chaos.DuringRecovery, chaos.DuringStart} {
		if s.During != "" && s.During != during {
			continue
		}
		for _, c := range seen {
			p := nodedisk.Point{Call: nodedisk.Call(c.Call), File: c.File}
			if c.During == during && !slices.Contains(s.parts[p], during) {
				s.parts[p] = append(s.parts[p], during)
			}
		}
	}
	calls := slices.SortedFunc(maps.Keys(s.parts), func(a, b nodedisk.Point) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Call, b.Call))
	})
	sorts := slices.DeleteFunc([]trial{
		{Kind: chaos.DiskCrash, Point: chaos.Point{Side: chaos.SideBefore}},
		{Kind: chaos.DiskCrash, Point: chaos.Point{Side: chaos.SideAfter}},
		{Kind: chaos.WriteError, Point: chaos.Point{Nth: 1}},
		{Kind: chaos.SyncError, Point: chaos.Point{Nth: 1}},
		{Kind: chaos.PowerLoss, Point: chaos.Point{Side: chaos.SideAfter}},
	}, func(t trial) bool { return !slices.Contains(s.Kinds, t.Kind) })
	// The sorts take turns, so that a sweep which --time cuts short has tried some of each.
	for pass := range sorts {
		for i, c := range calls {
			t := sorts[(pass+i)%len(sorts)]
			if t.Call, t.File = string(c.Call), c.File; c.Call == nodedisk.Write {
				t.Nth = 0 // a single write may be to a file that nobody reads again
			}
			asked := s.Files == c.File || nodedisk.Matches(s.Files, c.File)
			if !asked || !s.worthTrying(t) {
				continue
			}
			for _, variant := range s.variantsOf(t) {
				if s.part.Takes(variant.position()) {
					s.trials = append(s.trials, variant)
				} else {
					s.others = append(s.others, variant)
				}
			}
		}
	}
}

// worthTrying leaves out most kills at a sync, which leave the same files as a kill after the call
// before it. A file that is never seen to be written, as a mapped one, has no such call.
func (s *sweep) worthTrying(t trial) bool {
	if t.call().Call != nodedisk.Sync {
		return t.Kind != chaos.SyncError
	}
	if t.Kind != chaos.DiskCrash {
		return t.Kind != chaos.WriteError
	}
	has := func(call nodedisk.Call) bool { return s.parts[nodedisk.Point{Call: call, File: t.File}] != nil }
	return t.Side == chaos.SideBefore && (has(nodedisk.Create) || has(nodedisk.Truncate)) && !has(nodedisk.Write)
}

func (s *sweep) progress(t trial) *progress {
	if s.of[t.anytime()] == nil {
		s.of[t.anytime()] = &progress{}
	}
	return s.of[t.anytime()]
}

func (s *sweep) done(t trial) bool {
	p := s.progress(t)
	return p.outcome != "" || p.tries >= mostTries || p.misses >= mostTries || len(s.parts[t.call()]) == 0
}

// next chooses a run, of no trials if none is left.
func (s *sweep) next(underWay func(seed uint64) bool) batch {
	taken := map[trial]bool{}
	for _, seed := range slices.Sorted(maps.Keys(s.open)) {
		if !underWay(seed) {
			return batch{seed, s.open[seed]}
		}
		for _, t := range s.open[seed] {
			taken[t.anytime()] = true
		}
	}
	left := slices.DeleteFunc(slices.Clone(s.trials), func(t trial) bool { return taken[t] || s.done(t) })
	slices.SortStableFunc(left, func(a, b trial) int { return s.progress(a).turn() - s.progress(b).turn() })
	size, room := 0, mostTrials
	for _, t := range left {
		room = min(room, s.progress(t).room())
		if size >= room {
			break
		}
		size++
	}
	left = left[:size]
	for i := range left {
		left[i].During = s.parts[left[i].call()][0]
	}
	return batch{s.part.Next(s.last) + 1, left} // no two shards use one seed
}

func (s *sweep) begin(b *batch) { s.open[b.Seed], s.last = b.Trials, max(s.last, b.Seed) }

// judge returns a run's findings and verdict without the failures that the survey had too. The
// survey ran without faults, so no fault of the sweep is to blame for those. The campaign still
// reports them.
func (s *sweep) judge(r *Result) (*campaign.Observed, listing.Verdict) {
	seen := r.Seen()
	wasInSurvey := func(f campaign.Finding) bool { return hasFinding(s.ofSurvey, &f) }
	seen.Findings = slices.DeleteFunc(slices.Clone(seen.Findings), wasInSurvey)
	return seen, s.known.Judge(seen).Verdict
}

// count takes a run's result. After a violation, the last trial before it gets a run of its own,
// and the others runs of half the size: only a trial that fails alone is named.
func (s *sweep) count(r *Result) {
	trials := s.open[r.Seed]
	delete(s.open, r.Seed)
	seen, verdict := s.judge(r)
	failed := len(seen.Findings) > 0 && verdict != Held
	suspect := suspectOf(r.Aimed, seen.Findings)
	for i, t := range trials {
		if s.During != "" && t.During != s.During { // of an earlier command in this folder
			continue
		}
		var came Aimed
		if at := slices.IndexFunc(r.Aimed, func(a Aimed) bool { return a.Fault == i+1 }); at >= 0 {
			came = r.Aimed[at]
		}
		if len(trials) == 1 && suspect != 0 { // it may have come several times
			came = Aimed{Fault: suspect, Hit: true, Outcomes: came.Outcomes}
		}
		p := s.progress(t)
		if came.Hit {
			p.hit, s.met[t.call()] = true, t.During
			s.addOutcomes(t, came.Outcomes)
		}
		metIn, met := s.met[t.call()]
		switch {
		case came.Hit && verdict == Held:
			p.outcome = Held
		case came.Hit && failed && len(trials) == 1:
			p.outcome, p.failsAlone = verdict, true
			for _, f := range seen.Findings {
				row := campaign.Row{Finding: f, Example: campaign.Example{Seed: r.Seed, Folder: r.Folder}}
				s.failed = append(s.failed, FailedPoint{t.words(), row})
			}
		case came.Hit && failed && came.Fault == suspect:
			p.company, p.suspect = 1, p
		case came.Hit && failed:
			p.company, p.suspect = (len(trials)+1)/2, s.progress(trials[min(suspect, len(trials))-1])
		case failed && suspect != 0: // the run may have been cut short
		case came.Missed && !failed && met && metIn == t.During: // the call is only rare
			p.misses++
		case came.Missed && !failed:
			s.parts[t.call()] = slices.DeleteFunc(s.parts[t.call()], func(during string) bool { return during == t.During })
		default:
			p.tries++
			p.company, p.suspect = (len(trials)+2)/3, nil // one point may have spoilt the run
		}
	}
}

// suspectOf returns the id of the fault that has most likely caused the findings: the last one
// that hit its system call before any finding. If all hits came later, it is the first of them.
// It is 0 if no fault hit. aimed is in the order of time.
func suspectOf(aimed []Aimed, findings []campaign.Finding) (suspect int) {
	for _, fault := range aimed {
		if !fault.Hit {
			continue
		}
		// At is 0 if the finding's time is unknown. Asked is when the fault was set up.
		precedesFault := func(f campaign.Finding) bool { return f.At != 0 && f.At < fault.Asked }
		hadFailedAlready := slices.ContainsFunc(findings, precedesFault)
		isFirstHit := suspect == 0
		if isFirstHit || !hadFailedAlready {
			suspect = fault.Fault
		}
	}
	return suspect
}

// Swept sums up a sweep. Each fault at a call on a class of files is one point.
type Swept struct {
	Points   int           `json:"points"`
	Hit      int           `json:"hit"`
	Left     int           `json:"left"`     // still to be run
	Missed   []string      `json:"missed"`   // their calls did not come again
	Unjudged []string      `json:"unjudged"` // their runs had no verdict
	Failed   []FailedPoint `json:"-"`
	// Untested is what no fault could reach. Unreached says that the records are among that.
	Untested  []string `json:"untested,omitempty"`
	Unreached bool     `json:"unreached,omitempty"`
}

// gaps lists the reasons why the sweep has tested too little to hold. A point is one fault at one
// system call, and it is tested only if the fault has hit that call.
func (sum *Swept) gaps() []failure.Gap {
	tried := max(1, sum.Hit+len(sum.Missed)) // at least 1, so that a sweep of nothing has a gap
	gaps := listing.TooFewJudged("points", sum.Hit, tried)
	if len(sum.Unjudged) > 0 {
		gaps = append(gaps, failure.Gap{What: "the runs of some points had no verdict"})
	}
	if sum.Unreached {
		gaps = append(gaps, failure.Gap{What: "no fault can hit the writes of records"})
	}
	return gaps
}

// FailedPoint is a point whose fault alone has brought a failure about.
type FailedPoint struct {
	Point string // "disk-crash before rename of log/<topic>-<n>/partition.metadata"
	campaign.Row
}

// trialStage is how far a trial has got. A later one says more.
type trialStage int

const (
	stillToRun trialStage = iota
	missed
	unjudged
	judged
)

// standing is a trial in a summary.
type standing struct {
	stage trialStage
	hit   bool
}

func (s *sweep) standing(t trial) standing {
	switch p := s.progress(t); {
	case !s.done(t):
		return standing{stillToRun, p.hit}
	case p.outcome == Held || p.outcome == Violated:
		return standing{judged, p.hit}
	case p.hit || p.tries >= mostTries:
		return standing{unjudged, p.hit}
	}
	return standing{stage: missed}
}

func newSwept() *Swept { return &Swept{Missed: []string{}, Unjudged: []string{}} }

func (sum *Swept) add(t trial, is standing) {
	sum.Points++
	if is.hit {
		sum.Hit++
	}
	switch is.stage {
	case stillToRun:
		sum.Left++
	case unjudged:
		sum.Unjudged = append(sum.Unjudged, t.words())
	case missed:
		sum.Missed = append(sum.Missed, t.words())
	case judged:
	}
}

func (s *sweep) summary() *Swept {
	sum := newSwept()
	sum.Failed = s.failed
	sum.Untested = s.untested
	sum.Unreached = s.unreached
	for _, t := range s.trials {
		sum.add(t, s.standing(t))
	}
	return sum
}
