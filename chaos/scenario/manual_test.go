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
	notes := doctable.ReadNotes(t, manualPage, "specialised workloads")
	specialised := doctable.New("workload", "what it does", "fields")
	var list func(path string, fields []yamlfile.Field)
	list = func(path string, fields []yamlfile.Field) {
		if len(fields) == 0 || slices.Contains(withoutTable, path) {
			return
		}
		if name, ok := strings.CutPrefix(path, "workloads."); ok && !slices.Contains(commonWorkloads, name) {
			does := notes[doctable.Code(name)]["what it does"]
			if does == "" {
				t.Errorf("%s: after make docs, write what %s does into its row", manualPage, name)
			}
			specialised.Row(doctable.Code(name), does, namesOf(fields))
			return
		}
		if path != "workloads" { // each has a heading instead of a row
			checkFieldTable(t, path, fields)
		}
		for _, f := range fields {
			list(strings.TrimPrefix(path+"."+f.Name, "scenario."), f.Fields)
		}
	}
	list("scenario", yamlfile.Describe(s.fields))
	doctable.Check(t, manualPage, "specialised workloads", specialised.String())
}

// commonWorkloads have a table each. Package catalogue describes the fields of the others.
var commonWorkloads = []string{"produce", "consume", "metadata", "groups", "transactions", "share", "clients"}

// writtenBySoak are the fields that no user sets.
var writtenBySoak = []string{
	"scenario.server", "scenario.own_settings", "scenario.tried_pairs", "scenario.left_out",
	"faults.waited", "faults.nodes", "faults.role",
}

func namesOf(fields []yamlfile.Field) string {
	var names []string
	for _, f := range fields {
		names = append(names, f.Name)
	}
	return doctable.Code(names...)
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
	"minimums.intervals":         {byDefault: "the scenario's"},
}

func TestManualListsTheSimSettings(t *testing.T) {
	fields := yamlfile.Describe(func(o *yamlfile.Object) { new(Sim).fields(o, 3) })
	doctable.Check(t, manualPage, "fields of sim", namesOf(fields)+"\n")
}

func checkFieldTable(t *testing.T, path string, fields []yamlfile.Field) {
	block := "fields of " + path
	notes := doctable.ReadNotes(t, manualPage, block)
	columns := func(cells ...string) []string {
		if slices.Contains(withBounds, path) {
			return cells
		}
		return slices.Delete(cells, 2, 3)
	}
	table := doctable.New(columns("field", "default", "bounds", "meaning")...)
	for _, f := range fields {
		if slices.Contains(writtenBySoak, path+"."+f.Name) {
			continue
		}
		row, d := notes[doctable.Code(f.Name)], derived[path+"."+f.Name]
		if row["meaning"] == "" {
			t.Errorf("%s, %s: after make docs, write the meaning of %s into its row", manualPage, block, f.Name)
		}
		byDefault := cmp.Or(d.byDefault, defaultOf(f, row["default"]))
		table.Row(columns(doctable.Code(f.Name), byDefault, cmp.Or(d.bounds, boundsOf(f)), row["meaning"])...)
	}
	doctable.Check(t, manualPage, block, table.String())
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
