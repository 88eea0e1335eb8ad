package olddata

import (
	"slices"
	"testing"

	"soak/history"
)

func TestASweepSparesTheOldTopicAndThoseOfTheServer(t *testing.T) {
	swept := []string{"r12.orders", "soak-0a1b-keyed", "meta-7.3", "auto-4"}
	spared := []string{name, "__consumer_offsets", "_schemas", "r.orders", "metadata"}
	if got := ofRounds(slices.Concat(spared, swept)); !slices.Equal(got, swept) {
		t.Errorf("it sweeps %q, want %q", got, swept)
	}
}

func TestJoiningSpansHidesNoGap(t *testing.T) {
	for what, c := range map[string]struct {
		next  history.Span
		spans int
	}{
		"the next records":     {history.Span{Offset: 5, Seq: 5, Count: 1}, 1},
		"a missing offset":     {history.Span{Offset: 6, Seq: 5, Count: 1}, 2},
		"a missing record":     {history.Span{Offset: 5, Seq: 6, Count: 1}, 2},
		"a record comes twice": {history.Span{Offset: 5, Seq: 4, Count: 1}, 2},
	} {
		if got := extend([]history.Span{{Count: 5}}, c.next); len(got) != c.spans {
			t.Errorf("%s: %v, want %d spans", what, got, c.spans)
		}
	}
}
