package pods

import (
	"encoding/json"
	"io"

	"soak/campaign/internal/jobs"
	"soak/results"
)

// This file has what gates and campaigns share to bring a run back from its pod.

// report sends a pod's record, with its run if it has one.
func report(p *jobs.Pod, record any, found bool, folder *results.Folder) (jobs.Outcome, error) {
	outcome := jobs.Clean
	if found {
		outcome = jobs.Found
	}
	data, err := json.Marshal(record)
	switch {
	case err != nil:
		return outcome, err
	case folder == nil:
		return outcome, p.Send(data)
	case found: // packing the folder takes time, in which the pod may be killed
		if err := p.Send(data); err != nil {
			return outcome, err
		}
	}
	return outcome, p.SendFile(data, func(w io.Writer) error {
		_, err := results.Export(folder, w)
		return err
	})
}

// mostRun is far above what a night's run writes.
const mostRun = 32 << 30

func importRun(out string, export io.Reader) error {
	f, _, err := results.Import(out, export, mostRun)
	if err != nil {
		return err
	}
	_, _ = f.Draw() // for commands with this machine's paths; else the pod's page stays
	return f.MakeLatest()
}

// weigh orders the records of one unit's pods. Each fact counts more than all later ones.
func weigh(facts ...bool) (weight int) {
	for _, counts := range facts {
		if weight *= 2; counts {
			weight++
		}
	}
	return weight
}
