package scoreboard

import (
	"cmp"
	"fmt"
	"slices"

	"soak/history/failure"
	"soak/internal/text/shell"
)

// This file joins the tests into what a person reads: a row for each failure, and one for each
// area.

// Section is some rows under a heading.
type Section struct {
	Title    string
	Standing Standing // of its tests
	IsFolded bool     // it does not fail the gate
	Rows     []*Row
}

// Row is one failure, with the tests that show it. Its evidence is that of the first of them.
type Row struct {
	Evidence
	Tests   []string
	Count   string // how often each build has shown it
	Command string // that runs the first test
	// IsNewFeature says that the baseline does not offer what the first test needs.
	IsNewFeature bool

	hasBaseline bool
}

// Sections returns those that have rows, the most urgent first.
func (b *Board) Sections() []Section {
	ofBuild := func(t *Test) []Evidence { return harmfulOf(t.Tries) }
	section := func(title string, standing Standing, evidenceOf func(*Test) []Evidence) Section {
		failsGate := standing.isRed() || standing == Unconfirmed || standing == Undecided
		return Section{Title: title, Standing: standing, IsFolded: !failsGate, Rows: b.rowsOf(standing, evidenceOf)}
	}
	all := []Section{
		section("Worse than the baseline", Worse, unaccepted),
		section("Failures", Fails, unaccepted),
		section("Seen, but not confirmed", Unconfirmed, unaccepted),
		section("Undecided", Undecided, unaccepted),
		section("Set aside, as they did not repeat", SetAside, unaccepted),
		section("Failures where the baseline has no verdict", Blind, ofBuild),
		section("Fixed", Fixed, func(t *Test) []Evidence { return harmfulOf(t.Base) }),
		section("Accepted", Accepted, func(t *Test) []Evidence { return t.Evidence }),
		section("Old failures", Same, ofBuild),
	}
	return slices.DeleteFunc(all, func(s Section) bool { return len(s.Rows) == 0 })
}

func unaccepted(t *Test) []Evidence {
	return slices.DeleteFunc(slices.Clone(t.Evidence), func(e Evidence) bool { return e.Accepted != "" })
}

func harmfulOf(tries []failure.Try) []Evidence { return gather(tries, harmfulSymptoms) }

// rowsOf puts first what harms most, and then what most tests show.
func (b *Board) rowsOf(standing Standing, evidenceOf func(*Test) []Evidence) []*Row {
	var rows []*Row
	byName := map[string]*Row{}
	for _, t := range b.Tests {
		if t.Standing != standing {
			continue
		}
		for _, e := range evidenceOf(t) {
			name := cmp.Or(e.Facts.Title, e.Words()) // the probe and the sequences give one defect one title
			if e.ID == NoVerdictID {
				name = e.Sentence
			}
			row := byName[name]
			if row == nil {
				row = b.rowOf(t, e)
				rows, byName[name] = append(rows, row), row
			} else if e.isBetterThan(&row.Evidence) {
				tests := slices.DeleteFunc(row.Tests, func(test string) bool { return test == t.Name })
				*row = *b.rowOf(t, e)
				row.Tests = append(row.Tests, tests...)
			} else if !slices.Contains(row.Tests, t.Name) {
				row.Tests = append(row.Tests, t.Name)
			}
		}
	}
	slices.SortStableFunc(rows, func(x, y *Row) int { return cmp.Or(cmp.Compare(y.Rank, x.Rank), len(y.Tests)-len(x.Tests)) })
	return rows
}

// isBetterThan prefers the example that does more harm, repeats more often, or needs fewer steps.
func (e *Evidence) isBetterThan(other *Evidence) bool {
	byHarm := cmp.Or(cmp.Compare(e.Rank, other.Rank), cmp.Compare(e.Damage.Losses, other.Damage.Losses))
	return cmp.Or(byHarm, e.Seen-other.Seen, other.Step-e.Step) > 0
}

