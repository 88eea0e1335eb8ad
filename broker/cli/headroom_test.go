package cli

import "testing"

func TestOnlyABusyBrokerWithASmallHeapLetsGarbageGather(t *testing.T) {
	for _, tt := range []struct {
		name            string
		live, allocated uint64
		want            int
	}{
		{"quiet", 8 << 20, busyBytes - 1, defaultGC},
		{"busy", headroom / 4, busyBytes, 400},
		{"busy before the first collection", 0, busyBytes, 100 * headroom / smallestHeap},
		{"busy with a large heap", 10 * headroom, 100 * busyBytes, defaultGC},
	} {
		if got := gcPercent(tt.live, tt.allocated); got != tt.want {
			t.Errorf("%s: %d %%, want %d %%", tt.name, got, tt.want)
		}
	}
}
