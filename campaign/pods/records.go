package pods

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"soak/results"
)

// recordRules say what a pod's record of a run means to a gate, or to a campaign.
type recordRules[Record any] interface {
	// complete reports whether the record's run folder is here, or it has none.
	complete(Record) bool
	// found reports whether the record has a finding that no other pod may replace.
	found(Record) bool
	// weight orders the records of one unit. What one pod has found, no other can take back.
	weight(Record) int
}

// runRecords collects what pods say of their runs, and imports the runs' folders. It is the part of
// a jobs.Collector that gates and campaigns share. A unit has several records if it had several
// pods.
type runRecords[Record any] struct {
	rules  recordRules[Record]
	out    string // for the folders
	byUnit map[int][]Record
}

func newRunRecords[Record any](rules recordRules[Record], out string) *runRecords[Record] {
	return &runRecords[Record]{rules: rules, out: out, byUnit: map[int][]Record{}}
}

// Take keeps a pod's record of a unit. A log may be read twice, so it drops a copy.
func (r *runRecords[Record]) Take(unit int, data json.RawMessage) error {
	var rec Record
	if err := json.Unmarshal(data, &rec); err != nil {
		return fmt.Errorf("reading a pod's result: %w", err)
	}
	if !slices.ContainsFunc(r.byUnit[unit], func(old Record) bool { return reflect.DeepEqual(old, rec) }) {
		r.byUnit[unit] = append(r.byUnit[unit], rec)
	}
	return nil
}

// best is the record that speaks for a unit: the one of the highest weight.
func (r *runRecords[Record]) best(unit int) (rec Record, came bool) {
	if len(r.byUnit[unit]) == 0 {
		return rec, false
	}
	byWeight := func(a, b Record) int { return cmp.Compare(r.rules.weight(a), r.rules.weight(b)) }
	return slices.MaxFunc(r.byUnit[unit], byWeight), true
}

// WantsFile reports whether a record names a run folder that is not here yet.
func (r *runRecords[Record]) WantsFile(_ int, data json.RawMessage) bool {
	var rec Record
	_ = json.Unmarshal(data, &rec) // Take has read it
	return !r.rules.complete(rec)
}

// hasFolder reports whether the run folder that a pod names is here, or it names none.
func (r *runRecords[Record]) hasFolder(name string) bool {
	if name == "" {
		return true
	}
	info, err := os.Stat(filepath.Join(r.out, name))
	return name == filepath.Base(name) && filepath.IsLocal(name) && err == nil && info.IsDir()
}

// mostRun is far above the bytes that a night's run writes.
const mostRun = 32 << 30

// TakeFile imports the export of a run.
func (r *runRecords[Record]) TakeFile(_ int, _ json.RawMessage, export io.Reader) error {
	f, _, err := results.Import(r.out, export, mostRun)
	if err != nil {
		return err
	}
	_, _ = f.Draw() // for commands with this machine's paths; else the pod's page stays
	return f.MakeLatest()
}

// Has reports whether a unit's record has come, with its folder.
func (r *runRecords[Record]) Has(unit int) bool {
	rec, came := r.best(unit)
	return came && r.rules.complete(rec)
}

// Found reports whether a unit's record has a finding.
func (r *runRecords[Record]) Found(unit int) bool {
	rec, _ := r.best(unit)
	return r.rules.found(rec)
}

// weigh orders the records of one unit's pods. Each fact counts more than all later ones.
func weigh(facts ...bool) (weight int) {
	for _, counts := range facts {
		weight *= 2
		if counts {
			weight++
		}
	}
	return weight
}
