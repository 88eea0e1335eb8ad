package logbug

import (
	"strings"
	"testing"
)

func TestACrashHasThePlaceOfTheServersOwnCode(t *testing.T) {
	for report, want := range map[string]string{
		"panic: boom" + goTail:                    "agent.Pusher.flush",
		failed + "java.io.IOException: x" + inLog: "Log.read",

		"n1 has ended: panic: nil map, in shop/log.(*Log).Append.func1 (log.go:42)":      "log.Log.Append",
		"panic: short, in encoding/binary.bigEndian.Uint16 (binary.go:9)":                "",
		"n1 has ended: panic: x … soak/broker/core.(*Core).fetch:12 … soak/broker.Run:3": "core.Core.fetch",
		"java.io.EOFException, in app//shop.Net.$anonfun$read$1(Net.scala:9); then: no":  "Net.read",
		"thread 'main' panicked at src/log.rs:10:5: boom, in shop::log::append":          "src/log.rs",
		"server: log.c:12: append: Assertion `n > 0' failed.":                            "log.c",
		"exit status 1, in the end": "",
		"":                          "",
	} {
		if got := PlaceIn(report); got != want {
			t.Errorf("%s\ngot %q, want %q", report, got, want)
		}
	}
}

func TestANameGivesItsPlace(t *testing.T) {
	for text := range entries {
		bug, _ := Find(entryOf(text))
		if got := PlaceOfName(bug.Name); got != bug.Place || lineNumber.MatchString(got) {
			t.Errorf("%q gives %q, and has %q", bug.Name, got, bug.Place)
		}
	}
}

func TestANameSurvivesEdits(t *testing.T) {
	for text, want := range map[string]string{
		"thread 'a' panicked at src/log.rs:LINE:9:\nno entry 7":        "panic in src/log.rs no entry",
		"thread 'a' panicked at 'no entry', src/log.rs:LINE:1":         "panic in src/log.rs no entry",
		"server: log.c:LINE: append: Assertion `size > 0' failed.":     "assertion in log.c append Assertion",
		"java.lang.NullPointerException\n\tat a.B.c(B.java:LINE)":      "NullPointerException in B.c",
		"/src/log.cc:LINE:5: runtime error: signed integer overflow 3": "undefined behaviour in log.cc runtime error signed integer overflow",
	} {
		for _, line := range []string{"42", "57"} {
			bug, _ := Find(entryOf(strings.ReplaceAll(text, "LINE", line)))
			if got := StableName(bug.Name, bug.Line); got != want {
				t.Errorf("%s\ngot %q, want %q", text, got, want)
			}
		}
	}
}

func TestAControllersFaultStaysInItsLine(t *testing.T) {
	const thrown = "\njava.lang.NullPointerException" + inLog
	for head, want := range map[string]bool{"ERROR Encountered quorum controller fault: createTopics": true, fault: false} {
		if bug, _ := Find(entryOf(head + thrown)); IsControllerFault(bug.Line) != want {
			t.Errorf("%s gives %q", head, bug.Line)
		}
	}
}

func TestAMessageIsPlainText(t *testing.T) {
	for line, want := range map[string]string{
		`{"level":"ERROR","msg":"no \"a\"","error":"Cannot propose","stack":"cut ...`: `no "a": Cannot propose`,
		`ERROR in {"msg":"x"}`: `ERROR in {"msg":"x"}`,
		`{"level":"ERROR"}`:    `{"level":"ERROR"}`,
	} {
		if got := Message(line); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
