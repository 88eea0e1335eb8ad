package inspect

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestPrintedFixesDoNoHarm(t *testing.T) {
	failDisk := func(f *fake) {
		f.dirs = []kmsg.DescribeLogDirsResponseDir{{Dir: "/data", ErrorCode: kerr.KafkaStorageError.Code}}
	}
	for name, c := range map[string]struct {
		change             func(*fake)
		kind, fix, command string // no command: there must be none
	}{
		"a move is throttled": {func(f *fake) { f.topic("o", "1 1") }, "one-replica", "KafkaTopic", "--execute --throttle 50000000"},
		"and verified":        {func(f *fake) { f.topic("o", "1 1") }, "one-replica", "removes the throttle", "--verify"},
		"no file to execute":  {func(f *fake) { f.move() }, "one-replica", "once no reassignment", ""},
		"a managed topic":     {func(f *fake) { f.own["orders"] = settings{minISR: "1"} }, "min-isr-topics", "KafkaTopic", minISR + "=2"},
		"a lone leader":       {func(f *fake) { f.topic("o", "1,2,3 1").setAll(minISR, "1") }, "min-isr-default", "writes stop at once", ""},
		"two replicas":        {func(f *fake) { f.topic("o", "1,2 1,2").own["o"] = settings{minISR: "1"} }, "min-isr-topics", "third replica", ""},
		"a KRaft disk":        {func(f *fake) { failDisk(f); f.id = "-x1" }, "disk-failed", "Format it", "format --ignore-formatted --cluster-id=-x1 "},
		"an odd cluster id":   {func(f *fake) { failDisk(f); f.id = "a;b" }, "disk-failed", "Format it", "--cluster-id=CLUSTER_ID "},
		"a ZooKeeper disk":    {func(f *fake) { failDisk(f.zooKeeper()) }, "disk-failed", "Replace the disk", ""},
		"the only copy":       {func(f *fake) { failDisk(f.topic("o", "1 ")) }, "disk-failed", "Do not start with an empty disk", ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := healthy()
			c.change(f)
			found := f.look(t).Findings
			i := slices.IndexFunc(found, func(f Finding) bool { return f.Kind == c.kind })
			if i < 0 {
				t.Fatalf("found %+v", found)
			}
			commands := strings.Join(found[i].Commands, "\n")
			if !strings.Contains(found[i].Fix, c.fix) || !strings.Contains(commands, c.command) || (commands == "") != (c.command == "") {
				t.Errorf("%s\n%s", found[i].Fix, commands)
			}
		})
	}
}
