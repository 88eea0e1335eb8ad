package accept

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"

	"soak/campaign"
	"soak/campaign/gate"
	"soak/history/failure"
	"soak/internal/input/localfile"
	"soak/internal/input/userfile"
	"soak/internal/text/hinted"
	"soak/protocol/probe"
	"soak/results"
	"soak/results/huntreport"
	"soak/results/observe"
	"soak/results/scoreboard"
	"soak/results/upgradereport"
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
	for _, command := range suggesting {
		if file := filepath.Join(path, fileOf(command)); filepath.Base(path) == command && localfile.Exists(file) {
			return openJSON(parent, file)
		}
	}
	info, err := os.Stat(path)
	switch {
	case err == nil && !info.IsDir():
		return openJSON(parent, path)
	case localfile.Exists(filepath.Join(path, huntreport.File)):
		return openHunt(path)
	case localfile.Exists(filepath.Join(path, gate.ResultFile)):
		return openGate(path)
	case localfile.Exists(filepath.Join(path, campaignFile)):
		return openCampaign(path)
	case localfile.Exists(filepath.Join(path, upgradereport.File)): // a renamed download
		return openJSON(parent, filepath.Join(path, upgradereport.File))
	}
	folder, err := results.Open(parent, ref)
	if err != nil {
		return nil, &hinted.Problem{Msg: "reading the result", Err: err, Hint: "name the folder of a result, such as results/hunt-kafka"}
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
	if err == nil && localfile.Exists(filepath.Join(stored.Dir, scoreboard.File)) {
		return openSuite(stored.Dir)
	}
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

// openSuite reads the failures and changes of a gate that has run the suite.
func openSuite(dir string) (*Result, error) {
	board, err := scoreboard.Open(dir)
	if err != nil {
		return nil, err
	}
	r := &Result{Path: dir, Command: []string{"gate"}}
	r.add(board.Unaccepted(), "")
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
	r.Lacking = nil // a campaign can hold although some of its runs lack evidence
	return r, nil
}

// mostJSON bounds the output of a command. That of a large cluster's inspection has some megabytes.
const mostJSON = 256 << 20

// openJSON reads what a command has printed with --json, or kept. A run prints many objects, of
// which the last names its folder.
func openJSON(parent, path string) (*Result, error) {
	unreadable := func(err error) error {
		hint := "name the folder of a result, or the output of soak run, probe, inspect or upgrade with --json"
		return &hinted.Problem{Msg: "reading " + path, Err: err, Hint: hint}
	}
	last, err := lastObject(path)
	var printed struct {
		suggestion
		Folder string
	}
	if err == nil {
		err = json.Unmarshal(last, &printed)
	}
	var report probe.Report
	switch {
	case err != nil:
		return nil, unreadable(err)
	case printed.Type == "verdict" && printed.Folder != "" && !isFile(printed.Folder):
		return Open(parent, printed.Folder)
	case printed.Type == upgrade, printed.Outcome != "" && printed.Type != "gate":
		return printed.result(path)
	case json.Unmarshal(last, &report) != nil || len(report.Results) == 0:
		return nil, unreadable(errors.New("it has no results"))
	}
	r := &Result{Path: path, Command: []string{Probe}}
	r.add(report.Observe(), "")
	return r, nil
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

// lastObject returns the last JSON value of a file, which a shell may have saved as UTF-16.
func lastObject(path string) (last json.RawMessage, err error) {
	src, err := userfile.ReadFile(path, mostJSON)
	if err != nil {
		return nil, err
	}
	text, err := userfile.Text(src)
	for values := json.NewDecoder(strings.NewReader(text)); err == nil; {
		err = values.Decode(&last)
	}
	if errors.Is(err, io.EOF) {
		return last, nil
	}
	return nil, err
}
