package attached

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
)

func TestOnlyTopicsThatExistWereAdded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		missing, looks := []string{"never", "late", "soon"}, 0
		got := created(t.Context(), missing, func(context.Context) (_, _ []string, _ error) {
			looks++
			return missing[:max(1, 3-looks)], nil, nil
		})
		if !slices.Equal(got, missing[1:]) {
			t.Errorf("added %q", got)
		}
	})
}