func (b *Board) rowOf(t *Test, e Evidence) *Row {
	row := &Row{Evidence: e, Tests: []string{t.Name}, Command: shell.Command(append(slices.Clone(b.Command), "--test", t.Name)...)}
	switch t.Standing {
	case Fixed:
		row.Count = "it has shown only on the baseline"
	case Same:
		row.Count = "it has shown on both builds"
	case Blind:
		row.Count = t.Why
		row.IsNewFeature = t.Base[0].Outcome == failure.Unsupported
	default:
		row.Count = fmt.Sprintf("it has shown in %d of %s", e.Seen, tries(len(t.Tries)))
		if row.hasBaseline = b.Baseline != ""; row.hasBaseline {
			row.Count += ", and never so in " + tries(len(t.Base)) + " of the baseline"
		}
	}
	return row
}

func tries(count int) string {
	if count == 1 {
		return "1 try"
	}
	return fmt.Sprint(count, " tries")
}

// Headline is the failure in one line.
func (r *Row) Headline() string { return cmp.Or(r.Facts.Title, r.Sentence, r.ID) }

// Harm is its rank in words.
func (r *Row) Harm() string {
	if r.Rank == failure.Harmless {
		return "changed response"
	}
	return r.Rank.Words()
}

// Where names the test, and counts the others.
func (r *Row) Where() string {
	where := r.Tests[0]
	if r.Step > 0 {
		where += fmt.Sprint(", step ", r.Step)
	}
	if len(r.Tests) > 1 {
		where += ", and " + plural(len(r.Tests)-1, "other test")
	}
	return where
}

// Exchange has the request with the responses of both builds and of Kafka, a line each.
func (r *Row) Exchange() []string {
	var lines []string
	add := func(label, text string) {
		if text != "" {
			lines = append(lines, fmt.Sprintf("%-11s %s", label+":", text))
		}
	}
	add("request", r.Facts.Sent)
	add("this build", r.Facts.Received)
	if r.hasBaseline && r.Expected != "" {
		add("baseline", cmp.Or(r.OnBase, "as Kafka"))
	} else {
		add("baseline", r.OnBase)
	}
	add("Kafka", r.Expected)
	return lines
}

// Area counts the tests of one area.
type Area struct {
	Name                    string
	Tests                   []*Test
	Offered, Passed, Judged int
}

// Areas are in the order of their first tests.
func (b *Board) Areas() []*Area {
	var areas []*Area
	for _, t := range b.Tests {
		name := failure.AreaOf(t.Name)
		at := slices.IndexFunc(areas, func(a *Area) bool { return a.Name == name })
		if at < 0 {
			at, areas = len(areas), append(areas, &Area{Name: name})
		}
		areas[at].add(t)
	}
	return areas
}

func (a *Area) add(t *Test) {
	a.Tests = append(a.Tests, t)
	if t.Standing != NotOffered {
		a.Offered++
	}
	if t.Standing.hasJudged() {
		a.Judged++
	}
	if t.HasPassed() {
		a.Passed++
	}
}

// HasPassed reports whether the tested build has passed the test, and has never failed it.
func (t *Test) HasPassed() bool {
	has := func(outcome failure.TestOutcome) bool {
		return slices.ContainsFunc(t.Tries, func(try failure.Try) bool { return try.Outcome == outcome })
	}
	return has(failure.Passes) && !has(failure.Fails)
}

// Remark says in one line why a test has its standing; "" for one that simply passes.
func (t *Test) Remark() string {
	evidence := t.Evidence
	if len(evidence) == 0 {
		evidence = harmfulOf(t.Tries)
	}
	if len(evidence) == 0 {
		return t.Why
	}
	row := Row{Evidence: evidence[0]}
	if t.Why != "" && t.Why != row.Sentence {
		return t.Why + ": " + row.Headline()
	}
	return cmp.Or(t.Why, row.Headline())
}
