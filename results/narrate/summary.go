package narrate

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/text/english"
	"soak/results/words"
)

// Summary is a verdict in a few lines. The terminal, summary.md, JUnit and the report begin with
// it, and add only their own links.
type Summary struct {
	Outcome    checkers.Outcome
	Accepted   bool   // entries of a known file have accepted all harm and all gaps
	SeriesWord string // replaces the outcome's name, as "PASSED" does in a gate
	Headline   string
	Rows       []Row
}

// Row is a line of a summary.
type Row struct {
	Line
	Weight Weight
}

// Weight says what becomes of a row where room is short.
type Weight int

// Weights, from the row that goes first.
const (
	Detail Weight = iota // may be left out
	Main                 // may lose its last sentences, and be left out at last
	Limit                // may lose its last sentences
	Caveat               // changes what the verdict means, so it stands even in one line
	Harm                 // is a caveat that leaves the screen last
)

// Summary sums a run up. outage is the longest time without an acknowledged write, 0 if unknown.
func (n Narrator) Summary(r *checkers.Report, outage time.Duration) Summary {
	failures := r.Failures() // as --failure counts them
	r = ByHarm(r)
	s := Summary{Outcome: r.Outcome}
	switch {
	case r.Rounds != "":
		n.night(&s, r, failures)
	case n.Run.OnlySearches() && !slices.ContainsFunc(failures, func(f checkers.Failure) bool { return f.IsSetting() }):
		n.searchedOnly(&s, r)
	case r.Outcome == checkers.Holds:
		n.holds(&s, r, outage)
	case r.Outcome == checkers.Violated:
		n.violated(&s, r, failures)
	default:
		n.inconclusive(&s, r)
	}
	s.Add(Caveat, "harness", n.Run.HarnessError)
	s.Add(Caveat, "ended by", n.Run.Interrupted)
	return s
}

// Add appends a row. It leaves out an empty text, and one that the headline has.
func (s *Summary) Add(w Weight, label, text string) {
	if text != "" && (w == Main || w == Limit || !strings.Contains(s.Headline, text)) {
		s.Rows = append(s.Rows, Row{Line{label, text}, w})
	}
}

// caveatLength bounds a caveat in OneLine. Only a server's own words get that long.
const caveatLength = 1500

// OneLine is the headline with the caveats.
func (s Summary) OneLine() string {
	line := s.Headline
	for _, row := range s.Rows {
		if row.Weight >= Caveat {
			line = strings.TrimSuffix(line, ".") + "; " + join(": ", row.Label, words.Shorten(row.Text, caveatLength))
		}
	}
	return line
}

// Text is the whole summary as plain lines.
func (s Summary) Text() string {
	text := s.Word() + "  " + s.Headline + "\n"
	for _, row := range s.Rows {
		text += row.Label + strings.Repeat(" ", max(1, 13-len(row.Label))) + row.Text + "\n"
	}
	return text
}

func (n Narrator) violated(s *Summary, r *checkers.Report, failures []checkers.Failure) {
	s.Headline = Headline(r)
	if len(failures) > 0 {
		first := failures[0]
		if first.Harm == checkers.HarmLoss {
			s.Add(Harm, "setting", n.riskySettings(r))
		}
		text := first.ID + ": " + Damage(first.Lost, first.Violations)
		if len(first.Checkers) > 1 {
			text += " of " + words.Plural(int64(len(first.Checkers)), "checker")
		}
		if len(failures) == 1 {
			s.Add(Main, "failure", text)
			s.Add(Main, "in short", titleOf(&first))
			n.tell(s, first)
		} else {
			s.Add(Limit, failureLabel(0), text)
			n.tellBriefly(s, first)
		}
	}
	s.addOthers(failures, func(f *checkers.Failure) string { return f.ID })
	if rest := r.WithoutSettings(); rest.Outcome != checkers.Violated {
		s.Add(Main, "otherwise", rest.Outcome.String()+": "+rest.Sentence)
	}
	s.addGaps(r)
	for _, c := range r.Causes {
		s.Add(Limit, "what to do", c.Remedy)
	}
	if len(r.Causes) == 0 && len(failures) > 0 {
		s.Add(Limit, "what to do", n.adviceOn(r, &failures[0]))
	}
	if len(failures) < failuresShown {
		s.Add(Main, "tested", n.tested(r))
	} else { // their sentences need the room
		s.Add(Detail, "tested", n.tested(r))
	}
}

// titleOf is "" for a failure that has only its name, or whose sentence follows anyway.
func titleOf(f *checkers.Failure) string {
	title := f.Facts().Title
	hasOnlyAName := title == "" || title == f.ID
	isSaidAnyway := f.IsSetting() || IsLoss(f.Root.Violation) || f.Root.Facts.Sequence != nil
	if hasOnlyAName || isSaidAnyway {
		return ""
	}
	return title + "."
}

// CorrectTheSetting is the advice if the worst failure is an unsafe setting.
const CorrectTheSetting = "Correct the setting, or accept it with soak accept."

func (n Narrator) adviceOn(r *checkers.Report, f *checkers.Failure) string {
	switch {
	case f.IsSetting():
		return CorrectTheSetting
	case f.Harm == checkers.HarmLoss && n.riskySettings(r) != "":
		return "Correct the setting above, and run again. soak explain shows how the loss happened."
	}
	return "Read how it happened with soak explain. Add --markdown to get a ticket."
}

// addGaps names the parts that a violated run has left out. They may hide further harm.
func (s *Summary) addGaps(r *checkers.Report) {
	s.Add(Caveat, "gaps", english.Join(r.Gaps, "; ", func(gap history.Gap) string { return gap.What }))
}

