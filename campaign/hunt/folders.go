package hunt

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"

	"soak/checkers"
	"soak/drivers/owner"
	"soak/history/failure"
	"soak/results"
	"soak/results/listing"
	"soak/results/scoreboard"
	"soak/results/track"
)

// This file decides which run folders stay. On another build, or with other settings, the same name
// may stand for another bug, so each keeps an example of its own.

// mostExamples bounds those of a failure for one set of settings, as a nightly hunt has a new build
// each time. They are the very first one, which somebody may have shrunk, and the newest.
const mostExamples = 7

// folder is nil if there is none. Its name comes from a journal or a pod, so only its end counts.
func (p *Plan) folder(name string) *results.Folder {
	name = filepath.Base(name)
	if !filepath.IsLocal(name) || name == "." {
		return nil
	}
	folder, _ := results.Open("", filepath.Join(p.Dir, name)) // somebody may have removed it
	return folder
}

// hasFolder reports whether a run's folder exists. It asks the disk only once for each name.
func (p *Plan) hasFolder(name string) bool {
	if _, isKnown := p.existing[name]; !isKnown {
		p.existing[name] = p.folder(name) != nil
	}
	return p.existing[name]
}

// chooseExamples takes the folder out of each finding that has an example already. It takes it out
// of the outcome too, unless the run has news, or is its part's first without a verdict.
func (p *Plan) chooseExamples(t *Task, o *Outcome) {
	run := p.entryOf(t, o)
	for i := range o.Findings {
		if p.hasExampleFor(&track.Sighting{Finding: o.Findings[i], Run: run}) {
			o.Findings[i].Folder = ""
		}
	}
	hasSurveyed := t.surveys() && o.Learned != nil // that needs no verdict
	lacksVerdict := (o.Verdict == listing.HarnessFailed || o.Verdict == listing.Inconclusive) && !hasSurveyed
	isFirstWithoutVerdict := lacksVerdict && !t.Alone && p.part(t.Part).today.Example == ""
	if !o.isExample() && len(o.Stalls) == 0 && !isFirstWithoutVerdict {
		o.Folder = ""
	}
}

// isExample reports whether the run is kept for any of its findings.
func (o *Outcome) isExample() bool {
	return slices.ContainsFunc(o.Findings, func(f failure.Finding) bool { return f.Folder != "" })
}

// hasExampleFor reports whether a kept run of the same build shows the same failure as a fresh
// sighting, so that the fresh run need not be kept. A kept repeat follows an earlier build's run,
// so it serves only for another repeat. An accepted run serves only for another accepted one, a
// long run for no excerpt, and a small loss for no large one.
func (p *Plan) hasExampleFor(fresh *track.Sighting) bool {
	isRepeat := func(s *track.Sighting) bool { return s.Run.Source == string(repeatPart) }
	serves := func(kept track.Sighting) bool {
		onlyKeptIsRepeat := isRepeat(&kept) && !isRepeat(fresh)
		onlyKeptIsAccepted := p.isAccepted(&kept) && !p.isAccepted(fresh)
		onlyFreshIsShort := fresh.Run.IsExcerpt && !kept.Run.IsExcerpt
		freshLosesMuchMore := scoreboard.IsMuchMore(fresh.Damage.Losses, kept.Damage.Losses)
		if onlyKeptIsRepeat || onlyKeptIsAccepted || onlyFreshIsShort || freshLosesMuchMore {
			return false
		}
		return kept.Run.Build == fresh.Run.Build && p.hasFolder(kept.Folder)
	}
	return slices.ContainsFunc(p.failures(), func(f *trackedFailure) bool {
		return f.IsLike(&fresh.Finding) && slices.ContainsFunc(f.Own, serves)
	})
}

// examples sorts the failures' run folders into needed and spare ones. Each failure needs its
// current example, and for each set of settings its oldest and its newest folders, mostExamples in
// all. A folder may be in both lists, as failures share runs.
func (p *Plan) examples() (needed, spare []string) {
	for _, f := range p.failures() {
		needed = append(needed, f.example.Folder)
		for _, folders := range p.examplesBySettings(f) {
			const mostNewest = mostExamples - 1
			firstOfNewest := max(1, len(folders)-mostNewest)
			oldest, between, newest := folders[:1], folders[1:firstOfNewest], folders[firstOfNewest:]
			needed = slices.Concat(needed, oldest, newest)
			spare = append(spare, between...)
		}
	}
	return needed, spare
}

