package gate

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/internal/kafka/clientprotocol"
	"soak/results"
	"soak/results/known"
	"soak/results/measure"
)

// Bounds of a gate file: wide enough for any release, narrow enough to catch a slip.
const (
	maxRepetitions = 1000
	maxRetry       = 10
	maxIntervals   = 1_000_000
	maxMinimum     = 1 << 40
)

// drivers that a gate may name. auto is none: what it would choose depends on the machine, and a
// gate must not go on testing less.
var drivers = []string{"docker", "process", "sim"}

const manual = "docs/gate.md shows a gate file"

// Load reads a gate file. Every error is a *results.Problem that names the line. now is what known
// failures are held against.
func Load(path string, now time.Time) (*Plan, error) {
	src, err := known.ReadText(path)
	if err != nil {
		return nil, err
	}
	return Parse(path, src, now)
}

// Parse reads a gate file's text.
func Parse(file string, src []byte, now time.Time) (*Plan, error) {
	base := filepath.Base(file)
	p := &Plan{File: file, Name: strings.TrimSuffix(base, filepath.Ext(base))}
	err := yamlfile.Read(file, "the gate", src, func(o *yamlfile.Object) {
		p.readRuns(o)
		if len(p.Entries) == 0 {
			o.Fail("scenarios", "scenarios: [quick]", "scenarios: want at least one")
		}
		p.readKnown(o, now)
	})
	if e := (*yamlfile.Error)(nil); errors.As(err, &e) {
		return nil, &results.Problem{Msg: e.Error(), Hint: cmp.Or(e.Hint, manual)}
	}
	return p, err
}

func (p *Plan) readRuns(o *yamlfile.Object) {
	o.Text("name", &p.Name, p.Name)
	var common Entry
	common.shared(o)
	length(o, "time_budget", &p.Budget)
	p.budgetLine = o.Line("time_budget")
	yamlfile.Number(o, "retry_inconclusive", &p.Retry, 0, 0, maxRetry)
	yamlfile.List(o, "scenarios", "scenario", &p.Entries, func(o *yamlfile.Object, e *Entry) { e.read(o, common) })
	for i := range p.Entries {
		p.Entries[i].position = i + 1
	}
}

func (p *Plan) readKnown(o *yamlfile.Object, now time.Time) {
	var scenarios []string
	for i := range p.Entries {
		scenarios = append(scenarios, p.Entries[i].Scenario)
	}
	p.Known = *known.Read(o, p.File, slices.Compact(scenarios), now)
}

// shared reads what a file may say for all scenarios, and for one.
func (e *Entry) shared(o *yamlfile.Object) {
	yamlfile.Values(o, "drivers", &e.Drivers, func(name string) (string, error) {
		hint := "known: " + strings.Join(drivers, ", ")
		switch {
		case name == "auto":
			return "", &yamlfile.Error{Msg: "auto is refused: what it chooses depends on the machine, and a gate that lost its engine must not test less", Hint: hint}
		case !slices.Contains(drivers, name):
			return "", &yamlfile.Error{Msg: fmt.Sprintf("unknown driver %q", name), Hint: hint}
		case slices.Contains(e.Drivers, name):
			return "", &yamlfile.Error{Msg: fmt.Sprintf("driver %s is named twice", name), Hint: "name it once; repetitions says how often"}
		}
		return name, nil
	})
	yamlfile.Number(o, "repetitions", &e.Repetitions, 0, 1, maxRepetitions)
	yamlfile.Values(o, "seeds", &e.Seeds, yamlfile.Seed)
	readServer(o, &e.Spec)
	o.Word("client", (*string)(&e.Shape.Client), history.LibraryNames()...)
	o.Text("client_protocol", &e.Shape.ClientProtocol, "")
	if err := clientprotocol.Check(e.Shape.ClientProtocol); err != nil {
		o.Fail("client_protocol", `client_protocol: "3.9"`, "client_protocol: %v", err)
	}
	o.Object("thresholds", false, e.thresholds)
}

// read takes a scenario's name, or an object with more.
func (e *Entry) read(o *yamlfile.Object, common Entry) {
	e.Line = o.Line("")
	o.Text("scenario", &e.Scenario, "")
	e.shared(o)
	readUpgrade(o, &e.Spec)
	yamlfile.Values(o, "bugs", &e.Bugs, func(name string) (string, error) { return name, nil })
	yamlfile.Number(o, "intervals", &e.Shape.Intervals, 0, 1, maxIntervals)
	length(o, "duration", &e.Shape.Duration)
	length(o, "round", &e.Round)
	o.Object("minimums", false, func(o *yamlfile.Object) { minimums(o, &e.Minimums) })
	readCluster(o, &e.Cluster)
	o.Object("app", false, func(o *yamlfile.Object) { readApp(o, &e.App) })
	e.Shape.Client = cmp.Or(e.Shape.Client, common.Shape.Client)
	e.Shape.ClientProtocol = cmp.Or(e.Shape.ClientProtocol, common.Shape.ClientProtocol)
	if !o.Has("drivers") {
		e.Drivers = common.Drivers
	}
	if !o.Has("repetitions") && !o.Has("seeds") {
		e.Repetitions = common.Repetitions
	}
	if !o.Has("seeds") && (!o.Has("repetitions") || len(common.Seeds) == e.Repetitions) { // else the file's are not for it
		e.Seeds = common.Seeds
	}
	e.Repetitions = cmp.Or(e.Repetitions, len(e.Seeds), 1)
	own := e.Thresholds // which take the place of the file's on the same measure
	e.Thresholds = slices.DeleteFunc(slices.Clone(common.Thresholds), func(t Threshold) bool {
		return slices.ContainsFunc(own, func(o Threshold) bool { return o.Measure.Name == t.Measure.Name })
	})
	e.Thresholds = append(e.Thresholds, own...)
	if e.Cluster.Given() {
		e.runs(o)
	} else {
		inheritServer(&e.Spec, common.Spec)
	}
	if o.Has("app") {
		e.tests(o)
	}
	e.check(o)
}

