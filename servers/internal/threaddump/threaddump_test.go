package threaddump

import (
	"strings"
	"testing"
)

const goDump = `SIGQUIT: quit
goroutine 1 gp=0xc000002380 m=nil [chan receive, 2 minutes]:
main.main()
	/src/main.go:10 +0x1d

goroutine 7 gp=0xc000003a40 m=nil [sync.Mutex.Lock, 1 minutes]:
internal/sync.runtime_SemacquireMutex(0x0?, 0x0?, 0x0?)
	/go/src/runtime/sema.go:95 +0x25
sync.(*Mutex).Lock(...)
	/go/src/sync/mutex.go:46
example.com/server/log.(*Writer).Append(0xc000010000, {0x1, 0x2})
	/src/log/writer.go:31 +0x45
example.com/server.serve()
	/src/serve.go:5 +0x45
`

const javaDump = `"main" #1 prio=5 tid=0x1 nid=0x2 waiting on condition
   java.lang.Thread.State: WAITING (parking)
	- parking to wait for  <0x1> (a java.util.concurrent.CountDownLatch$Sync)
	at kafka.Kafka.main(Kafka.scala:1)

"handler-0" #20 daemon prio=5 waiting for monitor entry
   java.lang.Thread.State: BLOCKED (on object monitor)
	at kafka.log.Log.append(Log.scala:7)

"handler-1" #21 daemon prio=5 waiting on condition
   java.lang.Thread.State: WAITING (parking)
	- parking to wait for  <0x2> (a java.util.concurrent.locks.ReentrantReadWriteLock$NonfairSync)
	at java.util.concurrent.locks.LockSupport.park(java.base@17/LockSupport.java:211)
	at kafka.cluster.Partition.shrink(Partition.scala:9)

JNI global refs: 15, weak refs: 0
`

const waitsForFuture = `"loader" #26 prio=5 waiting on condition
	- parking to wait for  <0x3> (a java.util.concurrent.CompletableFuture$Signaller)
	at kafka.Groups.onDeleted(Groups.java:2)
`

func read(text string) *Reader {
	var r Reader
	for line := range strings.SplitSeq(text, "\n") {
		r.Line(line)
	}
	return &r
}

func TestTheSummaryNamesWhereThreadsAreBlocked(t *testing.T) {
	for text, want := range map[string]string{
		goDump:                      "1 of 2 threads are blocked in log.(*Writer).Append",
		javaDump:                    "1 of 3 threads are blocked in kafka.cluster.Partition.shrink, and 1 in kafka.log.Log.append",
		"goroutine 1 [select]:\n":   "none of 1 threads waits for a lock",
		waitsForFuture:              "1 of 1 threads are blocked in kafka.Groups.onDeleted",
		"Quit (core dumped)\nbye\n": "",
	} {
		r := read(text)
		if r.Summary() != want || r.Ended() != (text == javaDump) {
			t.Errorf("got %q, ended %v; want %q", r.Summary(), r.Ended(), want)
		}
	}
}

func FuzzAnyLogCanBeRead(f *testing.F) {
	f.Add(goDump)
	f.Add(javaDump)
	f.Fuzz(func(t *testing.T, text string) {
		if summary := read(text).Summary(); strings.Contains(summary, "\n") {
			t.Errorf("the summary has several lines: %q", summary)
		}
	})
}
