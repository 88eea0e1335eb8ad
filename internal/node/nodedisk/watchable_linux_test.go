package nodedisk

import (
	"os"
	"regexp"
	"testing"
)

func TestATrialLeavesNoWatchOnTheMainThread(t *testing.T) {
	filters := func() string {
		status, err := os.ReadFile("/proc/self/status")
		if err != nil {
			t.Fatal(err)
		}
		return regexp.MustCompile(`(Seccomp.*\n)+`).FindString(string(status))
	}
	before := filters()
	for range 20 { // Go chooses the thread
		_ = Watchable() // where it fails, it must leave nothing either
	}
	if after := filters(); after != before {
		t.Errorf("before:\n%safter:\n%s", before, after)
	}
}
