package app

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"soak/history"
	"soak/workloads/app/internal/token"
)

func TestARejectedRecordStaysRejected(t *testing.T) {
	for all, want := range map[bool]string{false: "R-R-", true: "RRRR"} {
		x, got := rejected{all: all}, ""
		for _, tokens := range [][]int{{1, 2}, {3}, {2, 4}, {4}} {
			taken, _ := x.takes(tokens)
			got += map[bool]string{true: "R", false: "-"}[taken]
		}
		if got != want {
			t.Errorf("all %t: %s, want %s", all, got, want)
		}
	}
}

func TestOnlyALaneThatNeitherSendsNorOutputsIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := idle(t, func(*Config) {})
		old := r.ledger.Next(0, 0, false)
		waiting := r.ledger.Next(0, 0, false)
		r.ledger.Written(waiting, 1)
		if r.ledger.Out(old, "invoices", 1); r.silentLanes(old) != nil {
			t.Error("it is working on its backlog")
		}
		time.Sleep(time.Minute)
		if got := r.silentLanes(old); len(got) != 1 || got[0].Offset != 1 {
			t.Errorf("after a minute of silence: %v", got)
		}
		if r.ledger.Sent(waiting); r.silentLanes(old) != nil {
			t.Error("it sends, and something else hides its output")
		}
	})
}

func TestACountStandsForTheFirstTokensOfItsKey(t *testing.T) {
	c := idle(t, func(c *Config) { c.Count, c.Keys = "n", 3 }).newCounts()
	for n := 1; n <= 3; n++ {
		c.add(2, n)
	}
	for _, step := range []struct {
		value     int
		reached   []int
		low, high bool
	}{{2, []int{1, 2}, true, false}, {1, nil, true, false}, {4, []int{3}, false, true}, {3, nil, false, false}} {
		reached := c.take(2, reading{value: step.value})
		if s := c.standing(); !slices.Equal(reached, step.reached) || s.low != step.low || s.high != step.high {
			t.Errorf("at %d: reached %v, %+v", step.value, reached, s)
		}
	}
	older := reading{value: 1, at: history.PartitionOffset{TopicPartition: history.TopicPartition{Partition: 1}}}
	if c.take(2, older); c.standing().low {
		t.Error("an older count of another partition has replaced the last")
	}
}

func TestOutputThatFollowsEachWriteIsToldFromASlowHandler(t *testing.T) {
	for name, outputs := range map[string]func(tenth int) bool{
		"windows": func(tenth int) bool { return tenth%40 == 2 },
		"slow":    func(tenth int) bool { return tenth%13 == 2 },
		"stalled": func(int) bool { return false },
	} {
		var p prompts
		progress, found := 0, false
		for tenth := range 400 {
			if outputs(tenth) {
				progress++
			}
			found = p.sees(time.UnixMilli(int64(100*tenth)), progress, tenth%40 == 0) || found
		}
		if found != (name == "windows") {
			t.Errorf("%s: %t", name, found)
		}
	}
}

func TestPreloadedLinesAreRecords(t *testing.T) {
	now := token.Prefix("").Values(0, 0).At(time.UnixMilli(1790000000123))
	for content, want := range map[string]string{
		"EUR\t1.08\r\n\r\n{now.ms} {now.s} {now.iso}\n": `"EUR"="1.08" ""="1790000000123 1790000000 2026-09-21T14:13:20.123Z" `,
		"\x00\x01\n\t": `""="\x00\x01\n\t" `,
	} {
		got := ""
		for _, record := range (preload{"rates", []byte(content)}).records(now) {
			got += fmt.Sprintf("%q=%q ", record.Key, record.Value)
		}
		if got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestOnlyALivenessProbeAllowsAStall(t *testing.T) {
	for _, hasProbe := range []bool{false, true} {
		r := idle(t, func(c *Config) { c.LivenessProbe = hasProbe })
		hasGap := false
		r.env.Gap = func(history.Gap) { hasGap = true }
		r.reportStall("after fault 1")
		if hasGap == hasProbe {
			t.Errorf("with a probe: %t; a gap: %t", hasProbe, hasGap)
		}
	}
}
