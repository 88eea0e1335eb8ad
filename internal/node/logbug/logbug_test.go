package logbug

import (
	"slices"
	"strings"
	"testing"

	"soak/internal/node/logline"
)

func entryOf(text string) Entry {
	lines := strings.Split(text, "\n")
	level, _, _ := logline.LevelPatterns{}.Of([]byte(lines[0]))
	return Entry{Level: level, Lines: lines}
}

const (
	failed = "[2026-03-14 15:09:26,057] ERROR Error processing append on orders-0 (kafka.server.ReplicaManager)\n"
	warned = "[2026-03-14 15:09:26,057] WARN Retrying (kafka.server.ReplicaManager)\n"
	fault  = "[2026-03-14 15:09:26,057] ERROR Encountered metadata publishing fault: Error applying topics delta in 17"
	inLog  = "\n\tat java.base/java.util.Optional.get(Optional.java:143)\n\tat kafka.log.Log$.$anonfun$read$2(Log.scala:9)"
	goTail = "\ngoroutine 7 [running]:\nmain.serve.func1()\n\t/src/main.go:20 +0x1\npanic({0x6a, 0x7b})\n\t/go/src/runtime/panic.go:792 +0x132" +
		"\nexample.com/x/agent.(*Pusher).flush.func2(0xc0, {0x1, 0x2})\n\t/src/agent/pusher.go:88 +0x1d"
)

