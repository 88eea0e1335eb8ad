package cli

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"soak/campaign"
	"soak/campaign/servers"
	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/internal/shard"
	"soak/internal/shell"
)

// profileProgress prints a line for a run, or says what the journal held.
func (e *env) profileProgress(t *servers.Tally, last *servers.Result, wanted uint64, took time.Duration) {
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
	why := last.Gap.What
	if len(last.Failures) > 0 {
		roots, _ := campaign.Identify(last.Failures)
		why = roots[0].Identity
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
		took.Round(time.Second), last.Seed, last.Outcome, why, seeds, findings(t.AllFaults(), t.Failed, len(t.Groups)))
}

// profileSummary is what came of a campaign on a profile.
type profileSummary struct {
	*servers.Ending
	env      *env
	software string
	again    func(*servers.Group) []string // the command for a failure that no folder has
	shard    shard.Part
	lacking  string        // of merged shards
	took     time.Duration // this call
	early    bool
}

func (s profileSummary) server() string {
	return strings.TrimSpace(s.software + " " + s.Release)
}

func (s profileSummary) head() string {
	pointsLeft := s.Swept != nil && s.Swept.Left > 0
	valuesLeft := s.Extremes != nil && s.Extremes.Tried() < s.Extremes.Values && s.shard.Whole()
	return campaignHead(s.exit(), s.early || pointsLeft || valuesLeft, s.shard)
}

func (s profileSummary) folder(name string) string {
	if name == "" {
		return ""
	}
	return filepath.Join(s.env.out, name)
}

func (s profileSummary) print() {
	e := s.env
	if e.json {
		e.printJSON(s.object())
		return
	}
	head := s.head() + "  "
	for _, u := range s.Unsafe {
		e.printLine("%sunsafe setting: %s: %s", head, u.Brief(), u.Remedy())
		head = ""
	}
	e.printLine("%s%s on %s: %s; %s in %s, %s", head, count(s.Seeds, "seed"), s.server(), s.Outcomes(),
		count(s.AllRuns(), "run"), long(s.Took), findings(s.AllFaults(), s.Failed, len(s.Groups)))
	e.printShard(s.shard, s.lacking)
	if s.Swept != nil {
		e.printLine("crash points: %s", sweptWords(s.Swept))
	}
	if s.Extremes != nil {
		s.printExtremes()
	}
	if s.AllRuns() > 0 {
		e.printLine("runs: %s", byChecker(s.outcomes()))
	}
	e.campaignExcuses(s.Outcomes())
	if s.ViolatedSurvey != "" {
		run := "the first start, without faults,"
		if s.Swept != nil {
			run = "the run that showed the calls"
		}
		e.printLine("%s was violated: %s", run, shell.Command(append(e.program(), "explain", s.folder(s.ViolatedSurvey))...))
	}
	if len(s.Faults) > 0 {
		e.printLine("confirmed faults: %s", byChecker(s.Faults))
	}
	if len(s.LatePairs) > 0 {
		e.printLine("late messages: %s of message and transition; --json lists them", count(len(s.LatePairs), "pair"))
	}
	if s.Unfit > 0 {
		e.printLine("the next run needs about %s, more than was left of --time; the same command continues", s.Unfit.Round(time.Second))
	}
	if s.Swept != nil {
		s.printUntested()
		defer s.printFailedPoints()
	}
	if len(s.Reasons) > 0 {
		e.print("\nruns without a verdict\n")
	}
	for _, r := range s.Reasons {
		e.printLine("  %s, first with seed %d: %s: %s", count(r.Runs, "run"), r.Seed, r.Checker, show.Cut(r.What, 400))
		if r.Folder != "" {
			e.printLine("    folder: %s", s.folder(r.Folder))
		}
	}
	for _, g := range s.Groups {
		s.printGroup(g)
	}
}

func (s profileSummary) outcomes() map[string]int {
	out := map[string]int{}
	for outcome, n := range s.Runs {
		out[string(outcome)] = n
	}
	return out
}

// mostSeedsNamed keeps a frequent failure's line short.
const mostSeedsNamed = 10

func (s profileSummary) printGroup(g *servers.Group) {
	e := s.env
	var seeds []string
	for _, seed := range g.Seeds[:min(len(g.Seeds), mostSeedsNamed)] {
		seeds = append(seeds, seedText(seed))
	}
	if len(g.Seeds) > mostSeedsNamed {
		seeds = append(seeds, "…")
	}
	e.print("\n")
	e.printLine("%s in %s: %s", g.Identity, count(len(g.Seeds), "seed"), strings.Join(seeds, ", "))
	if len(g.Seeds) > 1 {
		e.printLine("  seeds by place: %s", byChecker(g.Places))
	}
	e.alsoBroke(g.Also)
	often := fmt.Sprintf("showed in %d of %s", g.Shown, count(g.Runs, "run"))
	if g.Unjudged > 0 {
		often += fmt.Sprintf(", %d without a verdict", g.Unjudged)
	}
	e.printLine("  seed %d %s: %s", g.Seed, often, g.Signature())
	e.failureWords(g.Failure)
	s.printCommands(g)
}

