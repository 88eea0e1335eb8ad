package cli

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"soak/cmd/soak/internal/show"
	"soak/internal/input/localfile"
	"soak/results"
	"soak/results/huntreport"
)

// This file has what explain, list, report and reproduce do with the folder of a hunt.

const huntPrefix = "hunt-"

func huntFolder(out, profile string) string {
	return filepath.Join(out, huntPrefix+filepath.Base(profile))
}

// openHunt reads the hunt that ref names, or returns nil if it names none. The word latest means
// the newest hunt, unless a run has begun since.
func (e *env) openHunt(ref string) (*huntreport.Stored, error) {
	if ref == results.Latest {
		return e.latestHunt(), nil
	}
	ref = strings.TrimSuffix(ref, huntreport.File)
	for _, dir := range []string{ref, filepath.Join(e.out, ref)} {
		if localfile.IsRegular(filepath.Join(dir, huntreport.File)) {
			return huntreport.Read(filepath.Clean(dir))
		}
	}
	return nil, nil
}

// latestHunt returns the newest hunt under --out. It returns nil if there is none, or if a run has
// begun since it ended, because latest then means that run.
func (e *env) latestHunt() *huntreport.Stored {
	hunts := huntreport.List(e.out)
	if len(hunts) == 0 {
		return nil
	}
	newest := hunts[0]
	ended := newest.Ended().Truncate(time.Second) // a run's start is known only in whole seconds
	run, err := results.Open(e.out, results.Latest)
	hasLaterRun := err == nil && !run.Began().Before(ended)
	if hasLaterRun {
		return nil
	}
	return newest
}

// huntedRun opens the run that shows a failure of a hunt. which is the failure's ID or number, or
// "" for the worst one that has a run. It also returns the failure's ID, or "" if the run's own
// report does not have that ID.
func huntedRun(h *huntreport.Stored, which string) (*results.Folder, string, error) {
	rows := h.Failures
	if which != "" {
		var ids []string
		for _, row := range rows {
			ids = append(ids, row.ID)
		}
		i, err := failureIndex("hunt", ids, which)
		if err != nil {
			return nil, "", err
		}
		rows = rows[i : i+1]
	}
	runName, id := huntreport.FirstRun(rows)
	if runName == "" {
		return nil, "", &results.Problem{
			Msg:  fmt.Sprintf("the hunt in %s has kept no run with %s", h.Dir, cmp.Or(which, "a failure")),
			Hint: filepath.Join(h.Dir, results.ReportFile) + " has the command that repeats each failure",
		}
	}
	folder, err := h.Run(runName)
	if err != nil || !hasFailure(folder, id) {
		return folder, "", err
	}
	return folder, id, nil
}

// hasFailure reports whether a run's report can be read, and has a failure with this ID.
func hasFailure(f *results.Folder, id string) bool {
	report, err := f.Report()
	if err == nil {
		_, err = chooseFailure(report, id)
	}
	return err == nil
}

// explainHunt prints a hunt's summary, and explains the run that huntedRun chooses for which. With
// markdown, it prints only that run's bug report. A missing run is an error only if the user has
// asked for a certain failure or for the bug report.
func (e *env) explainHunt(h *huntreport.Stored, which string, markdown bool) error {
	folder, failureID, runErr := huntedRun(h, which)
	needsRun := markdown || which != ""
	if runErr != nil && needsRun {
		return runErr
	}
	if markdown {
		return e.bugReport(folder, failureID)
	}
	lines := show.Hunt(e.style(), h.Result, filepath.Join(h.Dir, results.ReportFile))
	if err := e.print("%s\n", strings.Join(lines, "\n")); err != nil {
		return err
	}
	if len(h.Failures) == 0 {
		return nil
	}
	if runErr != nil {
		e.note("%v", runErr)
		return nil
	}
	e.print("\n%s\n", e.heading("The run "+folder.Path()))
	return e.explainRun(folder, failureID)
}

// listHunts prints the hunts as a table, or with --json as one object each.
func (e *env) listHunts(hunts []*huntreport.Stored) error {
	rows := [][]string{{"HUNT ON", "TIME (UTC)", "VERDICT", "FOLDER"}}
	for _, h := range hunts {
		started := h.Started.UTC()
		rows = append(rows, []string{h.Server, started.Format(time.DateTime), h.Head(), h.Dir})
		if e.json {
			e.printJSON(map[string]any{"type": "hunt", "server": h.Server, "time": started.Format(time.RFC3339), "verdict": h.Verdict, "folder": h.Dir})
		}
	}
	if e.json {
		return e.broken // the error of a failed write to the output, if any
	}
	return e.table(rows)
}
