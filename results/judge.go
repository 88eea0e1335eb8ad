package results

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/input/night"
	"soak/internal/input/runfiles"
	"soak/internal/version"
	"soak/results/internal/serverlog"
	"soak/results/report"
)

// Judged is what came of judging a folder. The pictures and reports beside the verdict may have
// failed without it: Beside says which, nil if none did.
type Judged struct {
	Report *checkers.Report
	Beside error
	Facts  *report.Facts // nil if the verdict could not be written, or the records not be read again
}

// Judge has the checkers read the folder and writes what they say: first verdict.json, then the
// pictures, junit.xml and summary.md. The same evidence gives the same bytes of verdict.json. The
// report is returned even where a file could not be written; the error then is that of verdict.json
// alone.
func Judge(f *Folder) (*Judged, error) {
	run, err := f.Run()
	if err != nil {
		return nil, err
	}
	return JudgeRun(f, run)
}

// JudgeRun is Judge for a caller that has the run's description at hand, perhaps because a full
// disk kept it from being written.
func JudgeRun(f *Folder, run *history.Run) (*Judged, error) {
	logged := meanwhile(func() *serverlog.Log { return serverlog.Read(f.path, run) })
	rep, text, pictures, err := f.judge(run)
	defer logged()
	if rep == nil {
		return nil, err
	}
	j := &Judged{Report: rep}
	if err == nil {
		err = f.write(VerdictFile, text)
	}
	if err == nil {
		j.Facts, j.Beside = f.writeOutputs(run, rep, pictures, logged())
	}
	return j, err
}

// judge has the checkers read the folder. The text is that of verdict.json.
func (f *Folder) judge(run *history.Run) (*checkers.Report, []byte, checkers.Pictures, error) {
	if f.hasLostFaults(run) {
		return nil, nil, nil, &Problem{Msg: f.path + " has no " + history.FaultsFile,
			Hint: "without it, what the faults have caused would be blamed on the cluster; restore the file, or run again"}
	}
	rep, pictures, err := checkers.Judge(f.path, run)
	if err != nil {
		return nil, nil, nil, &Problem{Msg: "reading the records of " + f.path, Err: err,
			Hint: "a damaged record is never passed over, or a verdict would rest on what is missing; restore the file, or run again"}
	}
	f.quoteLogAtStop(run, rep)
	text, err := encodeReport(rep)
	return rep, text, pictures, err
}

// hasLostFaults reports whether a run with faults was copied without their record. A night keeps
// its records in the folders of its rounds.
func (f *Folder) hasLostFaults(run *history.Run) bool {
	if run.Schedule == nil || run.Schedule.Faults == 0 || night.In(f.path) {
		return false
	}
	record := filepath.Join(f.path, history.FaultsFile)
	return !exists(record) && !exists(record+history.Compressed)
}

// Checked is what judging a stored folder again gave.
type Checked struct {
	Report *checkers.Report
	Stored bool // there was a verdict to compare with
	// Same: the stored verdict says what its evidence gives. One that this build judged is the same
	// byte for byte. Another build may word it otherwise and have other checkers, so its verdict is
	// the same where outcomes and findings are.
	Same bool
	// Changes is what another build judged otherwise: "acked-records: was HOLDS, is VIOLATED".
	Changes []string
}

// Check judges a stored folder again and compares the verdict with the stored one. It changes no
// verdict that is there; where none is (the runner was killed before it judged), it writes what
// Judge writes.
func Check(f *Folder) (*Checked, error) {
	stored, err := runfiles.Read(filepath.Join(f.path, VerdictFile))
	if errors.Is(err, fs.ErrNotExist) || f.verdictLags() {
		j, err := Judge(f)
		if j == nil {
			return nil, err
		}
		return &Checked{Report: j.Report}, errors.Join(err, j.Beside)
	}
	if err != nil {
		return nil, &Problem{Msg: "reading the stored verdict", Err: err, Hint: "remove " + VerdictFile + ", and soak check writes it anew"}
	}
	run, err := f.Run()
	if err != nil {
		return nil, err
	}
	rep, text, _, err := f.judge(run)
	if err != nil {
		return nil, err
	}
	c := &Checked{Report: rep, Stored: true, Same: bytes.Equal(text, stored)}
	if c.Same || version.Get().Built(run.Version, run.Commit) {
		return c, nil
	}
	var was checkers.Report
	if err := json.Unmarshal(stored, &was); err != nil {
		return c, nil // no version writes such a file
	}
	c.Changes = changes(&was, rep)
	c.Same = len(c.Changes) == 0
	return c, nil
}

