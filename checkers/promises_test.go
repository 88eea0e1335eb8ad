package checkers

import (
	"slices"
	"testing"

	"soak/checkers/internal/judge"
)

func TestEachPromiseIsOfAKindThatACheckerReports(t *testing.T) {
	for kind := range promises {
		if !slices.ContainsFunc(shipped, func(e *judge.Entry) bool { _, has := e.Kinds[kind]; return has }) {
			t.Errorf("no checker reports %q", kind)
		}
	}
}
