package servers

import (
	"context"
	"strings"
	"testing"

	"soak/history"
)

const virtualDeadlock = `#31 "" virtual BLOCKED 2025-09-16T10:00:00Z
    at app.Groups.install(Groups.scala:1)
    - waiting to lock <app.Groups@1>
    - locked <app.Topics@2>

#32 "" virtual BLOCKED 2025-09-16T10:00:00Z
    at app.Topics.commit(Topics.scala:1)
    - waiting to lock <app.Topics@2>
    - locked <app.Groups@1>
`

func TestOnlyAJVMWithVirtualThreadsIsAskedForThem(t *testing.T) {
	for name, c := range map[string]struct{ thread, ofJcmd, want string }{
		"a deadlock": {"VirtualThread-unblocker", virtualDeadlock, "deadlock in Groups.install and Topics.commit; 1 of 2 threads are blocked"},
		"no jcmd":    {"VirtualThread-unblocker", "", "none of 1 threads"},
		"none":       {"main", virtualDeadlock, "none of 1 threads"},
	} {
		var seen events
		var kept strings.Builder
		log := NewCollector(1, nil, &seen)
		log.KeepRest(&kept)
		got := log.DumpThreads(t.Context(), Dumpable{
			Quit: func() error {
				_, err := log.Write([]byte(`"` + c.thread + "\" #1 runnable\n\nJNI global refs: 1\n"))
				return err
			},
			AllThreads: func(context.Context) []byte { return []byte(c.ofJcmd) },
		})
		log.KeepRest(nil)
		isDeadlock := name == "a deadlock"
		isReported := len(seen) == 1 && seen[0].Body.(*history.LogLine).CodePlace == "deadlock in Groups.install"
		if !strings.HasPrefix(got, c.want) || isReported != isDeadlock || strings.Contains(kept.String(), virtualDeadlock) != isDeadlock {
			t.Errorf("%s: %q, with the events %v and the log %q", name, got, seen, kept.String())
		}
	}
}