// tell adds a failure's worst violation, and its root if that is another one.
func (n Narrator) tell(s *Summary, f checkers.Failure) {
	if finding := f.Worst.Facts.Sequence; finding != nil {
		n.tellFinding(s, *finding)
		return
	}
	weight := Main
	for _, l := range n.Account(f.Worst.Violation) {
		switch l.Label {
		case "requests", "events":
			weight = Detail
		case "": // continues them
		default:
			weight = Main
		}
		if l.Label == "when" && IsLoss(f.Worst.Violation) && f.Worst.Time != 0 { // its cause comes later
			l.Text = "acknowledged " + l.Text
		}
		s.Add(weight, l.Label, l.Text)
	}
	if f.Root != f.Worst {
		s.Add(Main, "root", f.Root.Checker+": "+Deed(f.Root.Violation))
	}
}

// tellBriefly is tell where other failures need room: only the first sentence always stays, and
// a known bug keeps its weight.
func (n Narrator) tellBriefly(s *Summary, f checkers.Failure) {
	from := len(s.Rows)
	n.tell(s, f)
	for i := from; i < len(s.Rows); i++ {
		if s.Rows[i].Label != "known" {
			s.Rows[i].Weight = Detail
		}
	}
	if from < len(s.Rows) {
		s.Rows[from] = Row{Line{s.Rows[from].Label, briefSentence(&f)}, Harm}
	}
}

// losesRecords is false for a setting that only stops clients, that is for Kafka's own topics, or
// that is not in force in a run.
func losesRecords(u history.UnsafeSetting) bool {
	if u.Kind == "one-replica" { // a run's topics have one replica only if the file says so
		return !u.Default && strings.HasPrefix(u.Setting, "default.replication.factor=")
	}
	return !slices.Contains([]string{
		"min-isr-topics", "none-to-spare", "two-replicas", "few-controllers", "few-brokers", "ephemeral-storage",
		"temporary-folder", "cleaner-off", "rack-stops", "rack-quorum", "brokers-differ", "limits-differ", "unusable-class",
		"abrupt-stops", "dropped", "refused-setting",
	}, u.Kind)
}

// riskySettings are those by which the cluster may lose acknowledged records.
func (n Narrator) riskySettings(r *checkers.Report) string {
	const unclean = "unclean.leader.election.enable"
	var all []string
	for _, u := range r.Unsafe {
		if losesRecords(u) {
			all = append(all, u.Brief())
		}
	}
	named := slices.ContainsFunc(all, func(text string) bool { return strings.Contains(text, unclean) })
	if server := n.Run.Server; server != nil && len(server.Unclean) > 0 && !named {
		all = append(all, unclean+"=true can lose acknowledged records")
	}
	if n.Run.Attached != nil {
		all = append(all, n.Run.Attached.Risks...)
	}
	return strings.Join(all, "; ")
}

// gapsShown bounds what a summary lists as missing.
const gapsShown = 3

func (n Narrator) inconclusive(s *Summary, r *checkers.Report) {
	var missing []string
	if n.Run.HarnessError == "" && n.Run.Interrupted == "" || r.AtLimit() {
		for _, c := range r.Causes {
			missing = append(missing, c.What)
		}
	}
	for _, gap := range r.AllGaps() {
		if n.Run.App != nil && !slices.Contains(missing, gap.What) { // all its checkers lack the same
			missing = append(missing, gap.What)
		} else if !slices.Contains(missing, gap.What) {
			missing = append(missing, gap.String())
		}
	}
	if len(missing) == 0 {
		missing = []string{r.Sentence}
	}
	s.Headline, missing = join("; ", missing[0], r.LeftOut), missing[1:]
	if more := len(missing) - gapsShown; more > 0 {
		missing = append(missing[:gapsShown], "and "+words.Count(int64(more))+" more")
	}
	s.Add(Main, "clients", "Soak saw no harm to clients, but this run is no proof that the cluster is safe.")
	s.Add(Caveat, "also missing", strings.Join(missing, "; "))
	s.Add(Limit, "what to do", strings.Join(n.Advice(r), "; "))
	s.Add(Main, "tested", n.tested(r))
}

// tested names the server, and what was done to it.
func (n Narrator) tested(r *checkers.Report) string {
	if n.Run.OnlySearches() {
		return n.searchedWhat()
	}
	var proven int64
	for i := range n.Faults {
		if n.Faults[i].Proven() {
			proven++
		}
	}
	intervals := measured(verdictOf(r, checkers.Coverage), "intervals")
	if n.Faults == nil { // the caller has only the verdict
		coverage := verdictOf(r, checkers.Coverage)
		proven = cmp.Or(measured(coverage, "faults"), measured(coverage, checkers.RowDisturbances))
	}
	done := words.Plural(proven, "fault")
	switch {
	case n.Run.Attached != nil:
		done = words.Plural(proven, "disturbance")
	case intervals > 0 && !n.Run.Outside() && n.Run.App == nil:
		done += " in " + words.Plural(intervals, "election interval")
	}
	if len(n.Run.Bugs) > 0 {
		done += "; injected: " + strings.Join(n.Run.Bugs, ", ")
	}
	return Subject(n.Run) + ": " + done
}

// verdictOf a checker that the run lacks is one that did not judge.
func verdictOf(r *checkers.Report, checker string) *checkers.Verdict {
	if i := slices.IndexFunc(r.Verdicts, func(v checkers.Verdict) bool { return v.Checker == checker }); i >= 0 {
		return &r.Verdicts[i]
	}
	return &checkers.Verdict{Outcome: checkers.NotApplicable}
}

func measured(v *checkers.Verdict, name string) int64 {
	if i := slices.IndexFunc(v.Measures, func(m checkers.Measure) bool { return m.Name == name }); i >= 0 {
		return v.Measures[i].Seen
	}
	return 0
}
