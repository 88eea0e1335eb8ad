package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign"
	"soak/campaign/clusters"
	"soak/campaign/gate"
	"soak/internal/input/runspec"
	"soak/internal/input/shard"
)

func mergeCommand(e *env) *cobra.Command {
	var baseline baselineFlags
	c := e.command("merge FOLDER... [FLAGS]", "join the shards of a gate, campaign or hunt, and give one verdict",
		"Join what soak gate, campaign or hunt has left with --shard, and decide as for the whole.\n"+
			"A missing or unfinished shard makes the verdict inconclusive. Shards of different builds, files or flags are refused.",
		1, -1, func(fs *pflag.FlagSet) (int, error) {
			e.withdrawAnyMergedOnError()
			if err := exclusive(fs, "json", "quiet"); err != nil {
				return 0, err
			}
			e.quiet = e.quiet || e.json
			e.stoppable("stopping (a second signal stops at once)")
			set, err := shard.Find(fs.Args())
			if err != nil {
				return 0, err
			}
			for _, folder := range set.Empty {
				e.note("%s has no shard", folder)
			}
			e.withdrawMergedOnError(set.Shards[0])
			kind := set.Shards[0].Kind
			if fs.Changed("known") && (kind == shard.Gate || kind == shard.Hunt || kind == shard.Suite) {
				return 0, usage("--known is for campaigns, and these are shards of a "+string(kind), "leave it out: the shards have accepted their failures")
			}
			if kind == shard.Gate {
				return e.mergeGate(set, &baseline)
			}
			if fs.Changed("baseline") {
				return 0, usage("--baseline is for gates, and these are shards of a "+string(kind), "leave it out")
			}
			if kind == shard.Suite {
				return e.mergeSuite(set)
			}
			if kind == shard.Hunt {
				return e.mergeHunt(set)
			}
			if !fs.Changed("out") {
				e.out = defaultCampaignOut
			}
			if err := shard.CheckTarget(e.out); err != nil {
				return 0, err
			}
			accepted, err := e.campaignKnown(fs)
			if err != nil {
				return 0, err
			}
			if kind == shard.Simulated {
				return e.mergeSimulated(set, accepted)
			}
			return e.mergeReal(set, accepted)
		})
	c.Example = "examples:\n" +
		"  soak gate release.yaml --shard 2/8 --out part-2  on each of eight machines\n" +
		"  soak merge part-* --out results                  on one, with all eight folders"
	c.Flags().StringVar(&e.out, "out", defaultOut, "folder for the merged result and its runs; without this flag, a campaign goes into its subfolder campaign")
	baseline.add(c)
	c.Flags().String("known", "", "for a campaign: accept the failures and gaps that this file lists in known_failures")
	e.jsonFlag(c, "print one JSON object, as the whole gate or campaign would")
	e.quietFlag(c, "print the result only")
	e.verboseFlag(c)
	return c
}

func (e *env) mergeGate(set *shard.Set, flags *baselineFlags) (int, error) {
	baseline, err := flags.load(e)
	if err != nil {
		return 0, err
	}
	merged, err := gate.Merge(set, e.out, baseline)
	if err != nil {
		return 0, err
	}
	e.markNotBegun = nil
	beside, err := gate.Write(merged.Dir, merged.Result)
	g := &gateTask{env: e, plan: &gate.Plan{File: merged.File, Baseline: baseline}, dir: merged.Dir}
	return g.end(merged.Result, beside, err)
}

func (e *env) mergeSimulated(set *shard.Set, accepted campaign.Known) (int, error) {
	began := time.Now()
	o, t, err := campaign.MergeShards(set, e.out, accepted)
	if err != nil {
		return 0, err
	}
	f := &campaignFlags{Options: o, lacking: lackingSeeds(set, o.Seeds, t.Seeds)}
	if o.Scenario != "" {
		f.named = "SCENARIO"
	}
	repeats, cancel := context.WithCancel(e.stop.ctx)
	defer cancel()
	if o.Build != runspec.OwnBuild() && t.Failed > 0 {
		e.note("another build of soak ran these shards, so no failed seed is repeated here; the shards' folders have their runs")
		cancel()
	}
	return e.concludeCampaign(repeats, f, t, time.Since(began)), nil
}

func (e *env) mergeReal(set *shard.Set, accepted campaign.Known) (int, error) {
	began := time.Now()
	merged, err := clusters.MergeShards(set, e.out, accepted)
	if err != nil {
		return 0, err
	}
	e.renewHistory(afterGate)
	s := profileSummary{
		campaignSummary: campaignSummary{env: e, took: time.Since(began), lacking: lackingSeeds(set, merged.Seeds, merged.Tally.Seeds)},
		Ending:          &clusters.Ending{Tally: merged.Tally}, software: merged.Software,
		again: func(g *campaign.Row) []string { return append(e.program(), "explain", filepath.Join(e.out, g.Folder)) },
	}
	if swept := merged.Swept; s.lacking == "" && swept != nil && swept.Left > 0 {
		s.lacking = count(swept.Left, "point") + " without a run"
	}
	code := s.conclude()
	e.mergeCoverage(set, e.out)
	return code, nil
}

// lackingSeeds says why merged shards are not the whole campaign; "" if they are. A shard whose
// --time was over has finished, but not made all its seeds.
func lackingSeeds(set *shard.Set, asked uint64, done int) string {
	if lacking := set.Lacking(); lacking != "" {
		return lacking
	}
	if uint64(done) < asked || asked == 0 && done == 0 {
		return fmt.Sprintf("only %d of the seeds have a result", done)
	}
	return ""
}
