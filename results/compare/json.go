package compare

import (
	"math"
	"slices"
)

// JSON is the result as an object for machines: the package's doc lists its fields.
type JSON struct {
	Type        string           `json:"type"` // "comparison"
	Outcome     string           `json:"outcome"`
	Sentence    string           `json:"sentence"`
	Exit        int              `json:"exit"`
	Threshold   float64          `json:"threshold"`
	Old         jsonSide         `json:"old"`
	New         jsonSide         `json:"new"`
	Differences []Difference     `json:"differences"`
	Findings    []FindingChange  `json:"findings"`
	Checkers    []CheckerChange  `json:"checkers"`
	Coverage    []CoverageChange `json:"coverage"`
	Measures    []jsonRow        `json:"measures"`
	Logs        Logs             `json:"logs"`
}

type jsonSide struct {
	Runs     []string       `json:"runs"` // folders
	Verdicts map[string]int `json:"verdicts"`
}

// jsonRow has null for what is not known, and for a change from 0.
type jsonRow struct {
	Name   string   `json:"name"`
	Unit   string   `json:"unit"`
	Better string   `json:"better"`
	Old    *float64 `json:"old"`
	New    *float64 `json:"new"`
	Change *float64 `json:"change"`
	P      *float64 `json:"p"`
	Effect *float64 `json:"effect"`
	N      []int    `json:"n,omitempty"`
	Exact  bool     `json:"exact,omitempty"`
	Status Status   `json:"status"`
	Why    string   `json:"why,omitempty"`
}

// JSON gives the result for machines. exit is the command's exit code.
func (r *Result) JSON(exit int) JSON {
	further := furtherRows(r.Verdicts.Findings, reports(r.Old), reports(r.New))
	out := JSON{
		Type: "comparison", Sentence: r.Sentence(), Exit: exit, Threshold: r.Threshold, Outcome: map[Outcome]string{Fine: "fine", Inconclusive: "inconclusive", Worse: "worse"}[r.Outcome()],
		Old: jsonSide{paths(r.Old), r.Verdicts.Old}, New: jsonSide{paths(r.New), r.Verdicts.New}, Differences: r.Differences,
		Findings: slices.Concat(r.Verdicts.Findings, further), Checkers: r.Verdicts.Checkers, Coverage: r.Verdicts.Coverage, Logs: r.Logs,
	}
	for i := range r.Rows {
		row := &r.Rows[i]
		j := jsonRow{Name: row.Measure.Name, Unit: string(row.Measure.Unit), Better: row.Measure.Better.String(), Status: row.Status, Why: row.Why}
		if row.Old.Known {
			j.Old = &row.Old.Value
		}
		if row.New.Known {
			j.New = &row.New.Value
		}
		if row.Old.Known && row.New.Known && !math.IsInf(row.Change, 0) {
			j.Change = &row.Change
		}
		if row.Test != nil {
			p := row.P()
			j.P, j.Effect, j.N, j.Exact = &p, &row.Test.Effect, []int{row.Test.N1, row.Test.N2}, row.Test.Exact
		}
		out.Measures = append(out.Measures, j)
	}
	return out
}

func paths(runs []*Run) []string {
	var out []string
	for _, r := range runs {
		out = append(out, r.Folder)
	}
	return out
}
