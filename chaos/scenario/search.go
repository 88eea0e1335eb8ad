package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/internal/input/yamlfile"
	"soak/internal/text/english"
)

// Search asks for generated sequences of requests, on fresh nodes after the load. The first of its
// limits ends it.
type Search struct {
	For       time.Duration // 0: no limit
	Sequences int           // 0: no limit
	Against   string        // a release of Kafka or a profile; "": the reference broker
	Steps     []string      // one sequence, instead of generated ones
	Tests     []string      // fixed tests of the suite, instead of generated sequences
	Finding   string        // the signature that Steps test; "": each difference counts
	Shrink    time.Duration // for shrinking what Steps show; 0: none
	Confirm   time.Duration // after For, for confirming the differences seen; 0: half a minute
	// OldSymptoms are what a baseline has shown in Tests, which need not wait for that to pass.
	OldSymptoms []string
	// NoRestarts keeps all nodes running. The first findings then come in seconds.
	NoRestarts bool

	// Extremes makes the search a trial of extreme settings, which Steps then lists. Without any, it
	// lists those that are worth trying. For limits the search for the ones that cause a failure.
	Extremes bool
	// Families makes it a trial of drawn requests instead. Steps may name some families and seeds.
	Families bool
	Tiered   bool     // the trial's nodes have a remote store
	Without  []string // parts of the trial's load that are left out

	// NamedIn is the scenario's file, if that names a second server. It is no field of the file.
	NamedIn string
}

const (
	minSearch, usualSearch = time.Second, time.Minute
	maxSequences           = 100_000_000
	// searchAround is the time to start and end the nodes. sequenceLasts is a guess.
	searchAround, sequenceLasts = 10 * time.Second, 200 * time.Millisecond
	// trialLasts is a guess for a trial without failures. usualTrialLimit allows for several.
	trialLasts, usualTrialLimit = time.Minute, 25 * time.Minute
	familiesLast                = 3 * time.Minute
)

// On reports whether there is a search.
func (x Search) On() bool { return x.generates() || x.IsGiven() || x.Extremes }

// IsGiven reports whether the scenario names what is sent.
func (x Search) IsGiven() bool { return len(x.Steps)+len(x.Tests) > 0 }

func (x Search) generates() bool { return x.For > 0 || x.Sequences > 0 }

// TrialLimit is the time after which a trial of extremes starts no more nodes.
func (x Search) TrialLimit() time.Duration { return cmp.Or(x.Shrink, x.For, usualTrialLimit) }

// Expected estimates the search on real nodes. Shrinking its findings comes on top.
func (x Search) Expected() time.Duration {
	if !x.On() {
		return 0
	}
	if x.Families {
		return familiesLast
	}
	if x.Extremes {
		return trialLasts
	}
	return searchAround + x.Shrink + cmp.Or(x.For, time.Duration(x.Sequences+len(x.Tests))*sequenceLasts)
}

// Words are as in "generated sequences for 45s, at most 300".
func (x Search) Words() string {
	switch {
	case x.Families:
		return "drawn families of requests"
	case x.Extremes:
		return english.Plural(len(x.Steps), "extreme value")
	case len(x.Steps) > 0:
		return "one given sequence"
	case len(x.Tests) > 0:
		return english.Plural(len(x.Tests), "test") + " of the suite"
	case x.For == 0:
		return fmt.Sprint(x.Sequences, " generated sequences")
	case x.Sequences == 0:
		return fmt.Sprint("generated sequences for ", x.For)
	}
	return fmt.Sprintf("generated sequences for %s, at most %d", x.For, x.Sequences)
}

func (x *Search) fields(o *yamlfile.Object) {
	o.Duration("for", &x.For, 0, minSearch, maxDuration)
	yamlfile.Number(o, "sequences", &x.Sequences, 0, 1, maxSequences)
	o.Text("against", &x.Against, "")
	o.Lines("steps", &x.Steps)
	o.Lines("tests", &x.Tests)
	o.Lines("old_symptoms", &x.OldSymptoms)
	o.Text("finding", &x.Finding, "")
	o.Duration("shrink", &x.Shrink, 0, minSearch, maxDuration)
	o.Duration("confirm", &x.Confirm, 0, minSearch, maxDuration)
	o.Flag("no_restarts", &x.NoRestarts)
	o.Flag("extremes", &x.Extremes)
	o.Flag("families", &x.Families)
	x.Extremes = x.Extremes || x.Families
	o.Flag("tiered", &x.Tiered)
	o.Lines("without", &x.Without)
	switch {
	case !o.Reading():
	case o.Has("tests") && (len(x.Tests) == 0 || slices.ContainsFunc(notWithTests, o.Has)):
		o.Fail("tests", "list names that soak gate --list prints, and leave out the other fields", "tests: it needs some names, and nothing else")
	case x.Extremes && (o.Has("against") || o.Has("sequences")):
		o.Fail("extremes", "leave out against and sequences", "extremes: a trial has no second server")
	case x.Extremes:
	case o.Has("tiered") || o.Has("without"):
		o.Fail("", "add extremes: true, or leave them out", "tiered and without belong to extremes")
	case o.Has("steps") && len(x.Steps) == 0:
		o.Fail("steps", "leave it out for generated sequences", "steps: the list is empty")
	case o.Has("steps") && (o.Has("for") || o.Has("sequences")):
		o.Fail("steps", "leave out for and sequences", "steps: one given sequence has no limits")
	case o.Has("finding") && !o.Has("steps"):
		o.Fail("finding", "copy both from a finding's file", "finding: it needs the steps that show it")
	case o.Has("shrink") && !o.Has("steps"):
		o.Fail("shrink", "leave it out: generated sequences are always shrunk", "shrink: it needs steps")
	case !x.On():
		x.For = usualSearch
	}
}

