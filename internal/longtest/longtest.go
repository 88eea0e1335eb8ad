// Package longtest keeps slow tests out of a plain `go test ./...`, which has four minutes.
// `make long` runs them, and so does CI. Only tests import it.
//
//	func TestLongEveryBugIsFound(t *testing.T) {
//		longtest.Mark(t)
package longtest

import (
	"flag"
	"regexp"
	"testing"
)

// Prefix and a capital begin the name of every long test. tools/steps.sh finds them by that.
const Prefix = "TestLong"

var name = regexp.MustCompile("^" + Prefix + "[A-Z]")

// Mark skips the test unless -run selected it, or -update is to renew what it compares with.
func Mark(t testing.TB) {
	t.Helper()
	if !name.MatchString(t.Name()) {
		t.Fatalf("the test's name must begin with %s and a capital, or CI would never run it", Prefix)
	}
	update := flag.Lookup("update")
	updating := update != nil && update.Value.String() == "true"
	if flag.Lookup("test.run").Value.String() == "" && !updating {
		t.Skip("it is for make long")
	}
}
