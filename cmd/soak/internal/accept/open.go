package accept

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"soak/campaign"
	"soak/campaign/gate"
	"soak/history/failure"
	"soak/internal/input/localfile"
	"soak/internal/input/runfiles"
	"soak/internal/text/hinted"
	"soak/protocol/probe"
	"soak/results"
	"soak/results/huntreport"
	"soak/results/observe"
)

// campaignFile is the journal in a campaign's folder.
const campaignFile = "campaign.jsonl"

// Open reads the result that ref names: a path, also one below parent, or the id of a run.
func Open(parent, ref string) (*Result, error) {
	path := ref
	if !localfile.Exists(path) && ref != "" {
		path = filepath.Join(parent, ref)
	}
	if name := filepath.Base(path); name == huntreport.File || name == gate.ResultFile {
		path = filepath.Dir(path)
	}
	info, err := os.Stat(path)
	switch {
	case err == nil && info.Mode().IsRegular():
		return openProbe(path)
	case localfile.Exists(filepath.Join(path, huntreport.File)):
		return openHunt(path)
	case localfile.Exists(filepath.Join(path, gate.ResultFile)):
		return openGate(path)
	case localfile.Exists(filepath.Join(path, campaignFile)):
		return openCampaign(path)
	}
	folder, err := results.Open(parent, ref)
	if err != nil {
		return nil, &hinted.Problem{Msg: "reading the result", Err: err, Hint: "name the folder of a hunt, a gate, a campaign or a run, such as results/hunt-kafka"}
	}
	r := &Result{Path: folder.Path(), Command: []string{"run"}}
	return r, r.addRun(folder)
}

// observeRun reads the findings and gaps of the run in a folder.
func observeRun(folder *results.Folder) (failure.Observation, error) {
	run, err := folder.Run()
	if err != nil {
		return failure.Observation{}, err
	}
	report, err := folder.Report()
	if err != nil {
		return failure.Observation{}, err
	}
	return observe.Run(folder.Path(), run, report), nil
}

// addRun appends the findings and gaps of the run in a folder to the result.
func (r *Result) addRun(folder *results.Folder) error {
	seen, err := observeRun(folder)
	r.add(seen, "")
	return err
}

// openGate reads what the gate in dir has not accepted. If dir is latest and that gate did not
// begin, it reads the last one that did.
func openGate(dir string) (*Result, error) {
	stored, err := gate.Open("", gate.LastBegun("", dir))
	if err == nil {
		err = stored.RestoreUnaccepted()
	}
	if err != nil {
		return nil, err
	}
	r := &Result{Path: dir, Command: []string{"gate", stored.File}}
	if !localfile.Exists(stored.File) { // the built-in gate has no file
		r.Command = []string{"gate"}
	}
	for _, left := range stored.Unaccepted() {
		r.add(left, left.Scenario)
	}
	return r, nil
}

// openCampaign collects a campaign's findings and gaps from its journal and from the runs that it
// has kept. It needs both: few runs are kept, and the journal lacks the findings of older releases
// and of seeds that have ended early.
func openCampaign(dir string) (*Result, error) {
	r := &Result{Path: dir, Command: []string{"campaign"}}
	observations, err := campaign.ReadObservations(dir)
	if err != nil {
		return nil, err
	}
	for _, seen := range observations {
		r.add(seen, "")
	}
	for _, path := range pathsIn(dir) {
		if !localfile.Exists(filepath.Join(path, results.VerdictFile)) {
			continue
		}
		folder, err := results.Open("", path)
		if err == nil {
			err = r.addRun(folder)
		}
		if err != nil {
			return nil, err
		}
	}
	return r, nil
}

// openProbe reads the output of soak probe --json.
func openProbe(path string) (*Result, error) {
	var report probe.Report
	text, err := runfiles.Read(path)
	if err == nil {
		err = json.Unmarshal(text, &report)
	}
	if err == nil && len(report.Results) == 0 {
		err = errors.New("it has no results")
	}
	if err != nil {
		return nil, &hinted.Problem{Msg: "reading " + path, Err: err, Hint: "name the output of soak probe --json, or the folder of a result"}
	}
	r := &Result{Path: path, Command: []string{"probe"}}
	r.add(report.Observe(), "")
	return r, nil
}
