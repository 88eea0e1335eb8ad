package cli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"soak/campaign"
	"soak/campaign/clusters"
	"soak/cmd/soak/internal/show"
	"soak/history/failure"
	"soak/internal/text/english"
	"soak/internal/text/shell"
	"soak/results/narrate"
	"soak/results/words"
)

// profileProgress prints a line for a run, or says what the journal held.
func (e *env) profileProgress(t *clusters.Tally, last *clusters.Result, wanted uint64, took time.Duration) {
	if last == nil {
		if t.Seeds > 0 {
			e.say("note: going on after %s", count(t.Seeds, "seed"))
		}
		if t.Swept != nil {
			e.say("%s", sweptWords(t.Swept))
		}
		if t.Extremes != nil {
			e.say("%s; one pass has %s", triedWords(t.Extremes), count(t.Extremes.Trials, "seed"))
		}
		return
	}
	judged := t.Known.Judge(last.Seen())
	why := judged.Gap.What
	for i, f := range slices.Backward(last.Seen().Findings) { // the worst is the first
		if judged.Decisions[i].By == "" {
			why = f.Words()
		}
	}
	if why != "" {
		why = " (" + show.Cut(why, 160) + ")"
	}
	seeds := count(t.Seeds, "seed")
	if wanted > 0 {
		seeds = fmt.Sprintf("%d of %d seeds", t.Seeds, wanted)
	}
	if t.Swept != nil {
		seeds = sweptWords(t.Swept)
	}
	if t.Extremes != nil {
		seeds = triedWords(t.Extremes)
	}
	e.say("%s  seed %d: %s%s; %s, %s",
		took.Round(time.Second), last.Seed, judged.Verdict, why, seeds, findings(&t.SeedTally))
}

// profileSummary is what came of a campaign on a profile.
type profileSummary struct {
	campaignSummary
	*clusters.Ending
	software string
	again    func(*campaign.Row) []string // the command for a failure that no folder has
}

// conclude decides the campaign's verdict, prints the summary, and returns the exit code. A
// campaign counts as ended early if crash points or extreme values are left to try.
func (s profileSummary) conclude() int {
	pointsLeft := s.Swept != nil && s.Swept.Left > 0
	// A single shard tries only its share of the values.
	valuesLeft := s.Extremes != nil && s.Extremes.Tried() < s.Extremes.Values && s.shard.Whole()
	s.early = s.early || pointsLeft || valuesLeft
	// The summary that all kinds of campaign share needs the tally and the folder of the runs.
	s.seeds, s.dir = &s.SeedTally, s.env.out
	s.verdict = s.Verdict(gapsOf(s.lacking))
	if s.env.json {
		s.env.printJSON(s.profileObject())
	} else {
		s.print()
	}
	return s.exitCode()
}

func (s profileSummary) server() string {
	return strings.TrimSpace(s.software + " " + s.Release)
}

func (s profileSummary) print() {
	sum := s.summary(s.outsideSeeds(), s.acceptedHarms())
	for _, u := range s.Unsafe {
		if by := s.AcceptedSetting(u); by != "" {
			sum.Add(narrate.Harm, "accepted", u.Brief()+": "+by)
		}
	}
	if s.ViolatedSurvey != "" && !s.SurveyFails {
		sum.Add(narrate.Harm, "accepted", "A run without faults had accepted failures: "+s.folder(s.ViolatedSurvey))
	}
	s.addSweep(&sum)
	s.addExtremes(&sum)
	if s.Unfit > 0 {
		const text = "The next run needs about %s, more than was left of --time. The same command continues."
		sum.Add(narrate.Limit, "time", fmt.Sprintf(text, s.Unfit.Round(time.Second)))
	}
	sum.Add(narrate.Main, "tested", fmt.Sprintf("In %s, Soak made %s on %s, with %s.",
		words.Duration(s.Took), count(s.AllRuns(), "run"), s.server(), count(s.Faults, "fault")))
	var worstRun string
	if rows := s.Rows(); len(rows) > 0 && rows[0].By == "" {
		worstRun = s.folder(rows[0].Folder)
	}
	s.end(sum, worstRun, s.printDetails)
}

// acceptedHarms has the ranks of the accepted failures of the settings and the survey.
func (s profileSummary) acceptedHarms() (harms []failure.Rank) {
	for _, u := range s.Unsafe {
		if s.AcceptedSetting(u) != "" {
			harms = append(harms, failure.UnsafeSetting)
		}
	}
	if s.ViolatedSurvey != "" && !s.SurveyFails {
		harms = append(harms, failure.UnknownHarm)
	}
	return harms
}

