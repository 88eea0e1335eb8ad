package scenario

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"soak/internal/input/yamlfile"
	"soak/internal/testkit/doctable"
)

const manualPage = "docs/scenarios.md"

// The times are measured, and written on the page: Expected leaves out what faults wait for.
func TestManualListsTheBuiltInScenarios(t *testing.T) {
	measured := func(notes doctable.Notes, name string) string {
		time := notes[doctable.Code(name)]["time"]
		if time == "" {
			t.Errorf("%s: after make docs, write the time of %s into its row", manualPage, name)
		}
		return time
	}
	notes := doctable.ReadNotes(t, manualPage, "scenarios")
	table := doctable.New("scenario", "time", "what happens")
	for _, name := range Names() {
		table.Row(doctable.Code(name), measured(notes, name), builtIn(t, name).Description)
	}
	doctable.Check(t, manualPage, "scenarios", table.String())

	notes = doctable.ReadNotes(t, manualPage, "scenarios for profiles")
	table = doctable.New("scenario", "time", "see")
	for _, name := range Foreign() {
		table.Row(doctable.Code(name), measured(notes, name), notes[doctable.Code(name)]["see"])
	}
	doctable.Check(t, manualPage, "scenarios for profiles", table.String())
}

func builtIn(t *testing.T, name string) *Scenario {
	t.Helper()
	s, err := Load(name)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Each object of a scenario has a table. The code gives names, defaults and bounds. The page gives
// the meanings, and may say in words what a default of zero means.
func TestManualListsTheFields(t *testing.T) {
	s, err := Parse("least.yaml", []byte("topics: [orders]"))
	if err != nil {
		t.Fatal(err)
	}
	var list func(path string, fields []yamlfile.Field)
	list = func(path string, fields []yamlfile.Field) {
		if len(fields) == 0 || slices.Contains(withoutTable, path) {
			return
		}
		if path != "workloads" { // each has a heading instead of a row
			checkFieldTable(t, manualPage, path, fields)
		}
		for _, f := range fields {
			list(strings.TrimPrefix(path+"."+f.Name, "scenario."), f.Fields)
		}
	}
	list("scenario", yamlfile.Describe(s.fields))
}

// withoutTable are the objects that the manual describes in other ways.
var withoutTable = []string{"sim", "left_out"}

// withBounds are the objects whose bounds shape a scenario. The bounds of the others only catch
// mistakes, and the error names them.
var withBounds = []string{"scenario", "topics"}

// derived replaces the defaults and bounds that follow from other fields, or that a later check
// narrows.
var derived = map[string]struct{ byDefault, bounds string }{
	"scenario.name":              {byDefault: "the file's name"},
	"scenario.session_timeout":   {byDefault: "half the interval"},
	"topics.replication":         {"`nodes`", "1 to `nodes`"},
	"topics.min_insync_replicas": {bounds: "1 to `replication`"},
	"workloads.offsets.roaming":  {byDefault: "a twelfth"},
	"minimums.intervals":         {byDefault: "the scenario's"},
}

func TestManualListsTheSimSettings(t *testing.T) {
	fields := yamlfile.Describe(func(o *yamlfile.Object) { new(Sim).fields(o, 3) })
	checkFieldTable(t, "docs/campaigns.md", "sim", fields)
}

func checkFieldTable(t *testing.T, page, path string, fields []yamlfile.Field) {
	block := "fields of " + path
	notes := doctable.ReadNotes(t, page, block)
	columns := func(cells ...string) []string {
		if slices.Contains(withBounds, path) {
			return cells
		}
		return slices.Delete(cells, 2, 3)
	}
	table := doctable.New(columns("field", "default", "bounds", "meaning")...)
	for _, f := range fields {
		row, d := notes[doctable.Code(f.Name)], derived[path+"."+f.Name]
		if row["meaning"] == "" {
			t.Errorf("%s, %s: after make docs, write the meaning of %s into its row", page, block, f.Name)
		}
		byDefault := cmp.Or(d.byDefault, defaultOf(f, row["default"]))
		table.Row(columns(doctable.Code(f.Name), byDefault, cmp.Or(d.bounds, boundsOf(f)), row["meaning"])...)
	}
	doctable.Check(t, page, block, table.String())
}

// defaultOf keeps the page's words for a default of zero, such as "required" or "never". It keeps
// no number, which may be an older default.
func defaultOf(f yamlfile.Field, written string) string {
	zero := slices.Contains([]string{"", `""`, "0", "0s"}, f.Default)
	switch {
	case zero && written != "" && (written[0] < '0' || written[0] > '9'):
		return written
	case zero && f.Least != f.Default:
		return "" // no file can say it
	}
	return readable(f.Default)
}

func boundsOf(f yamlfile.Field) string {
	if f.Least == "" {
		return ""
	}
	if most, _ := strconv.ParseInt(f.Most, 10, 64); most >= 1<<40 { // only there against overflow
		return readable(f.Least) + " or more"
	}
	return readable(f.Least) + " to " + readable(f.Most)
}

var (
	zeroUnits = regexp.MustCompile(`(h)0m0s$|(m)0s$`)
	thousands = regexp.MustCompile(`^(-?\d+)(\d{3})`)
)

// readable shortens 1h0m0s to 1h, and groups the digits of long numbers.
func readable(value string) string {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		return zeroUnits.ReplaceAllString(value, "$1$2")
	}
	for max(n, -n) >= 10_000 && thousands.MatchString(value) {
		value = thousands.ReplaceAllString(value, "$1,$2")
	}
	return value
}
