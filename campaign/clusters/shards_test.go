package clusters

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"soak/campaign"
	"soak/campaign/internal/series"
	"soak/chaos"
	"soak/history"
	"soak/internal/input/shard"
)

// filed gives each run a folder with a name of its own, as a real one has.
type filed struct {
	runner
	dir     string
	stopped *atomic.Bool
}

func (f filed) Run(j job) (Result, error) {
	r, err := f.runner.Run(j)
	if err != nil {
		f.stopped.Store(errors.Is(err, series.ErrStopped))
		return r, err
	}
	folder, err := os.MkdirTemp(f.dir, "run-")
	if err != nil {
		return r, err
	}
	r.Folder = filepath.Base(folder)
	return r, os.WriteFile(filepath.Join(folder, history.RunFile), nil, 0o644)
}

// runShard makes one of three shards of seven seeds, or of a sweep. Number 0 is the whole.
func runShard(t *testing.T, f *fake, server runner, number int, asked *CrashPoints) (dir string, _ *Tally) {
	t.Helper()
	s := f.options(t.TempDir())
	s.Seeds, s.Repeat = 7, 1
	var stopped atomic.Bool // the campaign asks while a run is under way
	s.runner, s.stopped = filed{server, s.dir, &stopped}, stopped.Load
	s.header.Flags["set"] = "home=" + s.dir
	if number > 0 {
		s.Shard = shard.Part{Number: number, Of: 3}
	}
	s.sweepPoints(asked)
	s.manifest = (&Campaign{header: s.header, request: Request{CrashPoints: asked}}).manifest(s)
	end, err := runSeeds(s)
	if err != nil {
		t.Fatal(err)
	}
	return s.dir, end.Tally
}

func merge(t *testing.T, dirs ...string) (_ *Merged, lacking string) {
	t.Helper()
	set, err := shard.Find(dirs)
	if err != nil {
		t.Fatal(err)
	}
	out := t.TempDir()
	m, err := MergeShards(set, out, campaign.Known{})
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range m.Rows() {
		if _, err := os.Stat(filepath.Join(out, g.Folder, history.RunFile)); err != nil {
			t.Error(err)
		}
	}
	return m, set.Lacking()
}

func TestMergedShardsOfSeedsEqualTheWhole(t *testing.T) {
	loss := violated("acked-records/lost-tail")
	run := func(number int) (string, *Tally) {
		f := newFake(map[uint64][]Result{3: {loss, loss}, 4: {inconclusive("a stall")}, 5: {loss}})
		return runShard(t, f, f, number, nil)
	}
	_, whole := run(0)
	a, _ := run(1)
	b, _ := run(2)
	c, _ := run(3)
	for _, dirs := range [][]string{{a, b, c}, {c, a, b, a}} {
		m, lacking := merge(t, dirs...)
		got, want := m.Rows()[0], whole.Rows()[0]
		if lacking != "" || !reflect.DeepEqual(m.Outcomes(), whole.Outcomes()) || len(m.Rows()) != 1 || !slices.Equal(got.Seeds, want.Seeds) || m.Repeats(got) != whole.Repeats(want) {
			t.Errorf("merged: %v, %+v, %q; whole: %v, %+v", m.Outcomes(), got, lacking, whole.Outcomes(), want)
		}
	}
	healed := newFake(nil)
	again, _ := runShard(t, healed, healed, 3, nil)
	if m, _ := merge(t, a, b, again, c); m.Failed != 2 || m.Tally.Seeds != 7 {
		t.Errorf("after a shard was repeated, %d of %d seeds have failed", m.Failed, m.Tally.Seeds)
	}
	stopped := newFake(nil)
	stopped.stopAt = 2
	unfinished, _ := runShard(t, stopped, stopped, 1, nil)
	if _, lacking := merge(t, unfinished, b, c); lacking != "shard 1 of 3 is unfinished" {
		t.Errorf("lacking: %q", lacking)
	}
}

func TestMergedShardsOfASweepEqualTheWhole(t *testing.T) {
	const breaks = "disk-crash before rename of log/3.tmp"
	var tried []string
	run := func(number int) (string, *Tally) {
		s := &sweptServer{fake: newFake(nil), breaks: breaks}
		dir, tally := runShard(t, s.fake, s, number, &CrashPoints{Kinds: []string{chaos.DiskCrash}})
		if number > 0 {
			tried = append(tried, slices.Compact(slices.Sorted(slices.Values(s.tried)))...)
		}
		return dir, tally
	}
	_, whole := run(0)
	a, first := run(1)
	b, _ := run(2)
	c, _ := run(3)
	if distinct := slices.Compact(slices.Sorted(slices.Values(tried))); len(distinct) != len(tried) {
		t.Errorf("two shards have tried one point: %s", strings.Join(tried, "\n"))
	}
	m, _ := merge(t, c, a, b)
	if len(m.Swept.Failed) != 1 || m.Swept.Failed[0].Point != breaks {
		t.Errorf("failed: %+v", m.Swept.Failed)
	}
	slices.Sort(whole.Swept.Missed)
	if m.Swept.Failed, whole.Swept.Failed = nil, nil; !reflect.DeepEqual(m.Swept, whole.Swept) {
		t.Errorf("merged: %+v; whole: %+v", m.Swept, whole.Swept)
	}
	if m, _ := merge(t, b, c); m.Swept.Left != first.Swept.Points || m.Swept.Left == 0 {
		t.Errorf("without a shard of %d points: %+v", first.Swept.Points, m.Swept)
	}
}
