package results

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"soak/checkers"
)

// pruning is what a folder that is being removed is called, so that a removal that is cut short
// leaves nothing that looks like a run.
const pruning = ".pruning-"

// PruneOptions say what Prune may remove.
type PruneOptions struct {
	Keep     int    // the newest of each strip (scenario, driver, planted bugs) that stay, at least 1
	Scenario string // of this scenario alone; "": of all
	Violated bool   // violated runs too: they are evidence, and otherwise stay
	UnderWay func(id string) bool
	Baseline func(folder string) bool // by its name: a run of the last gate that passed; may be nil
	DryRun   bool
}

// Pruned is what became, or would become, of one run beyond those that stay.
type Pruned struct {
	Entry Entry
	Bytes int64
	Left  string // why it stays all the same, "" if it goes
}

// Prune removes the runs under parent beyond the newest of each strip, as Strips groups them.
// Violated runs stay unless they are asked for, and so does a strip's newest run that held. A run
// that is under way, that was not judged or that cannot be read stays: nobody knows what it holds.
// The answer is in the order of the list, newest first; an error is of the last removal that
// failed, with what was done before it.
func Prune(parent string, o PruneOptions) ([]Pruned, error) {
	entries, err := List(parent)
	if err != nil {
		return nil, err
	}
	if !o.DryRun {
		if err := finishPruning(parent); err != nil {
			return nil, err
		}
	}
	var out []Pruned
	newer, good := map[string]int{}, map[string]bool{}
	for _, e := range entries {
		if o.Scenario != "" && e.Scenario != o.Scenario {
			continue
		}
		lastGood := false
		if e.Scenario != "" && !e.Folder.isRenamed() {
			key := e.strip()
			if e.Mark() == MarkHolds && !good[key] {
				good[key], lastGood = true, true
			}
			if newer[key]++; newer[key] <= o.Keep {
				continue
			}
		}
		p := Pruned{Entry: e, Left: o.stays(e)}
		if lastGood && p.Left == "" {
			p.Left = "the last run that held: the baseline for later ones"
		}
		if p.Bytes, err = size(e.Folder); err != nil {
			return out, err
		}
		if p.Left == "" && !o.DryRun {
			if err := remove(e.Folder); err != nil {
				return out, err
			}
		}
		out = append(out, p)
	}
	if !o.DryRun {
		return out, repointLatest(parent)
	}
	return out, nil
}

func (o *PruneOptions) stays(e Entry) string {
	switch {
	case e.Run == "":
		return e.Problem
	case e.Folder.isRenamed():
		return "Soak did not give the folder this name"
	case o.UnderWay != nil && o.UnderWay(e.Run):
		return "it is under way"
	case e.Problem != "":
		return e.Problem
	case o.Baseline != nil && o.Baseline(e.Folder.Name()):
		return "of the last gate that passed: the baseline for later ones"
	case e.Verdict == checkers.Violated.String() && !o.Violated:
		return "violated: evidence stays (--violated removes it too)"
	}
	return ""
}

// isRenamed reports whether the folder has another name than Create gave its run. Then somebody
// has copied or moved the run to keep it.
func (f *Folder) isRenamed() bool {
	began := f.Began()
	run, err := f.Run()
	if err != nil { // Create may have failed to write it
		return began.IsZero()
	}
	return f.Name() != folderName(began, run.Scenario, run.ID)
}

// Remove removes the folder of one run, unless it was renamed. If latest pointed at it, it points
// at the newest left.
func Remove(f *Folder) error {
	if f.isRenamed() {
		return nil
	}
	if err := remove(f); err != nil {
		return err
	}
	return repointLatest(filepath.Dir(f.path))
}

// remove takes a run folder away: first its name, then what it holds.
func remove(f *Folder) error {
	if err := relinkLatest(filepath.Dir(f.path)); err != nil { // or a copy would outlive the run
		return err
	}
	gone := filepath.Join(filepath.Dir(f.path), pruning+f.Name())
	err := os.Rename(f.path, gone)
	if err == nil {
		err = os.RemoveAll(gone)
	}
	if err != nil {
		return fmt.Errorf("removing the run %s: %w", f.path, err)
	}
	return nil
}

// finishPruning removes what an earlier removal left when it was cut short.
func finishPruning(parent string) error {
	left, err := fs.Glob(os.DirFS(parent), pruning+"*")
	for _, name := range left {
		err = errors.Join(err, os.RemoveAll(filepath.Join(parent, name)))
	}
	if err != nil {
		return fmt.Errorf("removing what is left of a run: %w", err)
	}
	return nil
}

// repointLatest points latest at the newest run that is left, if what it pointed at is gone.
func repointLatest(parent string) error {
	link := filepath.Join(parent, Latest)
	if !exists(link) || LatestIsTaken(parent) {
		return nil
	}
	if _, err := os.Stat(link); err == nil {
		return nil
	}
	names, err := runNames(parent)
	if err != nil {
		return err
	}
	if len(names) > 0 {
		return PointLatest(parent, names[0])
	}
	if err := os.Remove(link); err != nil {
		return fmt.Errorf("removing the link to a run that is gone: %w", err)
	}
	return nil
}

// size is what the files of a folder hold.
func size(f *Folder) (int64, error) {
	var n int64
	err := f.eachFile(func(_ string, d fs.DirEntry) error {
		info, err := d.Info()
		if err == nil {
			n += info.Size()
		}
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("looking at the run %s: %w", f.path, err)
	}
	return n, nil
}
