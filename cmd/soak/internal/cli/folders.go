package cli

import (
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"soak/drivers/owner"
	"soak/history"
	"soak/internal/input/localfile"
	"soak/results"
	"soak/results/ledger"
)

// defaultOut is where run folders go.
const defaultOut = "results"

// outFlag adds --out.
func (e *env) outFlag(c *cobra.Command) {
	c.Flags().StringVar(&e.out, "out", defaultOut, "folder that holds the run folders")
}

// ofRuns is for a command whose arguments are runs.
func (e *env) ofRuns(c *cobra.Command) {
	e.outFlag(c)
	c.ValidArgsFunction = cobra.FixedCompletions([]string{results.Latest}, cobra.ShellCompDirectiveDefault)
}

// open finds the runs that these words name. As results/* also names the files of the history, it
// passes over them, unless nothing else is named.
func (e *env) open(refs []string) ([]*results.Folder, error) {
	if runs := slices.DeleteFunc(slices.Clone(refs), ofHistory); len(runs) > 0 {
		refs = runs
	}
	var folders []*results.Folder
	for _, ref := range refs {
		f, err := results.Open(e.out, ref)
		if err != nil {
			return nil, err
		}
		folders = append(folders, f)
	}
	return folders, nil
}

func ofHistory(path string) bool {
	name := filepath.Base(path)
	return (name == ledger.File || name == ledger.PageFile) && localfile.IsRegular(path)
}

// ended reads what a run is, and refuses one that goes on.
func ended(f *results.Folder) (*history.Run, error) {
	run, err := f.Run()
	if err == nil && owner.Alive(run.ID) {
		err = usage(f.Path()+" is still being written: its run goes on", "wait for its end, or interrupt it")
	}
	return run, err
}
