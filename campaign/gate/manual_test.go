package gate

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/internal/input/runspec"
	"soak/internal/input/yamlfile"
	"soak/internal/testkit/doctable"
	"soak/results/known"
)

// fieldNames lists the fields that a function reads, as the hint for an unknown one does.
func fieldNames(t *testing.T, read func(*yamlfile.Object)) (names []string) {
	t.Helper()
	var e *yamlfile.Error
	if err := yamlfile.Read("g.yaml", "the gate", []byte("no_such_field: 1"), read); !errors.As(err, &e) {
		t.Fatalf("an unknown field gives %v", err)
	}
	_, list, found := strings.Cut(e.Hint, "fields: ")
	if !found {
		t.Fatalf("the hint lists no fields: %s", e.Hint)
	}
	for name := range strings.SplitSeq(list, ", ") {
		names = append(names, doctable.Code(name))
	}
	return names
}

// The code gives the fields and where they may stand. The page gives the meanings.
func TestManualListsTheFields(t *testing.T) {
	const page = "docs/gate.md"
	ofGate := fieldNames(t, func(o *yamlfile.Object) {
		new(Plan).readRuns(o)
		new(Plan).readKnown(o, time.Time{})
	})
	ofEntry := fieldNames(t, func(o *yamlfile.Object) { new(Entry).read(o, Entry{}) })
	ofCluster := fieldNames(t, func(o *yamlfile.Object) { readCluster(o, new(runspec.Cluster)) })

	for _, name := range known.GateFields {
		if !slices.Contains(ofGate, doctable.Code(name)) || len(known.GateFields) != len(ofGate)-1 {
			t.Fatalf("--known skips %v, but a gate file has %v", known.GateFields, ofGate)
		}
	}

	notes := doctable.ReadNotes(t, page, "fields")
	table := doctable.New("field", "in", "meaning")
	row := func(name, where string) {
		if notes[name]["meaning"] == "" {
			t.Errorf("%s: after make docs, write the meaning of %s into its row", page, name)
		}
		table.Row(name, where, notes[name]["meaning"])
	}
	for _, name := range ofGate {
		if !slices.Contains(ofEntry, name) {
			row(name, "gate")
		}
	}
	for _, name := range ofEntry {
		switch {
		case slices.Contains(ofGate, name):
			row(name, "both")
		case !slices.Contains(ofCluster, name):
			row(name, "entry")
		}
	}
	doctable.Check(t, page, "fields", table.String())
	doctable.Check(t, page, "fields of a cluster", strings.Join(ofCluster, ", ")+"\n")
}
