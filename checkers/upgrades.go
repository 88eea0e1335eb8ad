package checkers

import "soak/checkers/internal/coverage"

// nameUnreached adds to an upgrade that holds what the two releases have never done side by side.
func (r *Report) nameUnreached() {
	for _, v := range r.Verdicts {
		if caveat := coverage.MixedCaveat(v.Measures); caveat != "" && r.Outcome == Holds {
			r.Sentence += "; " + caveat
			r.Causes = append(r.Causes, Cause{What: caveat})
		}
	}
}