// printCommands says what to do with a group's first run.
func (s profileSummary) printCommands(g *servers.Group) {
	e := s.env
	if g.Folder == "" {
		e.print("  the run's folder was lost with its pod\n")
	} else {
		e.print("  explain: %s\n", shell.Command(append(e.program(), "explain", s.folder(g.Folder))...))
	}
	e.print("  reproduce: %s\n", s.reproducing(g))
}

// profileCampaignJSON has the names of the simulator's campaign for what both have.
type profileCampaignJSON struct {
	Type         string         `json:"type"`
	Server       string         `json:"server"`
	Seeds        int            `json:"seeds"`
	Failed       int            `json:"failed"`
	Runs         map[string]int `json:"runs"`
	RunSeconds   float64        `json:"run_seconds"`
	TookSeconds  float64        `json:"took_seconds"`
	Faults       int            `json:"faults"`
	FaultsByKind map[string]int `json:"faults_by_kind"`
	Inconclusive map[string]int `json:"inconclusive"`
	Reasons      []reasonJSON   `json:"reasons"`
	Failures     []groupJSON    `json:"failures"`

	Unsafe []history.UnsafeSetting `json:"unsafe_settings,omitempty"`

	Outcomes       campaign.Outcomes      `json:"outcomes"`                  // of the seeds
	ViolatedSurvey string                 `json:"violated_survey,omitempty"` // its folder
	CrashPoints    *sweptJSON             `json:"crash_points,omitempty"`
	Extremes       *servers.SweptExtremes `json:"extremes,omitempty"`
	LatePairs      map[string]int         `json:"late_pairs,omitempty"`
	Shard          string                 `json:"shard,omitempty"`
	MissingWhy     string                 `json:"missing_why,omitempty"` // of merged shards
}

type reasonJSON struct {
	campaign.Gap
	Count    int    `json:"count"`
	SeedText string `json:"seed_text"`
	Folder   string `json:"folder"`
}

type groupJSON struct {
	Failure   string         `json:"failure"`
	Checker   string         `json:"checker"`
	Kind      string         `json:"kind"`
	Place     string         `json:"place"`
	Sentence  string         `json:"sentence"`
	Sequel    string         `json:"sequel"`
	Seed      uint64         `json:"seed"`
	SeedText  string         `json:"seed_text"`
	Count     int            `json:"count"`
	Also      map[string]int `json:"also"`
	Folder    string         `json:"folder"`
	Runs      int            `json:"runs"`
	Shown     int            `json:"shown"`
	Unjudged  int            `json:"unjudged"`
	Reproduce string         `json:"reproduce"`
}

func (s profileSummary) object() profileCampaignJSON {
	o := profileCampaignJSON{
		Type: "campaign", Server: s.server(), Seeds: s.Seeds, Failed: s.Failed, Runs: s.outcomes(), RunSeconds: s.Took.Seconds(), TookSeconds: s.took.Seconds(),
		Faults: s.AllFaults(), FaultsByKind: s.Faults, Inconclusive: map[string]int{}, Reasons: []reasonJSON{}, Failures: []groupJSON{},
		Outcomes: s.Outcomes(), ViolatedSurvey: s.folder(s.ViolatedSurvey), CrashPoints: s.sweptObject(),
		Shard: s.shard.String(), MissingWhy: s.lacking, Extremes: s.Extremes, LatePairs: s.LatePairs, Unsafe: s.Unsafe,
	}
	for _, r := range s.Reasons {
		o.Inconclusive[r.Checker] += r.Runs
		o.Reasons = append(o.Reasons, reasonJSON{r.Gap, r.Runs, seedText(r.Seed), s.folder(r.Folder)})
	}
	for _, g := range s.Groups {
		o.Failures = append(o.Failures, groupJSON{
			Failure: g.Identity, Checker: g.Checker, Kind: g.Kind, Place: g.Place, Sentence: g.Sentence, Sequel: g.Sequel, Seed: g.Seed, SeedText: seedText(g.Seed),
			Count: len(g.Seeds), Also: g.Also, Folder: s.folder(g.Folder), Runs: g.Runs, Shown: g.Shown, Unjudged: g.Unjudged,
			Reproduce: s.reproducing(g),
		})
	}
	return o
}

// reproducing repeats a group's seed if no folder has its failure.
func (s profileSummary) reproducing(g *servers.Group) string {
	if line := s.env.reproducing(filepath.Join(s.env.out, g.Folder), g.Class); line != "" && g.Folder != "" {
		return line
	}
	return shell.Command(s.again(g)...)
}
