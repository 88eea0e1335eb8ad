package machine

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestPressureIsTheWorseOfMachineAndContainer(t *testing.T) {
	dir := t.TempDir()
	p := Pressure{files: []string{filepath.Join(dir, "machine"), filepath.Join(dir, "container"), filepath.Join(dir, "absent")}}
	for _, step := range []struct {
		totals [2]int
		want   int
	}{{[2]int{5_000_000, 0}, 0}, {[2]int{5_600_000, 100_000}, 30}, {[2]int{5_700_000, 1_900_000}, 90}} {
		for i, total := range step.totals {
			text := fmt.Sprintf("some avg10=1.00 avg60=2.00 avg300=3.00 total=%d\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=7\n", total)
			if err := os.WriteFile(p.files[i], []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got := p.Percent(2 * time.Second); got != step.want {
			t.Errorf("%v: %d %%, want %d", step.totals, got, step.want)
		}
	}
}

func TestPressureByTheLoadAverage(t *testing.T) {
	for load, want := range map[float64]int{0.5: 0, 4: 0, 6: 50, 30: 100} {
		if got := waitingShare(load, 4); got != want {
			t.Errorf("load %v: %d %%, want %d", load, got, want)
		}
	}
}
