package machine

import (
	"testing"
	"time"
)

// phase is a slowdown that lasts for some time.
type phase struct {
	slowdown Slowdown
	lasts    time.Duration
}

// play measures the phases. It returns the last contention, and when the first was hopeless.
func play(phases ...phase) (last Contention, hopelessAt time.Duration) {
	var series slowdownSeries
	var at time.Duration
	for _, p := range phases {
		for end := at + p.lasts; at < end; at += measureEvery {
			last = series.add(p.slowdown, at)
			if last.IsHopeless && hopelessAt == 0 {
				hopelessAt = at
			}
		}
	}
	return last, hopelessAt
}

func TestOnlyALastingOverloadIsHopeless(t *testing.T) {
	for name, c := range map[string]struct {
		phases []phase
		want   time.Duration // 0: never
	}{
		"from the start":         {[]phase{{9, time.Minute}}, 40 * time.Second},
		"only busy":              {[]phase{{3, time.Hour}}, 0},
		"a compiler that ends":   {[]phase{{9, 30 * time.Second}, {1, time.Minute}}, 0},
		"with a moment's relief": {[]phase{{9, 20 * time.Second}, {1, 2 * time.Second}, {9, time.Minute}}, 40 * time.Second},
		"in the second minute":   {[]phase{{1, time.Minute}, {9, time.Minute}}, 102 * time.Second},
		"a backup in a night":    {[]phase{{1, 3 * time.Hour}, {9, 10 * time.Minute}, {1, time.Hour}}, 0},
	} {
		if _, got := play(c.phases...); got != c.want {
			t.Errorf("%s: hopeless after %s, want %s", name, got, c.want)
		}
	}
}

func TestWaitsGrowWithTheTimeThatIsTakenAway(t *testing.T) {
	for name, c := range map[string]struct {
		phases []phase
		want   float64
	}{
		"idle":               {[]phase{{1.2, time.Minute}}, 1},
		"a peak":             {[]phase{{1, time.Minute}, {9, 4 * time.Second}}, 1},
		"half of the time":   {[]phase{{2.1, time.Minute}}, 2},
		"it has just ended":  {[]phase{{3, time.Minute}, {1, 30 * time.Second}}, 3},
		"it ended long ago":  {[]phase{{3, time.Minute}, {1, 2 * time.Minute}}, 1},
		"the highest factor": {[]phase{{50, time.Minute}}, 5},
	} {
		if got, _ := play(c.phases...); got.stretch != c.want {
			t.Errorf("%s: the factor is %v, want %v", name, got.stretch, c.want)
		}
	}
}

func TestStretchFollowsTheWatchedMachine(t *testing.T) {
	if got := Stretch(time.Minute); got != time.Minute || IsBusy() {
		t.Errorf("without Watch: %s, busy: %t", got, IsBusy())
	}
	busy, _ := play(phase{2, time.Minute})
	current.Store(&busy)
	defer current.Store(nil)
	if got := Stretch(time.Minute); got != 2*time.Minute || !IsBusy() {
		t.Errorf("on a busy machine: %s, busy: %t", got, IsBusy())
	}
}
