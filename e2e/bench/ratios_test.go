package main

import (
	"io"
	"strings"
	"testing"
)

func TestARatioMayNotWorsenByAFifth(t *testing.T) {
	rec := standing{Ratios: map[string]float64{"cpu": 0.5, "real": 2.5}}
	for _, c := range []struct {
		row          ratio
		ours, theirs float64
		holds        bool
	}{
		{cpuRow, 1, 10, true}, {cpuRow, 5.9, 10, true}, {cpuRow, 6, 10, false}, {cpuRow, 0, 10, false},
		{realRow, 90, 10, true}, {realRow, 20.1, 10, true}, {realRow, 20, 10, false},
		{realRow, 30, 0, false}, {realRow, 0, 0, false},
	} {
		ours, theirs := &table{}, &table{}
		c.row.add(ours, c.ours)
		c.row.add(theirs, c.theirs)
		if err := rec.gate(io.Discard, []ratio{c.row}, ours, theirs); (err == nil) != c.holds {
			t.Errorf("%s, %v against %v: %v", c.row.name, c.ours, c.theirs, err)
		}
	}
}

func TestARowWithoutAFigureFails(t *testing.T) {
	ours := &table{}
	cpuRow.add(ours, 1)
	if err := (standing{}).gate(io.Discard, []ratio{cpuRow}, ours, &table{}); err == nil || !strings.Contains(err.Error(), "not measured") {
		t.Error(err)
	}
}

func TestEachRowIsRecorded(t *testing.T) {
	if rec, err := readStanding(standingText); err != nil || rec.Release == "" || len(rec.Ratios) != len(ratios) {
		t.Errorf("%+v: %v", rec, err)
	}
	if _, err := readStanding([]byte(`{"ratios": {"cpu": 1}}`)); err == nil {
		t.Error("a record of one row was taken")
	}
}
