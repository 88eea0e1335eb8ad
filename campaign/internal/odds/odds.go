// Package odds says what clean runs prove about a failure that does not show in every run.
// Packages reproduce and hunt decide by it how often they try.
//
//	isUnlikely := odds.Miss(shown, runs, clean) <= 0.05
//
// It must not know what a run or a failure is.
package odds

// Miss is the chance that a build with a failure gives so many clean runs, if the failure has shown
// in some of its other runs. It allows for how few those are, by Laplace's rule of succession.
func Miss(shown, runs, clean int) float64 {
	chance := 1.0
	for i := range clean {
		chance *= float64(runs-shown+1+i) / float64(runs+2+i)
	}
	return chance
}
