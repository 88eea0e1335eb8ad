package suite

import (
	"os"
	"slices"
	"testing"

	"soak/chaos/scenario"
	"soak/history/failure"
	"soak/internal/input/shard"
)

func TestEachTestHasANameOfItsOwnAndEachScenarioATimeLimit(t *testing.T) {
	tests := BuiltIn()
	if names := slices.Compact(slices.Sorted(slices.Values(Names(tests)))); len(names) != len(tests) {
		t.Errorf("%d tests have only %d names", len(tests), len(names))
	}
	for _, test := range faultTests() {
		plan, err := scenario.Parse(test.Name, []byte(test.text))
		if err != nil || plan.TimeLimit == 0 || len(plan.Faults) == 0 {
			t.Errorf("%s: want a scenario with a fault and a time limit: %v", test.Name, err)
		}
	}
}

func TestAPatternNamesATestAnAreaOrSeveral(t *testing.T) {
	tests := []Test{{Name: "faults/writes/kill-all"}, {Name: "faults/writes/kill-all-2"}, {Name: "faults/groups/kill-all"}}
	for pattern, want := range map[string]int{
		"faults/writes/kill-all": 1, "faults/writes": 2, "faults/writes/": 2, "faults": 3, "faults/*/kill-all": 2,
		"fault": 0, "kill-all": 0, "": 0, "[": 0,
	} {
		chosen, err := Choose(tests, []string{pattern})
		if len(chosen) != want || (err != nil) != (want == 0) {
			t.Errorf("%q names %d tests, want %d; the error is %v", pattern, len(chosen), want, err)
		}
	}
}

func TestShardsTakeEachTestOnce(t *testing.T) {
	const shards = 3
	var taken []string
	for number := 1; number <= shards; number++ {
		taken = append(taken, Names(OfShard(BuiltIn(), shard.Part{Number: number, Of: shards}))...)
	}
	if want := slices.Sorted(slices.Values(Names(BuiltIn()))); !slices.Equal(slices.Sorted(slices.Values(taken)), want) {
		t.Errorf("the shards take %d tests, want each of the %d once", len(taken), len(want))
	}
}

func TestTheCacheKeepsOnlyWhatStandsForABuild(t *testing.T) {
	c, build := cache{t.TempDir()}, &Build{identity: "one"}
	err := c.store(build, cachedTries{
		"judged": {{Outcome: failure.Fails, IsSpoilt: true, Folder: "gone"}},
		"spoilt": {{Outcome: failure.Undecided, IsSpoilt: true}, {Outcome: failure.Passes}},
	}, true)
	got := c.read(build)
	if err != nil || len(got) != 1 || got["judged"][0].Folder != "" {
		t.Errorf("the cache has %+v, want only the judged test, without its folder: %v", got, err)
	}
	if other := c.read(&Build{identity: "other"}); len(other) > 0 {
		t.Errorf("another build has %+v, want nothing", other)
	}
	if err := os.WriteFile(c.file(build), []byte(`{"judged": [`), 0o644); err != nil || len(c.read(build)) > 0 {
		t.Errorf("a damaged file gives %+v, want nothing: %v", c.read(build), err)
	}
}
