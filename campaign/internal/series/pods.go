package series

// InPods makes a plan's runs on other machines, in waves. A wave is all runs that are due, because
// a Kubernetes Job has a fixed number of pods. send makes one wave, and calls ended once for each
// run unless it returns an error.
func InPods[Run, Result any](plan Plan[Run, Result], send func(wave []Run, ended func(Run, Result) error) error) error {
	ended := func(run Run, result Result) error {
		return plan.Record(run, result, Crowd{Peak: 1})
	}
	for {
		wave, err := dueRuns(plan)
		if err != nil || len(wave) == 0 {
			return err
		}
		if err := send(wave, ended); err != nil {
			return err
		}
	}
}

// dueRuns takes all runs from a plan that may begin now.
func dueRuns[Run, Result any](plan Plan[Run, Result]) ([]Run, error) {
	var runs []Run
	for {
		run, due, err := plan.Next()
		if err != nil || !due {
			return runs, err
		}
		runs = append(runs, run)
	}
}
