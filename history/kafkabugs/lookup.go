package kafkabugs

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"soak/history"
	"soak/history/failure"
)

// Entry is a bug as people look it up.
type Entry struct {
	ID    string       `json:"id"`
	What  string       `json:"what"`
	Harm  failure.Rank `json:"harm"`
	Needs []Need       `json:"needs"`
	// Since is the oldest release that is known to have it. IsRegression says that earlier ones do
	// not.
	Since        string   `json:"since"`
	IsRegression bool     `json:"regression,omitempty"`
	FixedIn      []string `json:"fixed_in,omitempty"`
	Workaround   string   `json:"workaround,omitempty"`
	// Command has the arguments of soak that show it, and Note what else that takes.
	Command string `json:"command"`
	Note    string `json:"note,omitempty"`
}

// NeedsWords complete "it needs".
func (e Entry) NeedsWords() string {
	var words []string
	for _, need := range e.Needs {
		words = append(words, string(need))
	}
	return strings.Join(words, ", and ")
}

// markdownLink is a link of the manual in a row's words.
var markdownLink = regexp.MustCompile(`\[([^]]*)]\([^)]*\)`)

// Entry describes the bug without the manual's markup.
func (b Bug) Entry() Entry {
	plain := func(text string) string {
		return strings.ReplaceAll(markdownLink.ReplaceAllString(text, "$1"), "`", "")
	}
	return Entry{
		ID: b.ID, What: plain(b.What), Harm: b.harm, Needs: b.Needs(),
		Since: b.oldest(), IsRegression: b.isAmong(regressions), FixedIn: b.fixes(), Workaround: plain(b.safe),
		Command: b.showingCommand(), Note: plain(b.note),
	}
}

// oldest names the oldest release that is known to have the bug.
func (b Bug) oldest() string {
	parts := []string{"any"}
	if b.from != (release{}) {
		parts[0] = b.from.String()
	}
	for _, p := range b.spared {
		if p != since(p.first) {
			parts = append(parts, "not "+p.first.String())
		}
	}
	if b.kraft && b.from.before(release{4, 0, 0}) {
		parts = append(parts, "KRaft")
	}
	return strings.Join(parts, ", ")
}

// fixes lists the first release with the fix on each branch that has got it.
func (b Bug) fixes() (releases []string) {
	if b.fixed == (release{}) {
		return nil
	}
	for _, p := range b.spared {
		releases = append(releases, p.first.String())
	}
	return append(releases, b.fixed.String())
}

func (b Bug) showingCommand() string {
	return cmp.Or(b.command, "run "+b.scenario) + " --release " + b.seen
}

// Find looks a bug up by its id, in either case.
func Find(id string) (_ Entry, found bool) {
	at := slices.IndexFunc(table, func(b Bug) bool { return strings.EqualFold(b.ID, WithCurrentIDs(id)) })
	if at < 0 {
		return Entry{}, false
	}
	return table[at].Entry(), true
}

// IDs lists those of all bugs.
func IDs() (ids []string) {
	for _, b := range table {
		ids = append(ids, b.ID)
	}
	return ids
}

// InRelease lists the bugs that a release surely has with KRaft, or brings to an upgrade. The worst
// comes first.
func InRelease(version string) (entries []Entry) {
	for _, b := range worstFirst() {
		if b.protocol || b.in(kraftServer(version)) || (b.arriving && b.inVersion(version)) {
			entries = append(entries, b.Entry())
		}
	}
	return entries
}

func kraftServer(version string) *history.Server {
	return &history.Server{Software: "Kafka", Version: version, MetadataLog: true}
}

func worstFirst() []Bug {
	return slices.SortedStableFunc(slices.Values(table), func(a, b Bug) int { return cmp.Compare(b.harm, a.harm) })
}

// Change is what an upgrade does to the harmful bugs that a cluster can meet. Each list has the
// worst first.
type Change struct {
	Fixed  []Entry `json:"fixed,omitempty"`
	Gained []Entry `json:"gained,omitempty"`
	// Remaining are those of the new release that the old one has too, or was never tried for.
	Remaining []Entry `json:"remaining,omitempty"`
}

// Between compares two releases for a cluster with some features.
func Between(from, to string, uses []Need) (c Change) {
	for _, b := range worstFirst() {
		if b.harm <= failure.UnknownHarm || !b.canMeet(uses) {
			continue
		}
		had, has := b.protocol || b.in(kraftServer(from)), b.protocol || b.in(kraftServer(to))
		if b.arriving {
			had, has = false, b.in(kraftServer(from+" to "+to)) && !b.inVersion(from)
		}
		switch {
		case had && !has:
			c.Fixed = append(c.Fixed, b.Entry())
		case has && !had && b.isAmong(regressions):
			c.Gained = append(c.Gained, b.Entry())
		case has:
			c.Remaining = append(c.Remaining, b.Entry())
		}
	}
	return c
}
