package main

import (
	"fmt"
	"io"
	"slices"
)

// table is what was measured of one subject, in the order in which it was first measured.
type table struct {
	of   string
	rows []*row
}

type row struct {
	what, unit string
	digits     int
	values     []float64 // ascending
}

// add notes one figure.
func (t *table) add(what string, value float64, unit string, digits int) {
	r := t.find(what)
	if r == nil {
		r = &row{what: what, unit: unit, digits: digits}
		t.rows = append(t.rows, r)
	}
	r.values = append(r.values, value)
	slices.Sort(r.values)
}

func (t *table) find(what string) *row {
	if at := slices.IndexFunc(t.rows, func(r *row) bool { return r.what == what }); at >= 0 {
		return t.rows[at]
	}
	return nil
}

func (r *row) median() float64 { return r.values[len(r.values)/2] }

func (r *row) number(v float64) string { return fmt.Sprintf("%.*f", r.digits, v) }

func (r *row) ends() (least, most string) {
	return r.number(r.values[0]), r.number(r.values[len(r.values)-1])
}

// cell is the median, and the range if there are several values.
func (r *row) cell() string {
	median := r.number(r.median()) + " " + r.unit
	if len(r.values) == 1 {
		return median
	}
	least, most := r.ends()
	return fmt.Sprintf("%s (%s–%s)", median, least, most)
}

func (t *table) print(w io.Writer) {
	for _, r := range t.rows {
		least, most := r.ends()
		fmt.Fprintf(w, "| %s | %s | %s %s | %s | %s |\n", t.of, r.what, r.number(r.median()), r.unit, least, most)
	}
}

// printBeside prints each figure, the peer's, and the ratio of their medians.
func (t *table) printBeside(w io.Writer, peer *table) {
	fmt.Fprintf(w, "\n| what | %s | %s | ratio |\n|---|---|---|---|\n", t.of, peer.of)
	for _, r := range t.rows {
		theirs, ratio := "–", "–"
		if p := peer.find(r.what); p != nil {
			theirs, ratio = p.cell(), fmt.Sprintf("%.2f", r.median()/p.median())
		}
		fmt.Fprintf(w, "| %s | %s | %s | %s |\n", r.what, r.cell(), theirs, ratio)
	}
}
