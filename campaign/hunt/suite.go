package hunt

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"soak/campaign/suite"
	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/scoreboard"
	"soak/results/track"
)

// Beside a baseline, a hunt begins with the suite, one group of tests at a time. The suite compares
// the two builds itself. This file chooses the groups, and remembers their results.

// groupTakes is about how long a group needs on two builds.
const groupTakes = 3 * time.Minute

// suiteResult is what one group of tests has shown. It travels as JSON.
type suiteResult struct {
	Tests int                  `json:"tests"` // that have judged the build
	Rows  []huntreport.Finding `json:"rows,omitempty"`
	// OnBaseline are the baseline's failures. The hunt need not compare these if it meets them again.
	OnBaseline []failure.Finding `json:"on_baseline,omitempty"`
}

// groupRun is a suiteResult as the memory keeps it.
type groupRun struct {
	suiteResult
	group           string
	build, baseline string
	began           time.Time // its hunt
	isWhole         bool
}

func isRegression(f huntreport.Finding) bool {
	return f.Comparison == track.Regression || f.Comparison == track.InNewFeature
}

func isUncompared(f huntreport.Finding) bool { return f.Comparison == track.NotCompared }

// isLasting is true for a row that a clean try must not erase: one sighting of harm to data counts.
func isLasting(f huntreport.Finding) bool {
	harmsData := f.Rank == failure.Loss || f.Rank == failure.WrongData
	return isRegression(f) || (isUncompared(f) && harmsData)
}

func (r *groupRun) isRed() bool { return slices.ContainsFunc(r.Rows, isRegression) }

// clears reports whether a later result of its group takes the place of an old one. isOfSameBuilds
// is for the old one.
func (r *groupRun) clears(old *groupRun, isOfSameBuilds bool) bool {
	isOpen := func(f huntreport.Finding) bool {
		hasSameRank := func(other failure.Finding) bool { return other.Rank == f.Rank }
		return isLasting(f) && (isRegression(f) || !slices.ContainsFunc(r.OnBaseline, hasSameRank))
	}
	if !r.isWhole {
		return !old.isWhole && !slices.ContainsFunc(old.Rows, isLasting)
	}
	return r.isRed() || !isOfSameBuilds || !slices.ContainsFunc(old.Rows, isOpen)
}

func (r *groupRun) folders() (names []string) {
	for _, row := range r.Rows {
		names = append(names, row.Folder)
	}
	return names
}

func (m *memory) isOfBothBuilds(r *groupRun) bool {
	return r.build == m.series.Build && r.baseline == m.baselineFiles
}

// rememberGroup replaces the group's last result, and returns the folders that are needless now. A
// regression stays for as long as the two builds do, or until a whole run has compared other ones.
func (m *memory) rememberGroup(t *Task, o *Outcome) (spare []string) {
	run := &groupRun{
		suiteResult: *o.Suite, group: t.Group, build: o.Build, baseline: m.baselineFiles,
		began: m.series.Began, isWhole: o.isJudged() && !o.CutShort,
	}
	m.book.Add(&track.Entry{Observation: failure.Observation{Findings: run.OnBaseline}, Began: run.began, Files: m.baselineFiles})
	m.groups = slices.DeleteFunc(m.groups, func(old *groupRun) bool {
		isReplaced := old.group == run.group && run.clears(old, m.isOfBothBuilds(old))
		if isReplaced {
			spare = append(spare, old.folders()...)
		}
		return isReplaced
	})
	m.groups = append(m.groups, run)
	return spare
}

// dueGroups are those beside the probe that have not compared these two builds. Those that were red
// on another build come first.
func (p *Plan) dueGroups() (due []string) {
	for i, group := range suite.Groups()[1:] {
		isDone := slices.ContainsFunc(p.groups, func(r *groupRun) bool { return r.group == group && p.hasCompared(r) })
		if !isDone && (p.Shard.Takes(uint64(i)) || p.wasRed(group)) {
			due = append(due, group)
		}
	}
	slices.SortStableFunc(due, func(a, b string) int { return trueFirst(p.wasRed(a), p.wasRed(b)) })
	return due
}

