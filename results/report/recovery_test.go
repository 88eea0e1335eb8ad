package report

import (
	"testing"
	"time"

	"soak/history"
)

// Every gap counts, but it belongs only to a fault that was proven and active in it.
func TestOutageBelongsToAProvenFault(t *testing.T) {
	for _, c := range []struct {
		name  string
		fault history.Fault
		want  time.Duration
	}{
		{"proven", history.Fault{ID: 1, Asked: 11e9, Effective: 12e9, Healed: 13e9}, 10 * time.Second},
		{"without evidence", history.Fault{ID: 1, Asked: 11e9, Healed: 13e9}, 0},
		{"over before", history.Fault{ID: 1, Asked: 1e9, Effective: 1e9, Healed: 9e9}, 0},
		{"never healed", history.Fault{ID: 1, Asked: 30.5e9, Effective: 30.6e9}, time.Second},
	} {
		o := newOutages([]history.Fault{c.fault})
		for _, at := range []int64{20e9, 10e9, 30e9, 31e9} {
			o.acked("orders", 0, at)
		}
		if got := o.longest().Length(); got != 10e9 {
			t.Errorf("%s: the longest gap is %d ns", c.name, got)
		}
		if got := o.worst()[1].Length(); got != int64(c.want) {
			t.Errorf("%s: %d ns, want %s", c.name, got, c.want)
		}
	}
}
