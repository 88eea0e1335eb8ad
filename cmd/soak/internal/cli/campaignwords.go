package cli

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"soak/campaign"
	"soak/cmd/soak/internal/show"
	"soak/history/failure"
	"soak/internal/input/shard"
	"soak/internal/text/english"
	"soak/internal/text/hinted"
	"soak/internal/text/shell"
	"soak/results/known"
	"soak/results/listing"
	"soak/results/narrate"
)

// This file has what simulated campaigns and those on a profile print alike.

func count(n int, word string) string { return show.Plural(int64(n), word) }

const holdsHead, acceptedHead = "HOLDS", "ACCEPTED"

// campaignSummary is what came of any campaign.
type campaignSummary struct {
	env     *env
	seeds   *campaign.SeedTally
	verdict listing.Verdict
	dir     string
	shard   shard.Part
	lacking string        // why merged shards or pods have not given all results
	took    time.Duration // this call
	early   bool
}

// gapsOf turns the reason why some results are lacking into a gap, which keeps a campaign from
// passing. The reason "" means that nothing is lacking.
func gapsOf(lacking string) []failure.Gap {
	if lacking == "" {
		return nil
	}
	return []failure.Gap{{What: lacking}}
}

// head is the verdict with which the summary begins.
func (s campaignSummary) head() string {
	switch {
	case s.verdict == listing.Violated:
		return "VIOLATED"
	case s.verdict != listing.Holds:
		return "INCONCLUSIVE"
	case s.early:
		return "ENDED EARLY, holds so far"
	case !s.shard.Whole(): // one shard alone must not read as a pass
		return "NOTHING FOUND"
	case s.seeds.HeldByAcceptance() > 0:
		return acceptedHead
	}
	return holdsHead
}

// exitCode is that of the verdict, adjusted for a single shard and for a stop by a signal.
func (s campaignSummary) exitCode() int {
	code := shardExit(s.shard, s.verdict.ExitCode())
	return s.env.stop.or(code)
}

// folder is the path of the run with this folder name. It is "" for "", a run that was not kept.
func (s campaignSummary) folder(name string) string {
	if name == "" {
		return ""
	}
	return filepath.Join(s.dir, name)
}

// findings are what a campaign's line of progress says of its faults and failures.
func findings(t *campaign.SeedTally) string {
	failing := slices.DeleteFunc(t.Rows(), func(row *campaign.Row) bool { return row.By != "" })
	if t.Failed == 0 && len(failing) == 0 {
		return count(t.Faults, "fault")
	}
	return fmt.Sprintf("%s, %s violated, %s", count(t.Faults, "fault"), count(t.Failed, "seed"), count(len(failing), "failure"))
}

// summary says what the seeds have shown. others are the failures that belong to no seed. Of
// such failures that are accepted, only the harms are given.
func (s campaignSummary) summary(others []failure.Finding, acceptedHarms []failure.Rank) narrate.Summary {
	harms := slices.Clone(acceptedHarms)
	var failing, accepted []string
	for _, f := range others {
		harms, failing = append(harms, f.Rank), append(failing, f.Sentence)
	}
	for _, row := range s.seeds.Rows() {
		harms = append(harms, row.Rank)
		text := fmt.Sprintf("%s occurred in %s", row.Words(), count(len(row.Seeds), "seed"))
		if row.By == "" {
			failing = append(failing, text+": "+row.Sentence)
		} else {
			accepted = append(accepted, text+".")
		}
	}
	o := s.seeds.Outcomes()
	byAcceptance := s.seeds.HeldByAcceptance()
	headline := narrate.Shares("seed", narrate.Share{Count: o.Violated, Did: "was violated"},
		narrate.Share{Count: o.Inconclusive, Did: "was inconclusive"}, narrate.Share{Count: byAcceptance, Did: "had only accepted failures"},
		narrate.Share{Count: o.Holds - byAcceptance, Did: "held"})
	head := s.head()
	if head == holdsHead && len(acceptedHarms) > 0 {
		head = acceptedHead
	}
	sum := narrate.Series(s.verdict, head, headline, harms)
	sum.AddFailures(failing)
	sum.Add(narrate.Harm, "accepted", strings.Join(accepted, " "))
	if !s.shard.Whole() {
		sum.Add(narrate.Caveat, "part", "This is "+s.shard.Words()+".")
	}
	if s.lacking != "" {
		sum.Add(narrate.Caveat, "gap", "This is not the whole campaign: "+s.lacking+".")
	}
	sum.Add(narrate.Caveat, "undecided", s.seeds.Undecided())
	s.addReasons(&sum)
	sum.AddCaveats("seed", int64(o.LeftOut), int64(o.Excused), s.seeds.ExcusedCases())
	return sum
}

