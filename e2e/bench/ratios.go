package main

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
)

//go:embed release.json
var standingText []byte

// standing is release.json: the last release, and by row this tree's figure divided by its.
type standing struct {
	Release string
	Ratios  map[string]float64
}

func readStanding(text []byte) (r standing, err error) {
	if err := json.Unmarshal(text, &r); err != nil {
		return r, fmt.Errorf("reading release.json: %w", err)
	}
	for _, x := range ratios {
		if r.Ratios[x.name] <= 0 {
			return r, fmt.Errorf("release.json has no ratio above 0 for %q", x.name)
		}
	}
	return r, nil
}

// ratio is a figure that is held against the last release's.
type ratio struct {
	name, what, unit string
	rate             bool // more is better
}

var (
	cpuRow   = ratio{"cpu", "soak run quick --driver sim: processor time", "s", false}
	seedsRow = ratio{"seeds", "soak campaign", "seeds/s", true}
	realRow  = ratio{"real", "soak campaign --profile black-box", "judged runs/h", true}
	testsRow = ratio{"tests", "go test -count=1 ./..., compiled already", "s", false}

	searchRow      = ratio{"search", "soak run search --profile black-box", "sequences", true}
	kafkaSearchRow = ratio{"kafka-search", "soak run search --release 4.4.0", "sequences", true}

	ratios = []ratio{cpuRow, seedsRow, realRow, searchRow, kafkaSearchRow, testsRow}
)

func pickRatios(list string) (picked []ratio, err error) {
	for name := range strings.SplitSeq(list, ",") {
		at := slices.IndexFunc(ratios, func(r ratio) bool { return r.name == name })
		if at < 0 {
			return nil, fmt.Errorf("there is no row %q: want cpu, seeds, real, search, kafka-search or tests", name)
		}
		picked = append(picked, ratios[at])
	}
	return picked, nil
}

func (r ratio) add(t *table, value float64) { t.add(r.what, value, r.unit, 1) }

// tolerance is the share of a recorded ratio by which it must not worsen.
const tolerance = 0.2

// holds is false also where a figure of 0 leaves no ratio.
func (r ratio) holds(measured, recorded float64) bool {
	if !(measured > 0) || math.IsInf(measured, 0) {
		return false
	}
	if r.rate {
		return measured > recorded*(1-tolerance)
	}
	return measured < recorded*(1+tolerance)
}

// gate prints the rows, and fails for each that has worsened or lacks a figure.
func (rec standing) gate(w io.Writer, rows []ratio, ours, theirs *table) error {
	fmt.Fprintf(w, "\n| row | what | %s | %s | ratio | recorded |\n|---|---|---|---|---|---|\n", ours.of, theirs.of)
	var errs []error
	for _, r := range rows {
		a, b, recorded := ours.find(r.what), theirs.find(r.what), rec.Ratios[r.name]
		if a == nil || b == nil {
			errs = append(errs, fmt.Errorf("%s was not measured", r.name))
			continue
		}
		measured := a.median() / b.median()
		fmt.Fprintf(w, "| %s | %s | %s | %s | %.2f | %.2f |\n", r.name, r.what, a.cell(), b.cell(), measured, recorded)
		if !r.holds(measured, recorded) {
			errs = append(errs, fmt.Errorf("%s: the ratio %.2f is a fifth or more worse than the %.2f of e2e/bench/release.json", r.name, measured, recorded))
		}
	}
	return errors.Join(errs...)
}
