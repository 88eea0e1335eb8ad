package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/history"
)

// judgedRun is a run that has ended, by its folder or by its line in a campaign's journal.
type judgedRun struct {
	folder     string
	release    string // after an upgrade, the last one
	conclusive bool
	violations []string
	// after is the run's length. In a campaign, the lengths of all earlier runs are added.
	after time.Duration
}

// result is what the runs of one release show of one ticket.
type result struct {
	runs, conclusive int
	violation        string // "": the bug was not found
	folder           string
	after            time.Duration
	failure          string // why the command did not do all its work
}

func (r result) found() bool { return r.violation != "" }

// resultIn finds the earliest run with the ticket's finding.
func (t *ticket) resultIn(runs []judgedRun) result {
	r := result{runs: len(runs)}
	for _, run := range runs {
		if run.conclusive {
			r.conclusive++
		}
		i := slices.IndexFunc(run.violations, t.recognises)
		if i >= 0 && (!r.found() || run.after < r.after) {
			r.violation, r.folder, r.after = run.violations[i], run.folder, run.after
		}
	}
	return r
}

func runsOf(release string, runs []judgedRun) []judgedRun {
	other := func(r judgedRun) bool { return release == "" || r.release != release }
	return slices.DeleteFunc(slices.Clone(runs), other)
}

// readRuns reads all runs in and below a folder. Soak may be writing and removing them meanwhile.
func readRuns(root string) ([]judgedRun, error) {
	root, err := filepath.EvalSymlinks(root) // such as results/latest
	if err != nil {
		return nil, err
	}
	var stored, journalled []judgedRun
	err = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			journalled = append(journalled, readJournal(path)...)
			var run judgedRun
			run, err = readRun(path)
			if err == nil {
				stored = append(stored, run)
				return fs.SkipDir // the runs below it only repeat or shrink it
			}
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	// Only the journal has the runs that held, and so only it knows how long the search took.
	var removed []judgedRun
	for _, line := range journalled {
		i := slices.IndexFunc(stored, func(r judgedRun) bool { return r.folder == line.folder })
		if i < 0 {
			removed = append(removed, line)
		} else {
			stored[i].after = line.after
		}
	}
	return append(stored, removed...), err
}

func readRun(folder string) (judgedRun, error) {
	text, err := os.ReadFile(filepath.Join(folder, "verdict.json"))
	if err != nil {
		return judgedRun{}, err
	}
	var report checkers.Report
	if err := json.Unmarshal(text, &report); err != nil {
		return judgedRun{}, fmt.Errorf("the verdict of %s: %w", folder, err)
	}
	described, err := history.ReadRun(folder)
	if err != nil {
		return judgedRun{}, err
	}
	run := judgedRun{folder: folder, conclusive: isConclusive(report.Outcome.String())}
	if described.Server != nil {
		run.release = lastRelease(described.Server.Version)
	}
	for _, phase := range described.Phases {
		run.after = max(run.after, time.Duration(phase.End-described.Phases[0].Start))
	}
	for _, verdict := range report.Verdicts {
		for _, v := range verdict.Violations {
			line := violationLine(verdict.Checker, v.Kind, v.Facts.KnownFlaw, v.Sentence)
			run.violations = append(run.violations, line)
		}
	}
	return run, nil
}

// readJournal reads the runs of a campaign on a real server. Other folders have none.
func readJournal(folder string) (runs []judgedRun) {
	text, _ := os.ReadFile(filepath.Join(folder, "campaign.jsonl")) // most folders have none
	var spent time.Duration
	for line := range strings.Lines(string(text)) {
		var entry struct {
			Run *struct {
				Outcome, Release, Folder string
				Took                     time.Duration
				Failures, Findings       []struct { // older journals have the former
					Checker, Kind, Sentence string
					KnownBug                string `json:"known_bug"`
				}
			}
		}
		if json.Unmarshal([]byte(line), &entry) != nil || entry.Run == nil {
			continue // the header, or a line that is being written
		}
		spent += entry.Run.Took
		run := judgedRun{
			folder:     filepath.Join(folder, entry.Run.Folder),
			release:    lastRelease(entry.Run.Release),
			conclusive: isConclusive(entry.Run.Outcome),
			after:      spent,
		}
		for _, f := range append(entry.Run.Failures, entry.Run.Findings...) {
			run.violations = append(run.violations, violationLine(f.Checker, f.Kind, f.KnownBug, f.Sentence))
		}
		runs = append(runs, run)
	}
	return runs
}

// violationLine is the text that a ticket's patterns are matched against.
func violationLine(checker, kind, knownBug, sentence string) string {
	return fmt.Sprintf("%s/%s known=%s %s", checker, kind, cmp.Or(knownBug, "none"), sentence)
}

func isConclusive(outcome string) bool {
	return outcome == checkers.Holds.String() || outcome == checkers.Violated.String()
}

// lastRelease is 3.7.0 for "3.6.2 to 3.7.0".
func lastRelease(version string) string {
	return version[strings.LastIndex(version, " ")+1:]
}
