package cli

import (
	"cmp"
	"slices"
	"strings"

	"soak/history/kafkabugs"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/exitcode"
	"soak/internal/text/hinted"
)

// listKafkaBugs prints the known bugs of a release.
func (e *env) listKafkaBugs(release string, names []string) (int, error) {
	if len(names) > 0 {
		return 0, usage("--release lists all bugs of a release, and takes no NAME", "leave out one of them")
	}
	if err := kafkarelease.CheckApache(release); err != nil {
		return 0, exitcode.Wrap(exitUsage, "--release", err, hinted.Hint(err))
	}
	entries := []entry{{row: []string{"BUG", "HARM", "FIXED IN", "WHAT HAPPENS"}}}
	for _, b := range kafkabugs.InRelease(release) {
		entries = append(entries, entry{b, []string{b.ID, b.Harm.Words(), cmp.Or(strings.Join(b.FixedIn, ", "), "-"), b.What}})
	}
	return e.list(entries)
}

// showKafkaBug prints all that is known of one.
func (e *env) showKafkaBug(id string) (int, error) {
	b, found := kafkabugs.Find(id)
	switch {
	case !found && strings.HasPrefix(strings.ToUpper(id), "KAFKA-"):
		return 0, usage("Soak's table has no bug "+quoted(id), "soak bugs --release "+kafkarelease.Example+" lists those that Soak finds")
	case !found:
		return 0, usage("unknown bug "+quoted(id), didYouMean(id, slices.Concat(bugNames(), kafkabugs.IDs()), "soak bugs lists them"))
	case e.json:
		return exitHolds, e.printJSON(b)
	}
	since := b.Since
	if !b.IsRegression && !strings.HasPrefix(since, "any") {
		since += "; older releases may have it too"
	}
	return exitHolds, e.table([][]string{
		{"bug", b.ID},
		{"what happens", b.What},
		{"harm", b.Harm.Words()},
		{"it needs", b.NeedsWords()},
		{"since", since},
		{"fixed in", cmp.Or(strings.Join(b.FixedIn, ", "), "no release")},
		{"workaround", cmp.Or(b.Workaround, "none is known")},
		{"to see it", strings.TrimSuffix("soak "+b.Command+", "+b.Note, ", ")},
	})
}