// verdictLags reports whether a night was killed between a round's entry and the verdict on it.
func (f *Folder) verdictLags() bool {
	j, err := night.Read(f.path)
	if err != nil {
		return false
	}
	stored, err := f.Report()
	return err == nil && slices.ContainsFunc(stored.Verdicts, func(v checkers.Verdict) bool {
		return v.Checker == checkers.Coverage && v.Checked == int64(len(j.Done)-1)
	})
}

// changes compares two verdicts on one run: outcomes, of the run and of the checkers that both
// have, and findings by signature.
func changes(was, is *checkers.Report) []string {
	var out []string
	differs := func(what string, a, b checkers.Outcome) {
		if a != b {
			out = append(out, fmt.Sprintf("%s: was %s, is %s", what, a, b))
		}
	}
	differs("the run", was.Outcome, is.Outcome)
	both := map[string]bool{}
	for _, v := range is.Verdicts {
		for _, old := range was.Verdicts {
			if old.Checker == v.Checker {
				both[v.Checker] = true
				differs(v.Checker, old.Outcome, v.Outcome)
			}
		}
	}
	for _, s := range missing(was, is, both) {
		out = append(out, s+": was found, is not")
	}
	for _, s := range missing(is, was, both) {
		out = append(out, s+": is found, was not")
	}
	return out
}

// missing lists the signatures of a's findings that b has not, of the checkers named.
func missing(a, b *checkers.Report, of map[string]bool) []string {
	there := map[checkers.Signature]bool{}
	for _, f := range b.Findings() {
		there[f.Signature] = true
	}
	var out []string
	for _, f := range a.Findings() {
		if of[f.Checker] && !there[f.Signature] {
			out = append(out, f.Signature.String())
		}
	}
	return out
}

// HasReport reports whether the run has been judged.
func (f *Folder) HasReport() bool {
	_, err := os.Stat(filepath.Join(f.path, VerdictFile))
	return err == nil
}

// Report reads the stored verdict.
func (f *Folder) Report() (*checkers.Report, error) {
	b, err := runfiles.Read(filepath.Join(f.path, VerdictFile))
	if err != nil {
		return nil, fmt.Errorf("reading the stored verdict: %w", err)
	}
	var r checkers.Report
	if err := json.Unmarshal(b, &r); err != nil {
		return nil, fmt.Errorf("reading the stored verdict: %w", err)
	}
	return &r, nil
}

// encodeReport is verdict.json: indented, with one newline at the end.
func encodeReport(r *checkers.Report) ([]byte, error) {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	if err := enc.Encode(r); err != nil {
		return nil, fmt.Errorf("encoding the verdict: %w", err)
	}
	return buf.Bytes(), nil
}

// picture is what pictures may be called, so that none lands on a file of the run, or elsewhere.
var picture = regexp.MustCompile(`^[^/\\]+\.(html|svg|png)$`)

// writeOutputs writes all that stands beside the verdict. A part that fails keeps no other back.
// It returns the run's facts, if all of them could be read.
func (f *Folder) writeOutputs(run *history.Run, rep *checkers.Report, pictures checkers.Pictures, log *serverlog.Log) (*report.Facts, error) {
	drawn := meanwhile(func() error { return f.draw(report.Input{Dir: f.path, Run: run, Report: rep, ServerLog: log}) })
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(pictures)) {
		if !picture.MatchString(name) {
			errs = append(errs, fmt.Errorf("a checker's picture has a name that is not allowed: %q", name))
			continue
		}
		errs = append(errs, f.write(name, pictures[name]))
	}
	facts, err := report.ReadFacts(f.path, run)
	all := facts
	if err != nil {
		all, facts, errs = nil, &report.Facts{Faults: facts.Faults}, append(errs, err)
	}
	junit, err := EncodeSuites(suiteOf(run, rep, facts.Faults, time.Duration(facts.Outage.Length())))
	if err == nil {
		err = f.write(JUnitFile, junit)
	}
	errs = append(errs, err, f.write(SummaryFile, summarise(run, rep, facts, log.Groups)), drawn())
	return all, errors.Join(errs...)
}

// meanwhile does something on another core. What it returns waits for the result. A panic comes
// only then, so it cannot cost what the caller writes before.
func meanwhile[T any](do func() T) (result func() T) {
	result = sync.OnceValue(do)
	go func() {
		defer func() { _ = recover() }() // result raises it again
		result()
	}()
	return result
}