// entries have the place that each names; "" if it is no bug.
var entries = map[string]string{
	failed + "java.lang.NullPointerException: x is null" + inLog:                                     "NullPointerException in Log.read",
	warned + "java.lang.ArrayIndexOutOfBoundsException: 3" + inLog:                                   "ArrayIndexOutOfBoundsException in Log.read",
	failed + "java.lang.IllegalStateException: Offset mismatch" + inLog:                              "IllegalStateException in Log.read",
	failed + "java.util.ConcurrentModificationException\n\tat a.B$C.lambda$go$0(B.java:1)":           "ConcurrentModificationException in B.C.go",
	failed + "a.WrapException: x\n\tat a.B.c(B.java:1)\nCaused by: java.lang.AssertionError" + inLog: "AssertionError in Log.read",
	failed + "java.lang.NullPointerException":                                                        "NullPointerException Error processing append on",
	`Exception in thread "cleaner" java.lang.ClassCastException: a` + inLog:                          "ClassCastException in Log.read",
	"2026-03-14 15:09:26 ERROR no append: java.lang.NullPointerException":                            "NullPointerException no append",
	fault + "\njava.lang.IllegalArgumentException: requirement failed" + inLog:                       "IllegalArgumentException in Log.read",
	fault: "metadata publishing fault Error applying topics delta in",
	`{"level":"ERROR","message":"failed","error":{"stack":"java.lang.NullPointerException\n\tat a.B.c(B.java:1)"}}`: "NullPointerException in B.c",

	failed + "org.apache.kafka.common.errors.NotLeaderOrFollowerException: no" + inLog:              "",
	failed + "java.lang.IllegalArgumentException: bad name" + inLog:                                 "",
	warned + "java.lang.IllegalStateException: Offset mismatch" + inLog:                             "",
	failed + "java.lang.IllegalStateException: x" + inLog + "\nCaused by: java.io.IOException: EIO": "",
	failed + "java.lang.IllegalStateException: This entry is marked for cleanup" + inLog:            "",
	failed + "java.io.IOException: x\n\tSuppressed: java.lang.NullPointerException" + inLog:         "",
	fault + "\norg.apache.kafka.common.errors.KafkaStorageException: offline" + inLog:               "",
	"[2026-03-14 15:09:26,057] INFO Ignoring java.lang.NullPointerException":                        "",

	"2026/03/14 15:09:26 http: panic serving 10.0.0.1:4: boom" + goTail:                                        "panic in agent.Pusher.flush",
	"2026-03-14T15:09:26Z\tINFO\tthe handler has ended" + goTail:                                               "panic in agent.Pusher.flush",
	"2026-03-14T15:09:26Z\tERROR\tno fetch: runtime error: index out of range [3]":                             "panic no fetch runtime error index out",
	`{"level":"error","msg":"recovered from panic","stacktrace":"a/b.Get\n\t/a/b/b.go:3\na/b.Run\n\tb.go:9"}`:  "panic in b.Get",
	"==================\nWARNING: DATA RACE\nWrite at 0x00c0 by goroutine 7:\n  main.add()\n      /src/a.go:3": "data race in main.add",
	"2026-03-14T15:09:26Z\tERROR\tno leader\nmain.serve\n\t/src/main.go:20":                                    "",
	"2026-03-14T15:09:26Z\tINFO\tpanic recovered by default":                                                   "",
	"SIGQUIT: quit\ngoroutine 1 [select]:\nmain.main()\n\t/src/main.go:20":                                     "",

	"thread 'worker' (17) panicked at crates/wal/src/segment.rs:42:9:\nattempt to subtract with overflow": "panic in src/segment.rs:42",
	"thread 'worker' panicked at 'no entry', src/lib.rs:7:1":                                              "panic in src/lib.rs:7",

	"server: log.c:12: append: Assertion `n > 0' failed.":                                                   "assertion in log.c:12",
	"ERROR 2026-03-14 15:09:26,057 [shard 0] assert - vassert.cc:3 - Assert failure: (/v/raft/stm.cc:52) x": "assertion in stm.cc:52",
	"SUMMARY: AddressSanitizer: heap-use-after-free /src/log.cc:88:3 in append":                             "AddressSanitizer in log.cc:88",
	"/src/log.cc:9:5: runtime error: signed integer overflow":                                               "undefined behaviour in log.cc:9",

	"WARN  2026-03-14 15:09:26,057 [shard 0:main] seastar - Exceptional future ignored: seastar::broken_promise (broken promise), backtrace: 0x5f1": "ignored future with broken_promise",
	"WARN  2026-03-14 15:09:26,057 [shard 0:main] rpc - Exception in a request: seastar::timed_out_error (timedout)":                                "",

	"Traceback (most recent call last):\n  File \"/a/net.py\", line 3, in serve\n  File \"/a/log.py\", line 9, in read\n    x[1]\nKeyError: 1": "KeyError in log.read",
	"  File \"/a/log.py\", line 9, in read\nKeyError: 1\n\nDuring handling:\n  File \"/a/log.py\", line 11, in read\nOSError: no file":         "",

	"TypeError: x is undefined\n    at Array.map (<anonymous>)\n    at Log.read (/app/log.js:3:9)": "TypeError in log.js Log.read",
	"ERROR failed: RangeError [ERR_OUT_OF_RANGE]: 9\n    at file:///app/log.mjs:3:9":               "RangeError in log.mjs",
	"Error: read ECONNRESET\n    at Log.read (/app/log.js:3:9)":                                    "",
}

func hasClue(e Entry) bool {
	return slices.ContainsFunc(e.Lines, func(line string) bool { return HasClue([]byte(line)) })
}

func TestBugsAreNamedByTheirPlace(t *testing.T) {
	for text, want := range entries {
		e := entryOf(text)
		bug, found := Find(e)
		if bug.Name != want || bug.NeedsCause || found != (want != "") || found && !hasClue(e) {
			t.Errorf("%s\ngot %q, want %q; has a clue: %v", text, bug.Name, want, hasClue(e))
		}
	}
}

func TestAPartThatIsNotRunningNeedsACause(t *testing.T) {
	for _, message := range []string{"Kafka scheduler is not running.", "This instance is in invalid state, initialized: false"} {
		e := entryOf(failed + "java.lang.IllegalStateException: " + message + inLog)
		if bug, found := Find(e); !found || !bug.NeedsCause || !hasClue(e) {
			t.Errorf("%s: got %+v, %v", message, bug, found)
		}
	}
}

func FuzzFind(f *testing.F) {
	for text := range entries {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		e := entryOf(text)
		if bug, found := Find(e); found && bug.Name == "" || Named(e, e.Lines[0]).Name == "" {
			t.Error("a bug without a place")
		}
	})
}
