package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"soak/campaign/gate"
)

// baselineFlags compare a gate's measures with earlier runs.
type baselineFlags struct{ baseline, threshold string }

func (f *baselineFlags) add(c *cobra.Command) {
	fs := c.Flags()
	fs.StringVar(&f.baseline, "baseline", "", "also fail if a measure is worse than in this gate, or in these runs; as soak compare decides it")
	fs.StringVar(&f.threshold, "threshold", "10%", "with --baseline: by how much a measure may get worse")
}

// load is nil without a baseline.
func (f *baselineFlags) load(e *env) (*gate.Baseline, error) {
	limit, err := share(f.threshold)
	if err != nil {
		return nil, usage("--threshold "+f.threshold+": "+err.Error(), "write it as 10% or 0.1")
	}
	if f.baseline == "" {
		return nil, nil
	}
	f.baseline = gate.LastBegun(e.out, f.baseline)
	sets, isGate, err := loadSets(e.out, f.baseline)
	if err != nil {
		return nil, err
	}
	if !isGate {
		sets = gate.Sets(sets[0].Runs)
	}
	name := f.baseline
	if g, err := gate.Open(e.out, name); err == nil {
		name = g.Dir // gates/latest will soon be another
	}
	return &gate.Baseline{Name: name, Sets: sets, Threshold: limit}, nil
}

// earlierGate are the flags that tie a gate to other builds and to earlier gates.
type earlierGate struct {
	baselineFlags
	label, failed string
}

func (f *earlierGate) add(c *cobra.Command) {
	f.baselineFlags.add(c)
	c.Flags().Lookup("baseline").Usage += ". For the suite: an earlier gate, a release, image=IMAGE, or a variable of --set"
	c.Flags().StringVar(&f.failed, "failed", "", "repeat only what did not pass in this gate, such as gates/latest, with the same seeds")
	labelFlag(c, &f.label)
}

// apply reads the earlier gates before gates/latest moves on.
func (f *earlierGate) apply(e *env, plan *gate.Plan) (err error) {
	plan.Label = f.label
	if plan.Baseline, err = f.load(e); err != nil {
		return err
	}
	if f.failed == "" {
		return nil
	}
	earlier, err := gate.Open(e.out, gate.LastBegun(e.out, f.failed))
	if errors.Is(err, gate.ErrNoGate) {
		return usage("--failed "+f.failed+" is no gate's folder", "name one below "+e.out+"/gates, or gates/latest")
	}
	if err != nil {
		return err
	}
	return plan.OnlyFailed(earlier, newSeed)
}
