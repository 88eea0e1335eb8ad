package state

import (
	"slices"
	"testing"
)

func TestMergedWindowsKeepTheirGaps(t *testing.T) {
	merged := Merge([]Window{{20, 30}, {1, 9}, {2, 3}, {9, 10}})
	if want := (Windows{{1, 10}, {20, 30}}); !slices.Equal(merged, want) {
		t.Fatalf("merged: %v, want %v", merged, want)
	}
	for w, want := range map[Window]bool{{0, 1}: true, {10, 11}: true, {11, 19}: false, {31, 40}: false} {
		if got := merged.Touch(w.From, w.To); got != want {
			t.Errorf("they touch %v: %t, want %t", w, got, want)
		}
	}
}
