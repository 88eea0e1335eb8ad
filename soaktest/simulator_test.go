package soaktest_test

import (
	"strings"
	"testing"

	"soak/history"
	"soak/internal/testkit/longtest"
	"soak/internal/testkit/standin"
	"soak/soaktest"
)

const brief = `
election_interval: 500ms
intervals: 10
topics: [{name: orders, partitions: 1}]
workloads: {produce: {rate: 20}}
`

var simulated = soaktest.Options{Driver: "sim", Seed: 1}

func TestASeedRepeatsASimulatedRun(t *testing.T) {
	longtest.Medium(t)
	var hashes [2]uint64
	for i := range hashes {
		r := soaktest.Run(t, brief, simulated)
		r.Check("acked-records")
		run, err := history.ReadRun(r.Folder)
		if err != nil {
			t.Fatal(err)
		}
		hashes[i] = run.SimHash
	}
	if hashes[0] == 0 || hashes[0] != hashes[1] {
		t.Errorf("the hashes are %x", hashes)
	}
}

// parallelAs is a stand-in that is parallel if the real test is.
type parallelAs struct {
	testing.TB
	real *testing.T
}

func (p parallelAs) Setenv(name, value string) { p.real.Setenv(name, value) }

func refused(t *testing.T, want string, do func(testing.TB)) {
	t.Helper()
	w := standin.New("TestX")
	w.Test(func(w testing.TB) { do(parallelAs{w, t}) })
	if got := w.Failures(); !strings.Contains(got, want) {
		t.Errorf("got %q, want something of %q", got, want)
	}
}

func TestStartRefusesTheSimulator(t *testing.T) {
	refused(t, "no client can connect", func(t testing.TB) { soaktest.Start(t, simulated) })
}

func TestAParallelTestCannotSimulate(t *testing.T) {
	t.Parallel()
	refused(t, "take t.Parallel out", func(t testing.TB) { soaktest.Run(t, brief, simulated) })
}

func TestNoSimulationRunsBesideACluster(t *testing.T) {
	longtest.Medium(t)
	soaktest.Start(t, soaktest.Options{Load: &soaktest.Load{}})
	refused(t, "end the other cluster first", func(t testing.TB) { soaktest.Run(t, brief, simulated) })
}
