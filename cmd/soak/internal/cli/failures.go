package cli

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"soak/campaign/gate"
	"soak/checkers"
	"soak/cmd/soak/internal/show"
	"soak/drivers/owner"
	"soak/history/failure"
	"soak/internal/input/localfile"
	"soak/results"
	"soak/results/ledger"
	"soak/results/observe"
	"soak/results/track"
)

// How long commands read older runs for the history's measures.
const (
	afterRun  = 0
	afterGate = time.Minute // its own runs are not read yet
	onRequest = 20 * time.Second
)

// renewHistory never changes what came of a command.
func (e *env) renewHistory(patience time.Duration) {
	if _, err := ledger.Renew(e.out, ledger.Options{Patience: patience, UnderWay: owner.Alive}); err != nil {
		e.note("%v", err)
	}
}

func (e *env) listFailures(fs *pflag.FlagSet, filter results.Filter) error {
	for _, name := range []string{"verdict", "last", "strips"} {
		if fs.Changed(name) {
			return usage("--"+name+" and --failures exclude each other", "leave out one of them")
		}
	}
	book, err := ledger.Renew(e.out, ledger.Options{Patience: onRequest, UnderWay: owner.Alive})
	if book == nil {
		return err
	}
	if err != nil {
		e.note("%v", err)
	}
	for _, p := range book.Problems {
		e.note("skipped %s: %s", filepath.Join(e.out, p.Name), p.Why)
	}
	if book.Unmeasured > 0 {
		e.note("the measures of %s are not read yet; the same command reads more", count(book.Unmeasured, "run"))
	}
	book.Runs = slices.DeleteFunc(book.Runs, func(r *ledger.Run) bool {
		return len(filter.Take([]results.Entry{{Scenario: r.Scenario, Driver: r.Driver, Bugs: r.Bugs}})) == 0
	})
	failures := book.Failures()
	crossings := slices.DeleteFunc(gate.Crossings(e.out), func(c gate.Crossing) bool {
		return !slices.ContainsFunc(book.Runs, func(r *ledger.Run) bool { return r.ID == c.Run })
	})
	if e.json {
		for i := range failures {
			e.printJSON(e.failureLine(book, &failures[i]))
		}
		for _, c := range crossings {
			e.printJSON(map[string]any{"type": "thresholds", "gate": c.Gate, "run": c.Run, "thresholds": c.Crossed()})
		}
		return e.broken
	}
	if len(failures)+len(crossings) == 0 {
		e.print("no failure in %s under %s\n", count(len(book.Runs), "run"), e.out)
	}
	e.failureTables(failures)
	e.printCrossings(crossings)
	e.printChanges(book)
	if page := filepath.Join(e.out, ledger.PageFile); localfile.IsRegular(page) {
		e.print("\nreport  %s\n", page)
	}
	return e.broken
}

// printCrossings lists the thresholds that runs of gates have crossed.
func (e *env) printCrossings(crossings []gate.Crossing) {
	var lines []string
	for _, c := range crossings {
		for _, t := range c.Crossed() {
			lines = append(lines, fmt.Sprintf("%s; in %s of the gate %s", t.Words, filepath.Base(c.Folder), c.Gate))
		}
	}
	e.printSection("crossed thresholds", lines)
}

// failureTables prints a table for each server.
func (e *env) failureTables(failures []ledger.Failure) {
	var servers []string
	of := map[string][]ledger.Failure{}
	for _, f := range failures {
		server := f.Last.Subject()
		if of[server] = append(of[server], f); len(of[server]) == 1 {
			servers = append(servers, server)
		}
	}
	for i, server := range servers {
		if i > 0 {
			e.print("\n")
		}
		e.print("%s\n", e.heading(server))
		rows := [][]string{{"FAILURE", "STATUS", "RATE", "FIRST SEEN", "LAST SEEN", "LAST GOOD", "WORST DAMAGE"}}
		for _, f := range of[server] {
			rows = append(rows, failureRow(f))
		}
		if show.Fits(e.style(), rows) {
			e.table(rows)
			continue
		}
		for _, row := range rows[1:] {
			e.printText("%s: %s; at worst %s", row[0], row[1], row[6])
			e.printText("  in %s runs, from %s to %s; last good: %s", row[2], row[3], row[4], row[5])
		}
	}
}

func failureRow(f ledger.Failure) []string {
	good, status := "none", string(f.Status)
	if f.LastGood != nil {
		good = cmp.Or(show.Cut(f.GoodBuild(), 24), f.LastGood.Day())
	}
	if f.Progress() != "" {
		status += fmt.Sprintf(", %d/%d clean", f.Clean, f.CleanNeeded)
	}
	return []string{f.Label(), status, f.Rate(), f.First.Day(), f.Last.Day(), good, f.Damage()}
}

func (e *env) printChanges(book *ledger.Book) {
	for _, s := range book.Series() {
		for i, c := range s.Changes() {
			if i == 0 {
				e.print("\n%s\n", e.heading(s.Name()))
			}
			e.printText("  %s", c)
		}
	}
}

// failureJSON is a line of soak list --failures --json.
type failureJSON struct {
	Type string `json:"type"`
	failure.Name
	Status      track.Presence `json:"status"`
	Harm        checkers.Harm  `json:"harm"`
	Server      string         `json:"server"`
	Scenarios   []string       `json:"scenarios"`
	Sentence    string         `json:"sentence"`
	First       *seenJSON      `json:"first_seen"`
	Last        *seenJSON      `json:"last_seen"`
	LastGood    *seenJSON      `json:"last_good"`
	Shown       int            `json:"shown"`
	Of          int            `json:"of"`
	Clean       int            `json:"clean"`
	CleanNeeded int            `json:"clean_needed"`
	Lost        int64          `json:"lost"`
	Violations  int64          `json:"violations"`
}

type seenJSON struct {
	Run    string    `json:"run"`
	Time   time.Time `json:"time"`
	Folder string    `json:"folder,omitempty"` // if it is still there
	ledger.Build
}

func (e *env) failureLine(book *ledger.Book, f *ledger.Failure) failureJSON {
	seen := func(r *ledger.Run) *seenJSON {
		if r == nil {
			return nil
		}
		s := &seenJSON{Run: r.ID, Time: r.Time, Build: r.Build}
		if book.Stored(r) {
			s.Folder = filepath.Join(e.out, r.Folder)
		}
		return s
	}
	return failureJSON{
		Type: "failure", Name: f.Name, Status: f.Status, Harm: observe.HarmOf(f.Rank), Server: f.Last.Subject(), Scenarios: f.Scenarios, Sentence: f.Sentence,
		First: seen(f.First), Last: seen(f.Last), LastGood: seen(f.LastGood),
		Shown: f.Shown, Of: f.Of, Clean: f.Clean, CleanNeeded: f.CleanNeeded, Lost: f.Lost, Violations: f.Violations,
	}
}
