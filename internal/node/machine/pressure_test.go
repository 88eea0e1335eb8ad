package machine

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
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

func TestPressureInAPod(t *testing.T) {
	const psi, stat = "some avg10=1.00 total=%d\n", "nr_periods 200\nnr_throttled 109\nthrottled_time %d000\n"
	for name, tc := range map[string]struct {
		file, text            string
		own                   bool
		machine, inside, want int
	}{
		"busy neighbours excuse nothing":     {"cpu.pressure", psi, true, 900_000, 100_000, 10},
		"nodes outside wait with them":       {"cpu.pressure", psi, false, 900_000, 100_000, 90},
		"cgroup v2 is throttled":             {"cpu.stat", "nr_periods 200\nnr_throttled 109\nthrottled_usec %d\n", true, 100_000, 850_000, 85},
		"many processors count once":         {"cpu.stat", "nr_periods 200\nnr_throttled 102\nthrottled_usec %d\n", true, 100_000, 850_000, 20},
		"cgroup v1 is throttled":             {"cpu/cpu.stat", stat, true, 100_000, 850_000, 85},
		"cgroup v1 knows only the machine's": {"cpu/cpu.stat", stat, true, 900_000, 0, 90},
	} {
		dir := t.TempDir()
		put := func(file, text string, waited int) {
			path := filepath.Join(dir, file)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, fmt.Appendf(nil, text, waited), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		put("machine", psi, 0)
		put(tc.file, regexp.MustCompile(`nr_throttled \d+`).ReplaceAllString(tc.text, "nr_throttled 100"), 0)
		p := Pressure{files: pressureFiles(filepath.Join(dir, "machine"), cgroup(dir), tc.own)}
		p.Percent(0)
		put("machine", psi, tc.machine)
		put(tc.file, tc.text, tc.inside)
		if got := p.Percent(time.Second); got != tc.want {
			t.Errorf("%s: %d %%, want %d", name, got, tc.want)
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