// addReasons gives the most frequent reasons for inconclusive runs, and counts the others.
func (s campaignSummary) addReasons(sum *narrate.Summary) {
	runsOfRarerReasons := 0
	for i, r := range s.seeds.Reasons() {
		if i >= campaign.MostKept {
			runsOfRarerReasons += r.Runs
			continue
		}
		example := fmt.Sprint("seed ", r.Seed)
		if r.Folder != "" {
			example += " in " + s.folder(r.Folder)
		}
		sum.Add(narrate.Caveat, "gap", fmt.Sprintf("%s had no verdict for this reason (see %s): %s: %s", count(r.Runs, "run"), example, r.Checker, r.What))
	}
	if runsOfRarerReasons > 0 {
		sum.Add(narrate.Caveat, "gap", count(runsOfRarerReasons, "run")+" had no verdict for rarer reasons, which --json lists.")
	}
}

func (s campaignSummary) advice(sum narrate.Summary) string {
	isAccepted := func(row narrate.Row) bool { return row.Label == "accepted" }
	switch {
	case s.verdict == listing.Violated:
		return "Read how it happened with soak explain. Each failure has its commands above."
	case s.early:
		return "Run the same command again to continue."
	case !s.shard.Whole():
		return "Join all shards with soak merge for the verdict."
	case s.verdict != listing.Holds:
		return "Close the gaps above, and run again. soak explain says what a run lacked."
	case s.seeds.Outcomes().Accepted > 0, slices.ContainsFunc(sum.Rows, isAccepted):
		return "Fix what is accepted before its entry expires."
	}
	return "This campaign has found nothing to fix."
}

// end prints the summary, after the details that details prints. With -q, it prints only one line.
// worstRun is the folder of the run to explain, or "".
func (s campaignSummary) end(sum narrate.Summary, worstRun string, details func()) {
	e := s.env
	if e.quiet {
		e.print("%s\n", show.OneLine(e.style(), sum, ""))
		return
	}
	if o := s.seeds.Outcomes(); o.Excused > 0 && e.isVerbose() {
		e.printLine("seeds by excuse: %s", byChecker(o.ByExcuse))
	}
	details()
	e.print("\n")
	sum.Add(narrate.Limit, "what to do", s.advice(sum))
	var links []string
	if worstRun != "" && s.verdict == listing.Violated {
		links = append(links, e.commandLink("explain:", "explain", worstRun))
	}
	e.printSummary(sum, append(links, show.Link(e.style(), "folder:", s.dir)))
}

// printRow prints one failure of the campaign. titleSuffix is appended to its first line.
// exampleLabel introduces the violation that is shown as an example, and says which seed had it.
func (s campaignSummary) printRow(row *campaign.Row, titleSuffix, exampleLabel string) {
	e := s.env
	e.print("\n")
	e.printLine("%s in %s%s", row.Words(), count(len(row.Seeds), "seed"), titleSuffix)
	if row.KnownBug != "" {
		e.printLine("  known bug: %s", row.KnownBug)
	}
	if row.By != "" {
		e.printLine("  accepted: %s", row.By)
	} else if row.Refused != "" {
		e.printLine("  not accepted: %s", row.Refused)
	}
	if e.isVerbose() {
		if len(row.Places) > 1 {
			e.printLine("  seeds by place: %s", byChecker(row.Places))
		}
		if len(row.Also) > 0 {
			e.printLine("  seeds that also broke: %s", byChecker(row.Also))
		}
		exampleLabel += ": " + row.Signature()
	}
	e.printLine("  %s", exampleLabel)
	e.failureWords(&row.Finding)
}

