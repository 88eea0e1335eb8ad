package main

import "testing"

func TestASearchEndsWithTheFirstFailedSeed(t *testing.T) {
	const two = `{"version":"1"}` + "\n" + `{"seed":1}` + "\n" + `{"seed":2}` + "\n"
	if seeds, found := seedsUntilFailure([]byte(two + `{"seed":3,"failures":[{`)); seeds != 2 || found {
		t.Errorf("with half a line: %d seeds, found: %v", seeds, found)
	}
	if seeds, found := seedsUntilFailure([]byte(two + `{"seed":3,"failures":[{}]}` + "\n" + `{"seed":4}`)); seeds != 3 || !found {
		t.Errorf("%d seeds, found: %v", seeds, found)
	}
}
