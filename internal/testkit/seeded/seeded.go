// Package seeded makes a property test draw the same cases in each run, so that it is never flaky.
//
//	seeded.Check(t, 40, func(t *rapid.T) { … })
//
// The flag -rapid.seed gives it other cases, and -rapid.checks then says how many.
package seeded

import (
	"flag"
	"strconv"
	"testing"

	"pgregory.net/rapid"
)

// Check is rapid.Check for so many cases. It sets flags, so the test must not be parallel.
func Check(t *testing.T, cases int, property func(*rapid.T)) {
	t.Helper()
	if flag.Lookup("rapid.seed").Value.String() == "0" {
		set(t, "rapid.seed", "1")
		set(t, "rapid.checks", strconv.Itoa(cases))
	}
	rapid.Check(t, property)
}

func set(t *testing.T, name, value string) {
	before := flag.Lookup(name).Value.String()
	t.Cleanup(func() { _ = flag.Set(name, before) }) // it has had that value
	if err := flag.Set(name, value); err != nil {
		t.Fatal(err)
	}
}
