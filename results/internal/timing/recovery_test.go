package timing

import (
	"slices"
	"testing"

	"soak/history"
)

// Faults end at 10 s and at 12 s, and the load at 20 s. Times are in seconds.
func TestRecoveries(t *testing.T) {
	for _, c := range []struct {
		name    string
		writes  [][2]int64 // when each began, and was acknowledged
		want    []int64
		missing int
	}{
		{"a write after each fault", [][2]int64{{10, 11}, {13, 14}}, []int64{1, 2}, 0},
		{"in any order", [][2]int64{{15, 16}, {13, 14}, {10, 11}}, []int64{1, 2}, 0},
		{"a write that began before the end shows nothing", [][2]int64{{9, 10}, {11, 13}, {14, 15}}, []int64{3, 3}, 0},
		{"a recovery outlasts the next fault", [][2]int64{{14, 15}}, []int64{5, 3}, 0},
		{"the partition never comes back", [][2]int64{{10, 11}}, []int64{1, 8}, 1},
	} {
		run := &history.Run{
			RecordTopics: []history.TopicInfo{{Name: "orders", Partitions: 1}, {Name: "archive", Partitions: 1, Idle: 1}},
			Phases:       []history.Phase{{Name: "steady", Start: 1e9}, {Name: "drain", Start: 20e9}},
		}
		tracker := NewRecoveryTracker(run, []history.Fault{
			{ID: 1, Effective: 5e9, Healed: 10e9}, {ID: 2, Effective: 11e9, Healed: 12e9},
			{ID: 3, Healed: 13e9}, {ID: 4, Effective: 19e9, Healed: 19.9e9}, // not confirmed; too late to tell
		})
		for _, w := range c.writes {
			tracker.Acked(history.TopicPartition{Topic: "orders"}, w[0]*1e9, w[1]*1e9)
		}
		var got []int64
		missing := 0
		for _, r := range tracker.Recoveries(20e9) {
			got = append(got, r.Length()/1e9)
			missing += r.Missing
		}
		if !slices.Equal(got, c.want) || missing != c.missing {
			t.Errorf("%s: %v with %d missing, want %v with %d", c.name, got, missing, c.want, c.missing)
		}
	}
}
