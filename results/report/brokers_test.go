package report

import (
	"strings"
	"testing"

	"soak/history"
)

func TestBrokersHaveLanesByTheirOwnIds(t *testing.T) {
	dir, run, rep := record(t, "orders")
	run.Attached = &history.Attached{Brokers: []history.Broker{{ID: 0}, {ID: 1}, {ID: 1001}}}
	page := draw(t, Input{Dir: dir, Run: run, Report: rep})
	for _, lane := range []string{">n0<", ">n1001<"} {
		if !strings.Contains(page, lane) {
			t.Errorf("no lane %s", lane)
		}
	}
}
