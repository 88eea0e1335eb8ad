package cli

import (
	"errors"
	"math"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign/gate"
	"soak/chaos/scenario"
	"soak/cmd/soak/internal/show"
	"soak/drivers/owner"
	"soak/results"
	"soak/results/ledger"
	"soak/results/measure"
)

func pruneCommand(e *env) *cobra.Command {
	o := results.PruneOptions{UnderWay: owner.Alive}
	c := e.command("prune --keep N [FLAGS]", "remove old runs, but no violated ones",
		"Remove stored runs beyond the newest N of each scenario, driver and set of injected bugs. Violated runs stay unless --violated is given.\n"+
			"The last run that held and the last gate that passed always stay, and so do runs that are under way, were not judged or cannot be read. soak list --failures keeps counting the removed ones.", 0, 0, func(*pflag.FlagSet) (int, error) { return exitHolds, e.prune(o) })
	e.outFlag(c)
	fs := c.Flags()
	fs.IntVar(&o.Keep, "keep", 0, "how many of the newest runs to keep, for each line of soak list --strips")
	fs.StringVar(&o.Scenario, "scenario", "", "only runs of this scenario")
	suggest(c, "scenario", scenario.Names())
	fs.BoolVar(&o.Violated, "violated", false, "remove violated runs too")
	fs.BoolVar(&o.DryRun, "dry-run", false, "print what would be removed, and remove nothing")
	e.jsonFlag(c, "print one JSON object a line")
	return c
}

func (e *env) prune(o results.PruneOptions) error {
	if o.Keep < 1 {
		return usage("soak prune needs --keep N, at least 1", "soak prune --keep 20 --dry-run shows what would be removed")
	}
	removed, freed := "removed", "freed"
	if o.DryRun {
		removed, freed = "would remove", "would free"
	}
	if !o.DryRun {
		_, err := ledger.Renew(e.out, ledger.Options{Patience: math.MaxInt64, UnderWay: owner.Alive})
		if errors.Is(err, ledger.ErrPage) || errors.Is(err, syscall.ENOSPC) { // a full disk is when people prune
			e.note("%v", err)
		} else if err != nil {
			return harness("recording the runs before they are removed", err, "nothing was removed; repair or move "+ledger.File+", and try again")
		}
		defer func() { _, _ = ledger.Renew(e.out, ledger.Options{UnderWay: owner.Alive}) }() // for its links; trouble was told above
	}
	if g := gate.LastPassed(e.out); g != nil {
		o.Baseline = func(name string) bool {
			return slices.ContainsFunc(g.Folders(), func(folder string) bool { return filepath.Base(folder) == name })
		}
	}
	pruned, err := results.Prune(e.out, o)
	var bytes, gone, left int64
	for _, p := range pruned {
		path := p.Entry.Folder.Path()
		if p.Left == "" {
			bytes, gone = bytes+p.Bytes, gone+1
		} else {
			left++
		}
		switch {
		case e.json:
			e.printJSON(map[string]any{"type": "run", "id": p.Entry.ID, "folder": path, "bytes": p.Bytes, "removed": p.Left == "" && !o.DryRun, "stays": p.Left})
		case p.Left != "":
			e.print("stays  %s  %s\n", path, e.style().Text(p.Left))
		default:
			e.print("%s  %s  %s\n", removed, path, measure.Bytes.Format(float64(p.Bytes)))
		}
	}
	switch {
	case err != nil:
		return err
	case e.json:
		return e.printJSON(map[string]any{"type": "pruned", "runs": gone, "bytes": bytes, "stay": left, "dry_run": o.DryRun})
	}
	return e.print("%s %s of %s\n", freed, measure.Bytes.Format(float64(bytes)), show.Plural(gone, "run"))
}
