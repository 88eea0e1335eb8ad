package gate

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"soak/checkers"
	"soak/internal/input/shard"
)

// storeShards makes each shard of a gate with one run for each. The runs have no folders.
func storeShards(t testing.TB, dir string, shards int, outcome func(number int) checkers.Outcome) {
	t.Helper()
	whole := Plan{Name: "wide", Entries: []Entry{{Scenario: "kill", Drivers: []string{"sim"}, Repetitions: shards}}}
	for number := 1; number <= shards; number++ {
		p, folder := whole, filepath.Join(dir, fmt.Sprint("part-", number), foldersDir, "wide")
		if err := p.Shard(shard.Part{Number: number, Of: shards}); err != nil {
			t.Fatal(err)
		}
		r, err := p.Run(Options{
			Do: func(j Job) Done {
				return Done{Seed: j.Seed, Report: &checkers.Report{Outcome: outcome(number), Sentence: "as planned"}}
			},
			Seed: func() uint64 { return 1 }, Now: func() time.Time { return today }, Stopped: func() string { return "" }, Save: func(*Result) error { return nil },
		})
		if err == nil {
			err = os.MkdirAll(folder, 0o755)
		}
		if err == nil {
			r.Repetitions[0].Attempts[0].report = nil // it has no run to go with it
			_, err = Write(folder, r)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestARepeatedShardFillsAGapAndErasesNoViolation(t *testing.T) {
	for _, c := range []struct {
		first, again checkers.Outcome
		want         string
	}{
		{checkers.Inconclusive, checkers.Holds, "passed"},
		{checkers.Holds, checkers.Inconclusive, "passed"},
		{checkers.Inconclusive, checkers.Inconclusive, "inconclusive"},
		{checkers.Violated, checkers.Holds, "failed"},
		{checkers.Holds, checkers.Violated, "failed"},
	} {
		dirs := []string{t.TempDir(), t.TempDir()}
		for i, ofSecond := range []checkers.Outcome{c.first, c.again} {
			storeShards(t, dirs[i], 3, func(number int) checkers.Outcome {
				if number == 2 {
					return ofSecond
				}
				return checkers.Holds
			})
		}
		set, err := shard.Find(dirs)
		if err != nil {
			t.Fatal(err)
		}
		merged, err := Merge(set, t.TempDir(), nil)
		if err != nil {
			t.Fatal(err)
		}
		if merged.Outcome != c.want || len(merged.Repetitions) != 3 || merged.Repetitions[1].Number != 2 {
			t.Errorf("%s and then %s: %s %s, want %s", c.first, c.again, merged.Outcome, merged.Sentence, c.want)
		}
	}
}

func BenchmarkMerge(b *testing.B) {
	for _, shards := range []int{1000, 10_000} {
		dir := b.TempDir()
		storeShards(b, dir, shards, func(int) checkers.Outcome { return checkers.Holds })
		b.Run(fmt.Sprint(shards), func(b *testing.B) {
			for b.Loop() {
				set, err := shard.Find([]string{dir})
				if err != nil {
					b.Fatal(err)
				}
				merged, err := Merge(set, b.TempDir(), nil)
				if err == nil {
					_, err = Write(merged.Dir, merged.Result)
				}
				if err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