// hasCompared is false for a group with tests in doubt, unless it fails the hunt anyway. The suite
// leaves such tests once it is red, and that regression may be accepted by now.
func (p *Plan) hasCompared(r *groupRun) bool {
	open := slices.DeleteFunc(slices.Clone(r.Rows), func(row huntreport.Finding) bool { return p.whoAcceptsRow(&row) != "" })
	isInDoubt := slices.ContainsFunc(open, isUncompared) && !slices.ContainsFunc(open, isRegression)
	return r.isWhole && p.isOfBothBuilds(r) && !isInDoubt
}

func (p *Plan) whoAcceptsRow(row *huntreport.Finding) string {
	if by := p.Known.AcceptGap(row.ID, "", p.now()); by != "" && strings.HasPrefix(row.ID, scoreboard.NoVerdictID) {
		return by
	}
	return p.whoAccepts(&track.Sighting{Finding: row.Finding, Run: &track.Entry{}})
}

func (p *Plan) wasRed(group string) bool {
	return slices.ContainsFunc(p.groups, func(r *groupRun) bool { return r.group == group && slices.ContainsFunc(r.Rows, isLasting) })
}

// nextOfSuite gives the suite a third of the hunt. A later hunt on the same builds goes on with it.
func (p *Plan) nextOfSuite() *Task {
	if p.baseline == nil || p.isResting(p.part(suitePart)) {
		return nil
	}
	for _, group := range p.dueGroups() {
		isOfGroup := func(run *taskRun) bool { return run.Task.Group == group }
		fits := p.now().Sub(p.series.Began)+groupTakes/2 <= p.Time/3
		if !slices.ContainsFunc(p.runs, isOfGroup) && (fits || p.wasRed(group)) {
			return &Task{Part: suitePart, Group: group, needs: groupTakes}
		}
	}
	return nil
}

// suiteFindings lists the rows of the hunted build, and the regressions of other builds that no
// test has cleared yet.
func (p *Plan) suiteFindings() (all []huntreport.Finding) {
	for _, run := range p.groups {
		for _, row := range run.Rows {
			switch {
			case p.isOfBothBuilds(run):
			case !isLasting(row):
				continue
			case p.baseline != nil:
				row.Presence, row.Progress = track.Unsure, huntreport.NotTried
			case run.build == p.series.Build && row.Rank != failure.Harmless:
				row.Comparison = ""
			default:
				continue
			}
			if isOfToday := run.began.Equal(p.series.Began); isOfToday && row.Presence != track.Gone {
				row.Runs = 1
			} else if row.Presence == track.FirstSeen {
				row.Presence = track.Open
			}
			if !p.hasFolder(row.Folder) {
				row.Folder = ""
			}
			row.FirstSeen = run.began
			row.Accepted = p.whoAcceptsRow(&row)
			all = append(all, row)
		}
	}
	return all
}

var sizesOfGroups = sync.OnceValue(func() map[string]int {
	all, sizes := suite.BuiltIn(), map[string]int{}
	for _, group := range suite.Groups() {
		tests, _ := suite.Choose(all, []string{group}) // each group has some
		sizes[group] = len(tests)
	}
	return sizes
})

func (p *Plan) rowOfSuite(row huntreport.Part) huntreport.Part {
	row.Left = new(0)
	for _, group := range p.dueGroups() {
		*row.Left += sizesOfGroups()[group]
	}
	if *row.Left > 0 {
		row.Note = cmp.Or(row.Note, "it has a third of the hunt's time; the next hunt on these builds goes on with it")
	}
	return row
}

// isMereChange reports whether a finding is a row of the suite that is no failure of its run.
func isMereChange(f *huntreport.Finding) bool {
	isHarmless := f.Rank == failure.Harmless || strings.HasPrefix(f.ID, scoreboard.NoVerdictID)
	return isHarmless && slices.Contains(f.Parts, string(suitePart))
}
