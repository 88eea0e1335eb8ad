package cli

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

func TestOneProcessorIsUsedOnlyWhileItIsEnough(t *testing.T) {
	light, middling := demand{busy: 0.2}, demand{busy: 0.6}
	var g governor
	for i, step := range []struct {
		demand demand
		looks  int
		one    bool
	}{
		{light, 3, true},
		{middling, 3, true},
		{demand{busy: 0.9}, 1, false},
		{middling, 2 * calmLooks, false},
		{light, calmLooks - 1, false},
		{light, 1, true},
		{demand{busy: 0.1, late: 0.02}, 1, false},
		{light, calmLooks - 1, false},
		{light, 1, true},
	} {
		for range step.looks {
			if one := g.oneIsEnough(step.demand); one != step.one {
				t.Fatalf("step %d, %+v: one processor is enough: %v", i, step.demand, one)
			}
		}
	}
}

func TestProcessorsAreGivenBack(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(3))
	synctest.Test(t, func(t *testing.T) {
		restore := fewProcessors(func(string) string { return "3" })
		time.Sleep(2 * processorsEvery)
		if n := runtime.GOMAXPROCS(0); n != 3 {
			t.Errorf("with GOMAXPROCS=3 the run has %d processors", n)
		}
		restore()

		restore = fewProcessors(func(string) string { return "" })
		time.Sleep(2 * processorsEvery)
		runtime.GOMAXPROCS(1) // as the governor does, unless the machine is busy
		restore()
		if n := runtime.GOMAXPROCS(0); n != 3 {
			t.Errorf("after the run there are %d processors, want 3", n)
		}
	})
}
