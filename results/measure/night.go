package measure

import (
	"fmt"
	"slices"

	"soak/internal/input/night"
)

// summed are the measures that count something. A night adds them up.
var summed = []string{AckedRecords, FailedRecords, UnknownRecords, ProcessedTwice, Rebalances, LeaderChanges, Intervals, Faults}

// ofNight gives each other measure the value of its worst round, so a threshold holds for all.
func ofNight(dir string) (*Measures, error) {
	j, err := night.Read(dir)
	if err != nil {
		return nil, fmt.Errorf("measuring the night in %s: %w", dir, err)
	}
	m := &Measures{values: map[string]Value{}, samples: map[string][]float64{}}
	for _, d := range catalogue {
		var values []float64
		var sum float64
		for i := range j.Done {
			if v, known := j.Done[i].Measures[d.Name]; known {
				values, sum = append(values, v), sum+v
			}
		}
		switch {
		case values == nil:
			m.lack(len(j.Done) > 0, "no round has measured it", d.Name)
		case slices.Contains(summed, d.Name):
			m.set(d.Name, sum)
		case d.Better == Higher:
			m.set(d.Name, slices.Min(values))
		default:
			m.set(d.Name, slices.Max(values))
		}
	}
	return m, nil
}