// outsideSeeds returns the unaccepted failures of the settings, the survey and single crash points.
func (s profileSummary) outsideSeeds() (all []failure.Finding) {
	for _, u := range s.Unsafe {
		if s.AcceptedSetting(u) == "" {
			all = append(all, failure.Finding{Rank: failure.UnsafeSetting, Sentence: u.Brief() + ": " + u.Remedy()})
		}
	}
	if s.SurveyFails {
		all = append(all, failure.Finding{Sentence: "A run without faults was violated: " + s.folder(s.ViolatedSurvey)})
	}
	if s.Swept != nil {
		for _, p := range s.Swept.Failed {
			if p.By == "" {
				all = append(all, failure.Finding{Rank: p.Rank, Sentence: fmt.Sprintf("%s occurred at %s: %s", p.Words(), p.Point, p.Sentence)})
			}
		}
	}
	return all
}

// printDetails prints each failure with its commands, and with --verbose what the runs covered.
func (s profileSummary) printDetails() {
	if e := s.env; e.isVerbose() && s.AllRuns() > 0 {
		e.printLine("runs: %s", byChecker(s.Runs))
		e.printLine("confirmed faults: %s", cmp.Or(byChecker(s.FaultsByKind), "none"))
		if len(s.LatePairs) > 0 {
			e.printLine("late messages: %s of message and transition; --json lists them", count(len(s.LatePairs), "pair"))
		}
		if s.Extremes != nil {
			e.printLine("extremes: %s", byChecker(s.Extremes.Outcomes))
		}
	}
	s.printSurvey()
	s.printUntested()
	for _, row := range s.Rows() {
		s.printFailure(row)
	}
	s.printFailedPoints()
	s.printAcceptHint()
}

// printSurvey tells the user if the survey broke a guarantee, and how to explain that run. The
// survey is the run without faults with which a campaign begins.
func (s profileSummary) printSurvey() {
	if s.ViolatedSurvey == "" {
		return
	}
	run := "the first start, without faults,"
	if s.Swept != nil { // in a sweep of crash points, the survey records the calls to crash at
		run = "the run that showed the calls"
	}
	outcome := "had accepted failures"
	if s.SurveyFails { // some of its failures are not accepted
		outcome = "was violated"
	}
	s.env.printLine("%s %s: %s", run, outcome, shell.Command(append(s.env.program(), "explain", s.folder(s.ViolatedSurvey))...))
}

// mostSeedsNamed keeps a frequent failure's line short.
const mostSeedsNamed = 10

// printFailure prints a failure with its seeds, how often the runs of its example seed showed it,
// and the commands that explain and reproduce it.
func (s profileSummary) printFailure(row *campaign.Row) {
	var seeds []string
	for _, seed := range row.Seeds {
		seeds = append(seeds, seedText(seed))
	}
	repeats := s.Repeats(row)
	example := fmt.Sprintf("seed %d showed in %d of %s", row.Seed, repeats.Shown, count(s.RunsOf(row.Seed), "run"))
	if repeats.Unjudged > 0 {
		example += fmt.Sprintf(", %d without a verdict", repeats.Unjudged)
	}
	s.printRow(row, ": "+english.Some(seeds, mostSeedsNamed), example)
	s.printCommands(row)
}

// printCommands says what to do with a failure's first run.
func (s profileSummary) printCommands(row *campaign.Row) {
	e := s.env
	if row.Folder == "" {
		e.print("  the run's folder was lost with its pod\n")
	} else {
		e.print("  explain: %s\n", shell.Command(append(e.program(), "explain", s.folder(row.Folder))...))
	}
	e.print("  reproduce: %s\n", s.reproducing(row))
}

// profileObject is the --json output of a campaign on a profile.
func (s profileSummary) profileObject() map[string]any {
	failures := []map[string]any{}
	for _, row := range s.Rows() {
		rowJSON := rowObject(row, s.folder(row.Folder))
		repeats := s.Repeats(row)
		maps.Copy(rowJSON, map[string]any{"runs": s.RunsOf(row.Seed), "shown": repeats.Shown, "unjudged": repeats.Unjudged, "reproduce": s.reproducing(row)})
		failures = append(failures, rowJSON)
	}
	inconclusive := map[string]int{} // runs by checker
	for _, r := range s.Reasons() {
		inconclusive[r.Checker] += r.Runs
	}
	object := s.commonObject(failures)
	maps.Copy(object, map[string]any{
		"server": s.server(), "runs": s.Runs, "run_seconds": s.Took.Seconds(), "faults_by_kind": s.FaultsByKind, "inconclusive": inconclusive,
	})
	setIfAny(object, "violated_survey", s.folder(s.ViolatedSurvey))
	setIfAny(object, "crash_points", s.sweptObject())
	setIfAny(object, "extremes", s.Extremes)
	if len(s.Unsafe) > 0 {
		object["unsafe_settings"] = s.Unsafe
	}
	if len(s.LatePairs) > 0 {
		object["late_pairs"] = s.LatePairs
	}
	return object
}

// reproducing repeats a failure's seed if no folder has the failure.
func (s profileSummary) reproducing(row *campaign.Row) string {
	return cmp.Or(s.env.reproducing(s.folder(row.Folder), row.ID), shell.Command(s.again(row)...))
}
