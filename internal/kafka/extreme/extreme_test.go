package extreme

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
)

func FuzzAStepIsReadAsItWasWritten(f *testing.F) {
	for _, text := range []string{"0", " 2", "a,b", `"`, "*", "+03 ", "{{.Data}}\n", "a=b"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = Parse(text) // it must not panic
		want := Value{Scope: Topic, Key: "min.insync.replicas", Text: text}
		got, err := Parse(want.String())
		if text != "" && (err != nil || got != want) {
			t.Errorf("%s is read as %s: %v", want, got, err)
		}
	})
}

func TestFaultyStepsAreRefused(t *testing.T) {
	for _, step := range []string{"", "a=1", "node a=1", "topic a", "topic a=", "topic =1", `topic a="1`, "broker a\nb=1"} {
		if v, err := Parse(step); err == nil {
			t.Errorf("%q is read as %s", step, v)
		}
	}
}

// The highest retention gives up nothing: if records vanish under it, a number has overflowed.
func TestOnlyLowValuesGiveUpAGuarantee(t *testing.T) {
	for step, want := range map[string]bool{
		"topic retention.ms=0":                   true,
		"broker log.retention.bytes=65536":       true,
		"topic retention.ms=-1":                  false,
		"topic retention.ms=9223372036854775807": false,
		`topic retention.ms=" 604800000 "`:       false,
		"topic local.retention.ms=0":             false,
		"topic delete.retention.ms=0":            false,
	} {
		v, _ := Parse(step)
		if got := GivesUp(KeepsRecords, v); got != want {
			t.Errorf("%s gives up records: %v", step, got)
		}
		if GivesUp(KeepsOffsets, v) {
			t.Errorf("%s gives up offsets", step)
		}
	}
}

func TestCeilingsProtectTheMachine(t *testing.T) {
	if got := Ceiling("num.io.threads", math.MaxInt32); got > 100 {
		t.Errorf("%d threads", got)
	}
	if got := Ceiling("message.max.bytes", math.MaxInt32); got != math.MaxInt32 {
		t.Errorf("a limit, which allocates nothing, is lowered to %d", got)
	}
}

func manySettings() *Catalogue {
	c := &Catalogue{}
	for i := range 100 {
		for _, scope := range []Scope{Broker, Cluster, Topic} {
			key := fmt.Sprintf([]string{"s%d.ms", "s%d.timeout.ms", "replica.s%d.ms", "remote.s%d.ms"}[i%4], i)
			c.Ends = append(c.Ends, Value{scope, key, "0"}, Value{scope, key, "2147483647"})
			c.Between = append(c.Between, Value{scope, key, "1"}, Value{scope, key, "500"})
		}
	}
	return c
}

func TestAPassTriesEachValueOnce(t *testing.T) {
	c := manySettings()
	var tried []string
	for _, trial := range c.Pass(3) {
		keys := map[string]bool{}
		for _, v := range trial.Values {
			if keys[v.Key] && v.Scope != Topic {
				t.Errorf("a broker gets two values of %s", v.Key)
			}
			keys[v.Key] = true
			if needsThree := v.Scope == Topic || strings.HasPrefix(v.Key, "replica."); needsThree != trial.Replicated {
				t.Errorf("%s is on three nodes: %v", v, trial.Replicated)
			}
			if v.IsTiered() != trial.Tiered {
				t.Errorf("%s has a remote store: %v", v, trial.Tiered)
			}
		}
		tried = append(tried, Steps(trial.Values)...)
	}
	want := Steps(slices.Concat(c.Ends, c.Between))
	slices.Sort(want)
	slices.Sort(tried)
	if !slices.Equal(tried, want) {
		t.Errorf("a pass has %d values of %d", len(tried), len(want))
	}
}

func TestASeedHasOneTrialAndLaterPassesHaveOthers(t *testing.T) {
	c := manySettings()
	first := c.Trial(1).Values
	if !slices.Equal(first, manySettings().Trial(1).Values) {
		t.Error("the same seed has another trial")
	}
	if again := c.Trial(uint64(len(c.Pass(0))) + 1); slices.Equal(first, again.Values) {
		t.Error("the second pass repeats the first")
	}
}

func TestLeftOutSettingsAreNamed(t *testing.T) {
	c := manySettings()
	c.LeaveOut("no store", Value.IsTiered)
	if len(c.LeftOut["no store"]) != 25 || slices.ContainsFunc(slices.Concat(c.Ends, c.Between), Value.IsTiered) {
		t.Errorf("left out: %v", c.LeftOut)
	}
	if c.HasValuesOf(manySettings()) || c.HasValuesOf(nil) || !c.HasValuesOf(c) {
		t.Error("catalogues are not told apart by their values")
	}
}
