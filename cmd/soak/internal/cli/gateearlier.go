package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"soak/results/gate"
)

// earlierGate are the flags that tie a gate to other builds and to earlier gates.
type earlierGate struct{ label, baseline, threshold, failed string }

func (f *earlierGate) add(c *cobra.Command) {
	fs := c.Flags()
	fs.StringVar(&f.baseline, "baseline", "", "also fail if a measure is worse than in this gate, or in these runs; as soak compare decides it")
	fs.StringVar(&f.threshold, "threshold", "10%", "with --baseline: by how much a measure may get worse")
	fs.StringVar(&f.failed, "failed", "", "repeat only what did not pass in this gate, such as gates/latest, with the same seeds")
	labelFlag(c, &f.label)
}

// apply reads the earlier gates before gates/latest moves on.
func (f *earlierGate) apply(e *env, plan *gate.Plan) error {
	plan.Label = f.label
	limit, err := share(f.threshold)
	if err != nil {
		return usage("--threshold "+f.threshold+": "+err.Error(), "write it as 10% or 0.1")
	}
	if f.baseline != "" {
		sets, isGate, err := loadSets(e.out, f.baseline)
		if err != nil {
			return err
		}
		if !isGate {
			sets = gate.Sets(sets[0].Runs)
		}
		name := f.baseline
		if g, err := gate.Open(e.out, name); err == nil {
			name = g.Dir // gates/latest will soon be another
		}
		plan.Baseline = &gate.Baseline{Name: name, Sets: sets, Threshold: limit}
	}
	if f.failed == "" {
		return nil
	}
	earlier, err := gate.Open(e.out, f.failed)
	if errors.Is(err, gate.ErrNoGate) {
		return usage("--failed "+f.failed+" is no gate's folder", "name one below "+e.out+"/gates, or gates/latest")
	}
	if err != nil {
		return err
	}
	return plan.OnlyFailed(earlier, newSeed)
}
