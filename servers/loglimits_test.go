package servers

import (
	"strings"
	"testing"

	"soak/history"
)

func TestALimitOfTheMachineIsReportedOnceInABoot(t *testing.T) {
	for line, want := range map[string]history.Limit{
		"java.nio.file.FileSystemException: /d/0.log: Too many open files": history.LimitFiles,
		strings.Repeat("x", 900) + " accept4: too many open files":         history.LimitFiles,
		"open /d/0.log: too many open files in system":                     history.LimitSystemFiles,
		"Caused by: java.lang.OutOfMemoryError: Map failed":                history.LimitMappings,
		"java.lang.OutOfMemoryError: unable to create native thread":       history.LimitThreads,
		"java.io.IOException: No space left on device":                     history.LimitDisk,
		"error: disk: write a: no space left on device [fault shim]":       "",
		"java.lang.OutOfMemoryError: Java heap space":                      "",
		"runtime: out of memory: cannot allocate 1099511627776-byte block": "",
	} {
		sink := &memory{}
		c := Config{Nodes: 3, Sink: sink}.Collector(2)
		for range 2 {
			c.Begin()
			c.Line([]byte(line), false)
			c.Line([]byte(line), false)
		}
		heard := strings.Join(sink.heard, "\n")
		if want == "" && heard != "" || want != "" && (len(sink.heard) != 2 || !strings.HasPrefix(heard, "n2 "+string(want)+" ") || !strings.Contains(heard, line[len(line)-20:])) {
			t.Errorf("%q: want %q twice, heard %q", line, want, sink.heard)
		}
	}
}
