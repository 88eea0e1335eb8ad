package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign/gate"
	"soak/cmd/soak/internal/show"
	"soak/results"
	"soak/results/compare"
)

func compareCommand(e *env) *cobra.Command {
	threshold, markdown := "", false
	c := e.command("compare OLD NEW [FLAGS]", "compare two runs, sets of runs, or gates",
		"Compare two runs, or two sets of runs: verdicts, findings, coverage, new errors in logs, and every measure by a rank test.\n"+
			"A set is RUN,RUN,... or a folder of run folders. A gate is compared scenario by scenario.\nExit code 1: something got worse; 3: data is missing, or the new side covered too little.",
		2, 2, func(fs *pflag.FlagSet) (int, error) {
			if err := exclusive(fs, "markdown", "json", "quiet"); err != nil {
				return 0, err
			}
			limit, err := share(threshold)
			if err != nil {
				return 0, usage("--threshold "+threshold+": "+err.Error(), "write it as 10% or 0.1")
			}
			return e.compareSides(fs.Arg(0), fs.Arg(1), limit, markdown)
		})
	e.ofRuns(c)
	c.Flags().StringVar(&threshold, "threshold", "10%", "tolerance: by how much a measure may get worse, as 10% or 0.1")
	c.Flags().BoolVar(&markdown, "markdown", false, "print Markdown")
	e.jsonFlag(c, "print one JSON object")
	e.quietFlag(c, "print the result in one line")
	return c
}

// compareSides compares all runs of the sides at once, or those of a gate scenario by scenario.
func (e *env) compareSides(oldRef, newRef string, limit float64, markdown bool) (int, error) {
	old, oldGate, err := loadSets(e.out, oldRef)
	if err != nil {
		return 0, err
	}
	now, newGate, err := loadSets(e.out, newRef)
	if err != nil {
		return 0, err
	}
	if !oldGate && !newGate {
		return e.compareRuns(old[0].Runs, now[0].Runs, limit, markdown)
	}
	if !oldGate {
		old = gate.Sets(old[0].Runs)
	} else if !newGate {
		now = gate.Sets(now[0].Runs)
	}
	code := exitHolds
	for _, set := range slices.Concat(now, old) {
		if !slices.ContainsFunc(old, set.Matches) || !slices.ContainsFunc(now, set.Matches) {
			e.note("%s is on one side only", set.Name)
			code = stronger(code, exitInconclusive)
		}
	}
	for _, set := range now {
		i := slices.IndexFunc(old, set.Matches)
		switch {
		case i < 0:
			continue
		case e.quiet:
			e.print("%s: ", e.style().Text(set.Name))
		case !e.json && !markdown:
			e.print("\n%s\n", e.heading(set.Name))
		}
		c, err := e.compareRuns(old[i].Runs, set.Runs, limit, markdown)
		if err != nil {
			return 0, err
		}
		code = stronger(code, c)
	}
	return code, nil
}

// loadSets reads a gate's sets. Other runs are one set without a name.
func loadSets(parent, ref string) (sets []gate.Set, isGate bool, err error) {
	g, err := gate.Open(parent, ref)
	if errors.Is(err, gate.ErrNoGate) {
		runs, err := loadSide(parent, ref)
		return []gate.Set{{Runs: runs}}, false, err
	}
	if err == nil {
		sets, err = g.Sets()
	}
	if err == nil && len(sets) == 0 {
		err = usage("the gate "+g.Dir+" has made no run", "name another one")
	}
	return sets, true, err
}

func (e *env) compareRuns(old, now []*compare.Run, limit float64, markdown bool) (int, error) {
	if both := shared(old, now); both != "" {
		e.note("run %s is on both sides, and does not differ from itself", both)
	}
	r := compare.Compare(old, now, compare.Options{Threshold: limit})
	code := map[compare.Outcome]int{compare.Fine: exitHolds, compare.Inconclusive: exitInconclusive, compare.Worse: exitViolated}[r.Outcome()]
	switch {
	case e.json:
		return code, e.printJSON(r.JSON(code))
	case markdown:
		return code, e.print("%s", r.Markdown())
	case e.quiet:
		return code, e.print("%s\n", e.style().Text(r.Sentence()))
	}
	return code, e.comparison(r)
}

