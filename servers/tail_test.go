package servers

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestTailQuotesTheReasonOfACrash(t *testing.T) {
	chatter := strings.Repeat("INFO a client has connected\n", 40)
	goroutines := strings.Repeat("\ngoroutine 9 [select]:\nnet/http.(*conn).serve(0xc0)\n\t/go/src/net/http/server.go:20 +0x1\n", 500)
	for name, c := range map[string]struct{ log, want string }{
		"a Go panic": {
			chatter + "panic: nil map\n\ngoroutine 7 [running]:\npanic({0x1, 0x2})\n\t/go/src/runtime/panic.go:8 +0x1\n" +
				"shop/log.(*Log).Append(0xc0, {0x1, 0x2})\n\t/src/shop/log/log.go:42 +0x1\n" + goroutines,
			"panic: nil map, in shop/log.(*Log).Append (log.go:42)",
		},
		"a fatal error of Go": {
			"fatal error: concurrent map writes\n\ngoroutine 7 [running]:\ninternal/runtime/maps.fatal({0x1?, 0x0?})\n\t/go/src/runtime/panic.go:8\n" +
				"main.commit(...)\n\t/src/main.go:7\n" + goroutines + strings.Repeat("rax    0xca\n", 21),
			"fatal error: concurrent map writes, in main.commit (main.go:7)",
		},
		"glog": {chatter + "F0101 21:34:04.335611 server.go:93 Failed to create the handler\n", "F0101 21:34:04.335611 server.go:93 Failed to create the handler"},
		"Rust": {
			chatter + "thread 'main' panicked at src/log.rs:10:5:\nindex out of bounds\nnote: run with `RUST_BACKTRACE=1`\n",
			"thread 'main' panicked at src/log.rs:10:5: index out of bounds",
		},
		"Rust with a backtrace": {
			"thread 'main' panicked at src/log.rs:10:5:\nboom\nstack backtrace:\n   0: rust_begin_unwind\n   1: core::panicking::panic_fmt\n" +
				"             at /rustc/panicking.rs:7:1\n   2: shop::log::append\n             at ./src/log.rs:10:5\n",
			"thread 'main' panicked at src/log.rs:10:5: boom, in shop::log::append",
		},
		"Java": {
			"Exception in thread \"main\" java.lang.RuntimeException: no start\n\tat shop.Main.main(Main.java:3)\n" +
				"Caused by: java.io.IOException: torn index\n" + strings.Repeat("\tat shop.Log.load(Log.java:9)\n", 90) + "\t... 1 more\n",
			"Caused by: java.io.IOException: torn index, in shop.Log.load(Log.java:9)",
		},
		"a line after an exception": {
			"java.io.EOFException\n\tat shop.Net.read(Net.java:9)\nERROR the disk is gone\n",
			"java.io.EOFException, in shop.Net.read(Net.java:9); then: ERROR the disk is gone",
		},
		"a panic that the process has survived": {
			"thread 'worker' panicked at src/a.rs:1:1:\nboom\n" + chatter + "Error: no lock\n",
			strings.Repeat("INFO a client has connected\n", 17) + "Error: no lock",
		},
		"a long last line": {chatter + "Error: " + strings.Repeat("because ", 99), "Error: " + strings.Repeat("because ", 61) + "..."},
		"nothing":          {"", ""},
	} {
		if got := Tail([]byte(c.log)); got != c.want {
			t.Errorf("%s:\n got %q\nwant %q", name, got, c.want)
		}
	}
}

func TestOnlyFailedRestartsAreLeftToTheCheckers(t *testing.T) {
	restart := fmt.Errorf("healing: %w", &ProfileError{&RestartError{Err: errors.New("it ended")}})
	if got := FailedRestarts(errors.Join(restart, errors.Join(restart))); len(got) != 2 {
		t.Errorf("two failed restarts give %v", got)
	}
	if got := FailedRestarts(errors.Join(restart, errors.New("n2 stays paused"))); got != nil {
		t.Errorf("a failure of the harness is hidden behind %v", got)
	}
}

func TestAHintSeesWhatTheQuoteLeavesOut(t *testing.T) {
	p := Profile{Hints: []StartHint{{Match: regexp.MustCompile("Could not find"), Hint: "name the jars"}}}
	log := "Error: Could not find or load main class kafka.Kafka\nCaused by: java.lang.ClassNotFoundException: kafka.Kafka\n"
	if got := p.HintFor(fmt.Errorf("starting n1: %w", p.LastWords([]byte(log)))); got != "name the jars" {
		t.Errorf("the hint is %q", got)
	}
}
