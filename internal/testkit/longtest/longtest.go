// Package longtest keeps slow tests out of a plain `go test ./...`, which has two minutes.
// `make test` adds the medium ones, and `make long` the long ones, but for a few that
// `make weekly` runs. Only tests import it.
//
//	func TestLongEveryBugIsFound(t *testing.T) {
//		longtest.Mark(t)
package longtest

import (
	"flag"
	"regexp"
	"runtime/debug"
	"sync"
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
	if Plain() {
		t.Skip("it is for make long")
	}
	collectLess()
}

// Medium skips a test of a second or more in the same way. It keeps its name, so CI runs it beside
// the quick tests of other packages, and under the race detector. Long tests get neither.
func Medium(t testing.TB) {
	t.Helper()
	if Plain() {
		t.Skip("it is for make test, or -run .")
	}
	collectLess()
}

// collectLess lasts for the rest of the test program. Slow tests make much garbage beside a small
// heap, so the collector would take much of their time.
var collectLess = sync.OnceFunc(func() { debug.SetGCPercent(400) })

// Plain reports whether go test has neither -run nor -update. The flags must have been parsed.
func Plain() bool {
	update := flag.Lookup("update")
	updating := update != nil && update.Value.String() == "true"
	return flag.Lookup("test.run").Value.String() == "" && !updating
}
