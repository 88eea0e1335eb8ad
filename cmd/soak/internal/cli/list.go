package cli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/chaos/scenario"
	"soak/cmd/soak/internal/show"
	"soak/results"
	"soak/results/huntreport"
)

// stripWidth is how many runs a strip shows.
const stripWidth = 30

// listFlags are what `soak list` was asked for.
type listFlags struct {
	filter   results.Filter
	bugs     bool
	strips   bool
	failures bool
}

func listCommand(e *env) *cobra.Command {
	f := &listFlags{}
	c := e.command("list [FLAGS]", "list the stored runs, newest first, and each scenario's verdicts",
		"List the stored runs, newest first, and under them each scenario with a strip of its verdicts (oldest to newest: . holds, V violated, "+
			"? inconclusive, ! the harness failed, - not judged) and how often it was violated, with a 95 % interval.\n"+
			"With --failures: each failure once, over all runs, also the pruned ones. DIR/index.html shows the same, and is renewed.",
		0, 0, func(fs *pflag.FlagSet) (int, error) {
			if fs.Changed("bugs") {
				f.filter.Bugs = &f.bugs
			}
			if f.failures {
				return exitHolds, e.listFailures(fs, f.filter)
			}
			return exitHolds, e.listRuns(f)
		})
	e.outFlag(c)
	fs := c.Flags()
	fs.StringVar(&f.filter.Scenario, "scenario", "", "only runs of this scenario")
	suggest(c, "scenario", scenario.Names())
	fs.StringVar(&f.filter.Driver, "driver", "", "only runs on this driver")
	choice(c, "driver", "driver", drivers)
	fs.StringVar(&f.filter.Verdict, "verdict", "", "only runs with this verdict: "+strings.Join(results.Verdicts(), ", "))
	choice(c, "verdict", "verdict", results.Verdicts())
	fs.BoolVar(&f.bugs, "bugs", false, "only runs with injected bugs; --bugs=false: only runs without")
	fs.IntVar(&f.filter.Last, "last", 0, "only the newest N runs")
	fs.BoolVar(&f.strips, "strips", false, "print only the summary line of each scenario")
	fs.BoolVar(&f.failures, "failures", false, "list failures instead of runs: since when, how often, how harmful; and measures that have changed")
	positive(fs, "last")
	e.jsonFlag(c, "print one JSON object a line")
	return c
}

func (e *env) listRuns(f *listFlags) error {
	all, err := results.List(e.out)
	if err != nil {
		return err
	}
	if hunts := huntreport.List(e.out); len(hunts) > 0 && *f == (listFlags{}) {
		if err := e.listHunts(hunts); err != nil || len(all) == 0 {
			return err
		}
		if !e.json {
			e.print("\n")
		}
	}
	runs := f.filter.Take(all)
	strips := results.Strips(runs)
	switch {
	case e.json:
		return e.listJSON(f, runs, strips)
	case len(all) == 0:
		return e.print("no runs under %s\n", e.out)
	case len(runs) == 0:
		return e.print("none of the %s under %s matches\n", show.Plural(int64(len(all)), "run"), e.out)
	}
	if !f.strips {
		e.runTable(runs)
		e.print("\n")
	}
	e.stripTable(strips)
	return nil
}

func (e *env) runTable(runs []results.Entry) error {
	rows := [][]string{{"ID", "TIME (UTC)", "SCENARIO", "DRIVER", "VERDICT", "BUGS", "FOLDER"}}
	for _, r := range runs {
		verdict := r.Verdict
		if r.HarnessFailed {
			verdict += ", harness failed"
		}
		if r.Problem != "" {
			verdict = "(" + r.Problem + ")"
		}
		when := ""
		if !r.Time.IsZero() {
			when = r.Time.Format("2006-01-02 15:04:05")
		}
		rows = append(rows, []string{r.ID, when, r.Scenario, r.Driver, verdict, strings.Join(r.Bugs, ","), r.Folder.Path()})
	}
	rows = withServers(rows, 4, func(i int) string { return runs[i].Server })
	if !show.Fits(e.style(), rows) {
		for i := range rows { // the id names the run to every command
			rows[i] = rows[i][:len(rows[i])-1]
		}
	}
	return e.table(rows)
}

func (e *env) stripTable(strips []results.Strip) error {
	rows := [][]string{{"SCENARIO", "DRIVER", "RUNS", "VIOLATED", "OLD TO NEW", "BUGS"}}
	for _, s := range strips {
		rows = append(rows, []string{s.Scenario, s.Driver, show.Count(int64(len(s.Entries))), flakeWords(&s), s.Marks(stripWidth), strings.Join(s.Bugs, ",")})
	}
	if err := e.table(withServers(rows, 2, func(i int) string { return strips[i].Server })); err != nil {
		return err
	}
	return e.print("A dot holds, V is violated, ? is inconclusive. The range has the true rate, with 95 %% confidence.\n")
}

// withServers adds a column that says what nodes ran, if any ran something else than the reference broker.
func withServers(rows [][]string, at int, of func(i int) string) [][]string {
	column, any := []string{"SERVER"}, false
	for i := range rows[1:] {
		column, any = append(column, of(i)), any || of(i) != ""
	}
	for i := 0; any && i < len(rows); i++ {
		rows[i] = slices.Insert(rows[i], at, column[i])
	}
	return rows
}

// flakeWords says how often a scenario was violated, and how often it may be in truth.
func flakeWords(s *results.Strip) string {
	k, n := s.Flakes()
	if n == 0 {
		return "none could be judged"
	}
	r := results.Wilson(k, n)
	words := fmt.Sprintf("%d of %d, %.0f-%.0f %%", k, n, 100*r.Low, 100*r.High)
	if s.Flaky() {
		words += ", flaky"
	}
	return words
}

func (e *env) listJSON(f *listFlags, runs []results.Entry, strips []results.Strip) error {
	for _, r := range runs {
		if f.strips {
			break
		}
		e.printJSON(map[string]any{"type": "run", "id": r.ID, "time": r.Time.Format(time.RFC3339), "scenario": r.Scenario, "driver": r.Driver,
			"seed": r.Seed, "seed_text": seedText(r.Seed), "bugs": r.Bugs, "server": r.Server, "verdict": strings.ToLower(r.Verdict), "harness_failed": r.HarnessFailed, "problem": r.Problem, "folder": r.Folder.Path()})
	}
	for i := range strips {
		s := &strips[i]
		k, n := s.Flakes()
		rate := results.Wilson(k, n)
		line := map[string]any{"type": "scenario", "scenario": s.Scenario, "driver": s.Driver, "bugs": s.Bugs, "server": s.Server, "runs": len(s.Entries), "violated": k, "judged": n,
			"low": rate.Low, "high": rate.High, "strip": s.Marks(stripWidth)}
		e.printJSON(line)
	}
	return e.broken
}
