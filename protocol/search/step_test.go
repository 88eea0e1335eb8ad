package search_test

import (
	"slices"
	"strings"
	"testing"

	"soak/protocol/search"
)

func TestDrawnStepsReadAsTheyAreWritten(t *testing.T) {
	bench := search.NewBench(t, options(t, nil))
	for seed := range uint64(8) {
		steps, _, err := bench.Draw(t.Context(), seed, seed == 0)
		if err != nil || len(steps) < 15 {
			t.Fatalf("seed %d: %d steps, %v", seed, len(steps), err)
		}
		if again, err := search.Reprint(steps); err != nil || !slices.Equal(again, steps) {
			t.Fatalf("seed %d: %v\n%s", seed, err, strings.Join(steps, "\n"))
		}
	}
}

var badSteps = []struct{ line, want string }{
	{"reboot", "want a request"},
	{"Vote v0 {}", "sends no request Vote"},
	{"Metadata v99 {}", "newest version of Metadata"},
	{"Metadata v1 {Topic: $c}", `no field "Topic"`},
	{"Metadata v1 {Version: 3}", `no field "Version"`},
	{"Metadata v1 {Topics: 3}", "Topics: 3 does not fit"},
	{"Metadata v1 {Topics: [{Topic: $c}}", "no YAML"},
	{"Metadata v1 {Topics: &a [*a]}", "needs double quotes"},
	{"Metadata v1 {Topics: " + strings.Repeat("[", 500) + "}", "too many brackets"},
	{"Heartbeat v1 {Generation: $member(m1)}", "does not fit"},
	{"Heartbeat v1 {Generation: $count(m1)}", "no symbol $count"},
	{"Heartbeat v1 {Generation: 4294967296}", "does not fit"},
	{"Produce v3 {Topics: [{Topic: $c, Partitions: [{Records: {Codec: 9}}]}]}", "a batch needs Records"},
	{"Heartbeat v1 {Group: \"" + strings.Repeat("g", 20_000) + "\"}", "longer than"},
}

func TestABadStepIsNamed(t *testing.T) {
	for _, c := range badSteps {
		err := search.CheckSteps([]string{"restart all nodes", c.line})
		if err == nil || !strings.HasPrefix(err.Error(), "step 2: ") || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.60s: got %v, want %q", c.line, err, c.want)
		}
	}
}

func FuzzStep(f *testing.F) {
	f.Add(`Produce v9 as p1 elsewhere {Topics: [{Topic: $a.b, Partitions: [{Partition: 0, Records: {Records: [{Time: $time+10, Value: "v"}]}}]}]}`)
	for _, c := range badSteps[:8] {
		f.Add(c.line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		if lines, err := search.Reprint([]string{line}); err == nil && len(lines) != 1 {
			t.Errorf("%q reads as %q", line, lines)
		}
	})
}