// shared is a run that both sides have, "" if there is none.
func shared(old, now []*compare.Run) string {
	for _, a := range old {
		if slices.ContainsFunc(now, func(b *compare.Run) bool { return b.Run.ID == a.Run.ID }) {
			return a.Run.ID
		}
	}
	return ""
}

// share reads a share that is not negative, as percent or as a number.
func share(text string) (float64, error) {
	number, percent := strings.CutSuffix(strings.TrimSpace(text), "%")
	v, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if err != nil || !(v >= 0 && v <= 1e6) {
		return 0, fmt.Errorf("want a share that is not negative")
	}
	if percent {
		v /= 100
	}
	return v, nil
}

// loadSide reads the runs that a word names.
func loadSide(parent, ref string) ([]*compare.Run, error) {
	folders, err := results.OpenSet(parent, ref)
	if err != nil {
		return nil, err
	}
	var runs []*compare.Run
	for _, f := range folders {
		if _, err := ended(f); err != nil {
			return nil, err
		}
		r, err := compare.Load(f)
		if err != nil {
			return nil, err
		}
		runs = append(runs, r)
	}
	return runs, nil
}

// comparison prints a result for a person.
func (e *env) comparison(r *compare.Result) error {
	if len(r.Differences) > 0 {
		e.printText("not the same on both sides")
	}
	for _, d := range r.Differences {
		e.printText("  %s: %s → %s", d.What, strings.Join(d.Old, "; "), strings.Join(d.New, "; "))
	}
	old, now := r.Sides()
	e.table([][]string{{"old", compare.Words(r.Verdicts.Old), old}, {"new", compare.Words(r.Verdicts.New), now}})
	for _, f := range r.Verdicts.Findings {
		e.printText("  %s", show.Cut(f.Said(), 240))
	}
	for _, c := range r.Verdicts.Checkers {
		e.printText("  %s  %s → %s: %s", c.Checker, c.Old, c.New, show.Cut(c.Reason, 200))
	}
	rows := [][]string{compare.Headings()}
	apart := []string{}
	for i := range r.Rows {
		if r.Rows[i].Status == compare.Apart {
			apart = append(apart, r.Rows[i].Measure.Name)
			continue
		}
		rows = append(rows, r.Rows[i].Cells())
	}
	e.table(rows)
	if len(apart) > 0 {
		e.printText("not applicable: %s", strings.Join(apart, ", "))
	}
	e.coverageChanges(r.Verdicts.Coverage)
	e.newInLogs(r)
	e.printText("%s", compare.Explanation(r.Threshold))
	return e.printText("%s", r.Sentence())
}

// terminalLogs bounds the new groups of errors and warnings that are printed.
const terminalLogs = 15

// newInLogs shows the errors and warnings that only the new side logged.
func (e *env) newInLogs(r *compare.Result) {
	if !r.Logs.Compared {
		return
	}
	e.printText("%s", r.Logs.Heading())
	rows, remarks := r.LogRows(terminalLogs)
	if rows != nil {
		e.table(rows)
	}
	for _, remark := range remarks {
		e.printText("  %s", remark)
	}
}

// coverageChanges shows what was seen on both sides of what was needed.
func (e *env) coverageChanges(cs []compare.CoverageChange) {
	rows := [][]string{{"coverage", "old", "new", "needed"}}
	for _, c := range cs {
		mark := ""
		if c.New < c.Needed {
			mark = " (!)"
		}
		rows = append(rows, []string{c.Name, show.Count(c.Old), show.Count(c.New), show.Count(c.Needed) + mark})
	}
	if len(rows) > 1 {
		e.table(rows)
	}
}