// examplesBySettings has a failure's run folders that still exist, the oldest first.
func (p *Plan) examplesBySettings(f *trackedFailure) map[string][]string {
	folders := map[string][]string{}
	for _, s := range f.Own {
		if p.hasFolder(s.Folder) {
			folders[s.Run.Settings] = append(folders[s.Run.Settings], s.Folder)
		}
	}
	return folders
}

// removeRuns removes these run folders and the spare examples. It keeps any that is still the
// example of a failure, a stall, a row of the suite, or a part's run without a verdict.
func (p *Plan) removeRuns(names ...string) {
	needed, spare := p.examples()
	for _, run := range p.stalls {
		if !run.isCleanElsewhere {
			needed = append(needed, run.folders()...)
		}
	}
	for _, run := range p.groups {
		needed = append(needed, run.folders()...)
	}
	for _, part := range p.parts {
		needed = append(needed, part.today.Example)
	}
	for _, name := range slices.Concat(names, spare) {
		if folder := p.folder(name); folder != nil && !slices.Contains(needed, name) {
			_ = results.Remove(folder) // the next hunt tries again
			p.existing[name] = false
		}
	}
}

// removeRunsWithoutVerdict removes the folder that the last hunt has kept for each part, as its
// example of a run without a verdict.
func (p *Plan) removeRunsWithoutVerdict() {
	var names []string
	for _, part := range p.parts {
		names = append(names, part.today.Example)
		part.today.Example = ""
	}
	p.removeRuns(names...)
}

// ownMark is a file in the folder of each run that a hunt has begun on this machine. It has the
// testedServer. The journal names a run only at its end, and a user may put other runs into the
// hunt's folder.
const ownMark = "made-by-hunt"

func markAsOwn(dir, runID string, server testedServer) {
	const inName = 8 // a folder's name has so many digits of the id
	folder, err := results.Open(dir, runID[:min(len(runID), inName)])
	if err != nil {
		return
	}
	text, _ := json.Marshal(server)                                      // it has only strings
	_ = os.WriteFile(filepath.Join(folder.Path(), ownMark), text, 0o644) // without it, the folder only stays
}

// markedServer reads which build and settings a run has tested, from the mark that a hunt has left
// in its folder. It is zero if there is no readable mark.
func markedServer(folder *results.Folder) (server testedServer) {
	text, _ := os.ReadFile(filepath.Join(folder.Path(), ownMark))
	_ = json.Unmarshal(text, &server) // a run whose build is unknown counts for none
	return server
}

// adoptOrphans looks at the runs that the journal lacks, as a hunt was killed, or an older journal
// was restored. Their violations count for the build that made them.
func (p *Plan) adoptOrphans() error {
	folders, err := results.Folders(p.Dir)
	if err != nil {
		return err
	}
	for _, folder := range folders {
		if p.journaled[folder.Name()] {
			continue
		}
		if err := p.adopt(folder, markedServer(folder)); err != nil {
			return err
		}
	}
	return nil
}

// adopt judges a run that the journal lacks. If it is violated, the journal gets its findings, for
// the build in its mark; otherwise it is removed. A run without a mark is a user's, and is left
// alone, as is one that is still under way.
func (p *Plan) adopt(folder *results.Folder, server testedServer) error {
	run, err := folder.Run()
	if server.Build == "" || err != nil || owner.Alive(run.ID) {
		return nil
	}
	report, _ := folder.Report()
	if report == nil { // it was killed too
		if judged, _ := results.Judge(folder); judged != nil {
			report = judged.Report
		}
	}
	if report == nil || report.WithoutSettings().Outcome != checkers.Violated {
		p.removeRuns(folder.Name())
		return nil
	}
	o := Outcome{Verdict: Interrupted}
	o.Observation = failure.Observation{Build: server.Build, Settings: server.Settings, Scenario: run.Scenario, Folder: folder.Name()}
	o.Findings = outcomeOf(folder, report).Findings
	return p.recordRun(&Task{Part: repeatPart}, &o)
}