var notWithTests = []string{"for", "sequences", "against", "steps", "confirm", "extremes", "families"}

// ofLoad are the fields that mean nothing without topics.
var ofLoad = []string{"intervals", "duration", "time_limit", "steady", "retention_check", "workloads", "faults", "mix", "liveness", "situations", "minimums"}

// OnlySearches reports whether the scenario has a search, and neither load nor faults.
func (s *Scenario) OnlySearches() bool { return s.Search.On() && len(s.Topics) == 0 }

func (s *Scenario) checkOnlySearch(o *yamlfile.Object) {
	if i := slices.IndexFunc(ofLoad, o.Has); i >= 0 {
		o.Fail(ofLoad[i], "add topics: [{name: orders, partitions: 6}], or leave it out", "%s: a scenario without topics only searches", ofLoad[i])
	}
}

// resolveSearch applies the flags of time to a scenario that only searches.
func (s *Scenario) resolveSearch(f Flags) (*Scenario, error) {
	switch {
	case f.Intervals > 0:
		return nil, &Error{Msg: "--intervals: the scenario " + s.Name + " only searches, and counts none", Hint: "--duration 10m"}
	case f.Duration == 0:
	case s.Search.IsGiven() && !s.Search.Extremes:
		return nil, &Error{Msg: "--duration: the scenario " + s.Name + " only sends its steps", Hint: "leave it out"}
	case f.Duration < minSearch:
		return nil, &Error{Msg: fmt.Sprintf("a search of %s is too short", f.Duration), Hint: fmt.Sprint("give it ", minSearch, " or more")}
	default:
		s.Search.For, s.Search.Sequences = f.Duration, 0
	}
	return s, nil
}

// ExpectedInAll is Expected with the search that follows the load.
func (s *Scenario) ExpectedInAll() time.Duration {
	if s.OnlySearches() {
		return s.Expected()
	}
	return s.Expected() + s.Search.Expected()
}

// WithoutSearch is for runs that cannot have one. It returns an *Error if nothing else is left.
func (s *Scenario) WithoutSearch(where string) (*Scenario, error) {
	if !s.Search.On() {
		return s, nil
	}
	if s.OnlySearches() {
		return nil, &Error{Msg: "the scenario " + s.Name + " only searches, and there is no search " + where, Hint: "soak probe --search 10m starts nodes, and searches"}
	}
	c := s.clone()
	c.Search = Search{}
	c.AddGaps(s, Cause{Why: "there is none " + where, Advice: "remove search from the scenario"})
	return c, nil
}

// OnlySteps is a scenario that sends one sequence to the same cluster, and does nothing else.
func (s *Scenario) OnlySteps(name string, steps []string) *Scenario {
	return &Scenario{
		Name: name, Server: s.Server, OwnSettings: s.OwnSettings, Nodes: s.Nodes, Controllers: s.Controllers,
		ElectionInterval: s.ElectionInterval, SessionTimeout: s.SessionTimeout, Flush: s.Flush,
		Settings: s.Settings, Thresholds: s.Thresholds, ProfileThresholds: s.ProfileThresholds,
		Search: Search{
			Against:  s.Search.Against,
			Steps:    slices.Clone(steps),
			Extremes: s.Search.Extremes,
			Families: s.Search.Families,
			Tiered:   s.Search.Tiered,
			Without:  s.Search.Without,
		},
	}
}

func (s *Scenario) searchWords() []string {
	if !s.Search.On() {
		return nil
	}
	against := cmp.Or(s.Search.Against, "the reference broker")
	lines := []string{fmt.Sprintf("  search: %s, on fresh nodes, compared with %s", s.Search.Words(), against)}
	if s.Search.Extremes {
		lines = []string{"  search: " + s.Search.Words() + ", on fresh nodes, under a load that follows them"}
	}
	if s.Search.Families {
		lines = []string{"  search: " + s.Search.Words() + ", on fresh nodes, with a kill and a restart"}
	}
	for _, step := range s.Search.Steps {
		lines = append(lines, "    "+strings.TrimSpace(step))
	}
	return lines
}