func (e *env) failureWords(f *campaign.Finding) {
	e.printLine("  %s", f.Sentence)
	if f.Sequel != "" {
		e.printLine("  then %s", f.Sequel)
	}
}

// printAcceptHint prints the command that accepts the failures, if the campaign was violated.
func (s campaignSummary) printAcceptHint() {
	if s.verdict == listing.Violated {
		s.env.print("\nto accept these failures: %s, then add --known %s\n", shell.Command(append(s.env.program(), "accept", s.dir)...), defaultKnownFile)
	}
}

// commonObject returns the part of the --json output that all kinds of campaign share. Each of
// failures is made by rowObject.
func (s campaignSummary) commonObject(failures []map[string]any) map[string]any {
	reasons := []map[string]any{}
	for _, r := range s.seeds.Reasons() {
		reasons = append(reasons, map[string]any{"checker": r.Checker, "what": r.What, "count": r.Runs, "seed_text": seedText(r.Seed), "folder": s.folder(r.Folder)})
	}
	object := map[string]any{
		"type": "campaign", "seeds": s.seeds.Seeds, "failed": s.seeds.Failed, "outcomes": s.seeds.Outcomes(), "faults": s.seeds.Faults,
		"took_seconds": s.took.Seconds(), "reasons": reasons, "failures": failures,
	}
	setIfAny(object, "shard", s.shard.String())
	setIfAny(object, "missing_why", s.lacking)
	return object
}

// rowObject is one failure in the --json output. folder is that of the run that shows it.
func rowObject(row *campaign.Row, folder string) map[string]any {
	object := map[string]any{
		"failure": row.ID, "checker": row.Checker, "kind": row.Kind, "place": row.Place, "sentence": row.Sentence, "sequel": row.Sequel,
		"seed": row.Seed, "seed_text": seedText(row.Seed), "count": len(row.Seeds), "also": row.Also, "folder": folder,
	}
	setIfAny(object, "cause", row.Cause)
	setIfAny(object, "request", row.Request)
	setIfAny(object, "known_bug", row.KnownBug)
	setIfAny(object, "accepted", row.By)
	setIfAny(object, "refused", row.Refused)
	return object
}

// setIfAny sets the key, unless the value is the zero of its type.
func setIfAny[T comparable](object map[string]any, key string, value T) {
	var zero T
	if value != zero {
		object[key] = value
	}
}

// campaignKnown reads the file of --known for a campaign. Without that flag, nothing is accepted.
func (e *env) campaignKnown(fs *pflag.FlagSet) (k campaign.Known, err error) {
	if !fs.Changed("known") {
		return k, nil
	}
	path := fs.Lookup("known").Value.String()
	if path == "" {
		return k, usage("--known has an empty value", "add it; a variable that is not set gives nothing")
	}
	k.Now = time.Now()
	k.File, err = known.Load(path, k.Now)
	if err != nil {
		return k, err
	}
	for _, warning := range k.File.Warnings {
		e.note("%s", warning)
	}
	return k, nil
}

// resumeHint is the hint of a campaign in dir that an error has stopped.
func resumeHint(dir string, err error) string {
	return cmp.Or(hinted.Hint(err), "what was done is in "+filepath.Join(dir, campaign.JournalFile)+"; the same command continues")
}

// byChecker lists counts: "progress 2, recovery 1".
func byChecker[K ~string](counts map[K]int) string {
	counted := func(c K) string { return fmt.Sprintf("%s %d", c, counts[c]) }
	return english.Join(slices.Sorted(maps.Keys(counts)), ", ", counted)
}
