package series

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"soak/internal/input/shard"
	"soak/internal/node/machine"
)

// queuePlan makes the runs in its queue. Run 2 is tried again as run 20.
type queuePlan struct {
	queue    []int
	recorded []int
	peak     int
}

func (p *queuePlan) Next() (run int, due bool, err error) {
	if len(p.queue) == 0 {
		return 0, false, nil
	}
	run, p.queue = p.queue[0], p.queue[1:]
	return run, true, nil
}

func (p *queuePlan) Record(run, _ int, crowd Crowd) error {
	p.recorded = append(p.recorded, run)
	p.peak = max(p.peak, crowd.Peak)
	if run == 2 {
		p.queue = append(p.queue, 20)
	}
	return nil
}

// takeMinutes is a run that takes as many minutes of a bubble's time as its number says.
func takeMinutes(run int) (int, error) {
	time.Sleep(time.Duration(run) * time.Minute)
	return run, nil
}

func TestLocalKeepsItsLimits(t *testing.T) {
	roomOf := func(cores float64) *Room {
		return &Room{Read: func() (machine.Load, error) { return machine.Load{Cores: cores, Busy: 1, Free: 1 << 40}, nil }}
	}
	for name, c := range map[string]struct {
		limits Limits
		want   int
	}{
		"no limits":           {Limits{}, 1},
		"three jobs":          {Limits{Jobs: 3}, 3},
		"a busy machine":      {Limits{Jobs: 3, IsBusy: func() bool { return true }}, 1},
		"a large machine":     {Limits{Room: roomOf(64)}, 5},
		"two jobs, much room": {Limits{Jobs: 2, Room: roomOf(64)}, 2},
		"three jobs, no room": {Limits{Jobs: 3, Room: roomOf(1)}, 1},
		"two at least":        {Limits{Least: 2, Room: roomOf(1)}, 2},
		"two, but no memory":  {Limits{Least: 2, Room: &Room{Read: func() (machine.Load, error) { return machine.Load{Cores: 64}, nil }}}, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			plan := &queuePlan{queue: []int{5, 4, 3, 2, 1}}
			err := Local(plan, c.limits, takeMinutes)
			slices.Sort(plan.recorded)
			if err != nil || plan.peak != c.want || !slices.Equal(plan.recorded, []int{1, 2, 3, 4, 5, 20}) {
				t.Errorf("%s: %d at once, want %d; recorded %v: %v", name, plan.peak, c.want, plan.recorded, err)
			}
		})
	}
}

func TestAfterAnErrorOnlyTheRunsUnderWayCount(t *testing.T) {
	broken := errors.New("no java")
	for name, c := range map[string]struct{ first, second, want error }{
		"a failure":                   {broken, errors.New("later"), broken},
		"interrupted":                 {ErrStopped, ErrStopped, nil},
		"interrupted, then a failure": {ErrStopped, broken, broken},
	} {
		synctest.Test(t, func(t *testing.T) {
			plan := &queuePlan{queue: []int{1, 2, 3, 4}}
			err := Local(plan, Limits{Jobs: 3}, func(run int) (int, error) {
				_, _ = takeMinutes(run)
				return run, map[int]error{1: c.first, 2: c.second}[run]
			})
			if !errors.Is(err, c.want) || !slices.Equal(plan.recorded, []int{3}) {
				t.Errorf("%s: recorded %v: %v", name, plan.recorded, err)
			}
		})
	}
}

func TestARetryHasAWaveOfItsOwn(t *testing.T) {
	var waves [][]int
	err := InPods(&queuePlan{queue: []int{1, 2, 3}}, func(wave []int, ended func(int, int) error) (err error) {
		waves = append(waves, wave)
		for _, run := range wave {
			err = errors.Join(err, ended(run, run))
		}
		return err
	})
	if err != nil || !reflect.DeepEqual(waves, [][]int{{1, 2, 3}, {20}}) {
		t.Errorf("%v: %v", waves, err)
	}
}

func TestOnlyAShardThatEndsByItselfIsFinished(t *testing.T) {
	for name, c := range map[string]struct {
		err               error
		stopped, finished bool
	}{
		"done":    {finished: true},
		"stopped": {stopped: true},
		"failed":  {err: os.ErrClosed},
	} {
		s := Shard{Manifest: shard.Manifest{Kind: shard.Real, Part: shard.Part{Number: 1, Of: 1}}, Dir: t.TempDir()}
		if err := errors.Join(s.Begin(), s.End(c.err, c.stopped)); !errors.Is(err, c.err) {
			t.Fatalf("%s: %v", name, err)
		}
		set, err := shard.Find([]string{s.Dir})
		if err != nil {
			t.Fatal(err)
		}
		var finished []bool
		err = Merge(set, filepath.Join(t.TempDir(), "merged"), func(s shard.Stored) error {
			finished = append(finished, s.Finished)
			return nil
		})
		if err != nil || !slices.Equal(finished, []bool{c.finished}) {
			t.Errorf("%s: finished is %v: %v", name, finished, err)
		}
	}
}

func TestAShardTakesItsFreeSeeds(t *testing.T) {
	seeds := SeedRange{From: 10, Count: 9, Shard: shard.Part{Number: 2, Of: 3}}
	taken := func(seed uint64) bool { return seed == 14 }
	var got []uint64
	for seed, found := seeds.Next(10, taken); found; seed, found = seeds.Next(seed+1, taken) {
		got = append(got, seed)
	}
	if !slices.Equal(got, []uint64{11, 17}) {
		t.Errorf("the seeds are %v", got)
	}
}

func TestTheCeilingRisesAgain(t *testing.T) {
	var r Room
	r.backOff(4)
	r.backOff(5)
	for range forgiving - 1 {
		r.ended()
	}
	before := r.ceiling
	if r.ended(); before != 3 || r.ceiling != 4 {
		t.Errorf("the ceiling was %d, then %d", before, r.ceiling)
	}
}
