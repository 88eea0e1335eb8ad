package child

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"soak/checkers"
	"soak/internal/input/runspec"
	"soak/internal/text/exitcode"
	"soak/internal/text/hinted"
	"soak/results"
	"soak/servers"
)

// Ending is how a run has ended.
type Ending int

// The endings.
const (
	Judged  Ending = iota + 1 // it has a verdict, which is a violation if the run was cut short
	Refused                   // nothing was started, and the next run would do no better
	Stopped                   // the context ended before anything was violated
	Lost                      // it crashed, hung or was killed
)

// Result is what came of a run.
type Result struct {
	Ending Ending
	Report *checkers.Report // a stopped run may have one too
	Folder *results.Folder  // nil if the run has left none
	Took   time.Duration
	Err    error // why it is not judged
	// Refusal is why its nodes did not start, if the user can change that. Their crash may be judged.
	Refusal error
}

// restoredWithin is how long a run may take to leave an attached cluster as it was.
const restoredWithin = 10 * time.Minute

// Do makes a run, and writes to progress what it logs. expected is how long its scenario takes. The
// run is ended when ctx is, or if it hangs.
func (r Runner) Do(ctx context.Context, s runspec.Spec, expected time.Duration, progress io.Writer) Result {
	if own, _ := os.Executable(); own == r.Program { // without a name, it is not known to be this build
		s.Build = runspec.OwnBuild()
	}
	input, _ := json.Marshal(s) // plain data cannot fail
	input = append(input, '\n')
	limited, grace := ctx, restoredWithin
	limit := hangsAfter(s, expected)
	if !s.Cluster.Given() { // Soak cannot know how long somebody else's brokers may take
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
		grace = Grace
	}
	began := time.Now()
	out, err := r.start(limited, []string{Command}, input, grace, progress)
	result := Result{Ending: Lost, Took: time.Since(began), Err: err}
	if err == nil {
		result.Report = out.verdict.Report
		result.Folder, result.Err = results.Open(r.Out, out.verdict.Folder)
	} else if out.id != "" {
		result.salvage(r.Out, out.id, r.Transient || ctx.Err() == nil)
	}
	failure, _ := errors.AsType[*exitcode.Error](err)
	if failure != nil && failure.Code == exitcode.Usage {
		result.Refusal = err
	}
	switch judged := result.Report != nil && result.Folder != nil; {
	case judged && (limited.Err() == nil || result.Report.WithoutSettings().Outcome == checkers.Violated):
		result.Ending, result.Err = Judged, nil
	case ctx.Err() != nil:
		result.Ending, result.Err = Stopped, cmp.Or(result.Err, ctx.Err())
	case limited.Err() != nil:
		result.Err = fmt.Errorf("the run hung, and was ended after %s", limit.Round(time.Second))
	case result.Refusal != nil:
		result.Ending = Refused
	}
	return result
}

// hangsAfter is far beyond any run that makes progress: a run bounds each of its phases itself.
func hangsAfter(s runspec.Spec, expected time.Duration) time.Duration {
	const waitsOfApp = 10 // an application may use up its patience after each fault
	return 3*(expected+waitsOfApp*(s.App.Patience+s.App.Outage)) + 30*time.Minute
}

// salvage finds the folder of a run that gave no verdict. What it had recorded may be a violation,
// and another run may well hold. It is not judged while a person waits for the end.
func (r *Result) salvage(out, id string, mayJudge bool) {
	const inName = 8 // a folder's name has so many digits of the id
	folder, err := results.Open(out, id[:min(len(id), inName)])
	if err != nil {
		return
	}
	r.Folder = folder
	report, _ := folder.Report() // it has none, unless it was killed while it printed
	if report == nil && mayJudge {
		if judged, _ := results.Judge(folder); judged != nil { // otherwise the run stays lost
			report = judged.Report
		}
	}
	if report != nil && report.WithoutSettings().Outcome == checkers.Violated {
		r.Report = report
	}
}

// Command is the hidden one of soak that reads a spec. Variables may be secret, so a spec travels
// on standard input: every user of the machine can read a process's arguments.
const Command = "child-run"

// ReadSpec is the child's end of Do.
func ReadSpec(stdin io.Reader) (s runspec.Spec, err error) {
	if err := json.NewDecoder(stdin).Decode(&s); err != nil {
		return s, fmt.Errorf("reading which run to make: %w", err)
	}
	if s.Build != "" && s.Build != runspec.OwnBuild() {
		return s, &hinted.Problem{Msg: "the program soak was replaced while a command was using it", Hint: "start the command again"}
	}
	return s, nil
}

// Admit refuses several clusters of a server at a time, unless its profile allows that. Only the
// profile's author knows of a port or a store that its text does not show.
func Admit(p servers.Profile, atOnce int) error {
	if atOnce <= 1 || p.SideBySide {
		return nil
	}
	return &hinted.Problem{
		Msg:  fmt.Sprintf("--jobs %d: the profile %s allows one cluster at a time", atOnce, p.Name),
		Hint: "if two clusters share no port, file or store, add side_by_side: true to the profile",
	}
}

// startedAs is the id in the first line of a run's output; "" if the run did not begin.
func startedAs(output []byte) string {
	first, _, _ := bytes.Cut(output, []byte("\n"))
	var start struct{ Type, ID string }
	if json.Unmarshal(first, &start) != nil || start.Type != "start" {
		return ""
	}
	return start.ID
}
