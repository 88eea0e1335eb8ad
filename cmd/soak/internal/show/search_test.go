package show

import (
	"testing"

	"soak/history"
)

func TestAFindingNamesItsVersionsIfTheyAreFew(t *testing.T) {
	for want, f := range map[string]history.SearchFinding{
		"":                      {Seen: 2, Versions: []int16{0}},
		" (7 times, in v0, v1)": {Seen: 7, Versions: []int16{0, 1}},
		" (7 times)":            {Seen: 7, Versions: []int16{0, 1, 2, 3}},
	} {
		if got := where(&f); got != want {
			t.Errorf("%+v gives %q, want %q", f, got, want)
		}
	}
}
