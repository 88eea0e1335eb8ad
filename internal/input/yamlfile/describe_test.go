package yamlfile

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestDescribeListsFieldsThatWouldNotBeWritten(t *testing.T) {
	got := Describe(func(o *Object) {
		Number(o, "nodes", new(int), 3, 1, 9)
		o.Object("load", false, func(o *Object) { o.Duration("every", new(time.Duration), 0, time.Second, time.Minute) })
		List(o, "topics", "topic", new([]bool), func(o *Object, idle *bool) { o.Flag("idle", idle) })
		Values(o, "seeds", new([]uint64), Seed)
	})
	want := []Field{
		{Name: "nodes", Default: "3", Least: "1", Most: "9"},
		{Name: "load", Fields: []Field{{Name: "every", Default: "0s", Least: "1s", Most: "1m0s"}}},
		{Name: "topics", Fields: []Field{{Name: "idle", Default: "false"}}},
		{Name: "seeds"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