func (e *Entry) check(o *yamlfile.Object) {
	switch {
	case e.Scenario == "":
		o.Fail("", "scenario: quick; or, for an attached cluster, attach or bootstrap", "it names no scenario")
	case len(e.Drivers) == 0:
		o.Fail("", "drivers: [process]; known: "+strings.Join(drivers, ", "), "no driver is named, neither here nor for all")
	case len(e.Seeds) > 0 && len(e.Seeds) != e.Repetitions:
		o.Fail("", "give one seed a repetition, or leave one of the two out", "%d seeds for %d repetitions", len(e.Seeds), e.Repetitions)
	case e.Round > 0 && o.Has("minimums"):
		o.Fail("minimums", `thresholds: {acked_records: ">100000"}`, "minimums: each round is drawn anew, and has its own")
	}
	if e.outside() {
		e.countable(o)
	}
	for _, t := range e.Thresholds {
		if slices.Contains(e.Drivers, "sim") && measure.OfMachines(t.Measure.Name) {
			o.Fail("", "give it to scenarios on docker or process alone", "threshold on %s: a run on sim has no machine to measure, and so could never meet it", t.Measure.Name)
		}
	}
}

// thresholds have the names of measures, and of each a condition, or several.
func (e *Entry) thresholds(o *yamlfile.Object) {
	for _, name := range o.Names(measure.Names()) {
		d, isMeasure := measure.Find(name)
		if !isMeasure {
			continue // the object refuses the name
		}
		if !o.Has(name) { // or the gate would test less than its file says
			o.Fail(name, "write it as "+example(d), "%s: the condition is missing", name)
		}
		yamlfile.Values(o, name, &e.Thresholds, func(text string) (Threshold, error) {
			t, err := parseThreshold(d, text)
			if err != nil {
				return t, &yamlfile.Error{Msg: err.Error(), Hint: "write it as " + example(d)}
			}
			return t, nil
		})
	}
}

func example(d measure.Definition) string {
	op := "<"
	if d.Better == measure.Higher {
		op = ">"
	}
	value := map[measure.Unit]string{measure.Seconds: "250ms", measure.Bytes: "256MiB", measure.Share: "1%"}[d.Unit]
	return fmt.Sprintf(`%s: "%s%s"`, d.Name, op, cmp.Or(value, "400"))
}

// length is a duration of more than nothing.
func length(o *yamlfile.Object, name string, d *time.Duration) {
	o.Duration(name, d, 0, math.MinInt64, math.MaxInt64)
	if o.Has(name) && *d <= 0 {
		o.Fail(name, "write it as in 90s, 30m or 8h", "%s: %s is not a duration of more than nothing", name, *d)
	}
}

func minimums(o *yamlfile.Object, m *history.Minimums) {
	yamlfile.Number(o, "intervals", &m.Intervals, 0, 1, maxMinimum)
	yamlfile.Number(o, "faults", &m.Faults, 0, 1, maxMinimum)
	yamlfile.Number(o, "long_faults", &m.LongFaults, 0, 1, maxMinimum)
	yamlfile.Number(o, "leader_faults", &m.LeaderFaults, 0, 1, maxMinimum)
	yamlfile.Number(o, "leader_changes", &m.LeaderChanges, 0, 1, maxMinimum)
	yamlfile.Number(o, "acked_records", &m.AckedRecords, 0, 1, maxMinimum)
	yamlfile.Number(o, "metadata_operations", &m.MetaOps, 0, 1, maxMinimum)
	yamlfile.Number(o, "metadata_overlaps", &m.MetaOverlaps, 0, 1, maxMinimum)
	yamlfile.Number(o, "auto_created", &m.AutoCreated, 0, 1, maxMinimum)
	yamlfile.Number(o, "rebalances", &m.Rebalances, 0, 1, maxMinimum)
	yamlfile.Number(o, "group_failovers", &m.GroupFailovers, 0, 1, maxMinimum)
	yamlfile.Number(o, "aborts", &m.Aborts, 0, 1, maxMinimum)
	yamlfile.Number(o, "txn_failovers", &m.TxnFailovers, 0, 1, maxMinimum)
	yamlfile.Number(o, "session_expiries", &m.SessionExpiries, 0, 1, maxMinimum)
	yamlfile.Number(o, "txn_timeouts", &m.TxnTimeouts, 0, 1, maxMinimum)
}
