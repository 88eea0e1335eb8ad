package search

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
)

// Test is a fixed sequence with a stable name, such as "sequences/groups/leave-2". The suite of
// `soak gate` plays it.
type Test struct {
	Name  string
	Steps []string
}

const (
	// TestPrefix begins the name of each Test.
	TestPrefix = "sequences/"
	// SideBySide is a test without steps of its own. It plays all sequences without a restart, and
	// fails if they end or stop the nodes although none of them does that alone. Each plot has such
	// a test too.
	SideBySide = TestPrefix + "load/side-by-side"

	testHeading = "== "
)

// plotEndings end the names of the tests with a plot.
var plotEndings = map[string]string{"": "", string(killAll): "-kill-all", string(killOne + startOne): "-kill-one"}

// PlotOf is the same for the tests that share their restarts, and "" for a test without any.
func PlotOf(test string) string {
	for _, ending := range plotEndings {
		if ending != "" && strings.Contains(test, ending) {
			return ending
		}
	}
	return ""
}

// `make corpus` writes this file. It has a heading for each test, and then a line for each step.
//
//go:embed corpus.txt.gz
var packedCorpus []byte

// Corpus returns the built-in tests. Apache Kafka passes each. The caller must not change them.
var Corpus = sync.OnceValue(func() []Test {
	var text []byte
	unpacked, err := gzip.NewReader(bytes.NewReader(packedCorpus))
	if err == nil {
		text, err = io.ReadAll(unpacked)
	}
	if err != nil {
		panic(fmt.Sprint("the built-in corpus is damaged: ", err))
	}
	var tests []Test
	for _, ending := range slices.Sorted(maps.Values(plotEndings)) {
		tests = append(tests, Test{Name: SideBySide + ending})
	}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if name, isHeading := strings.CutPrefix(line, testHeading); isHeading {
			tests = append(tests, Test{Name: name})
		} else if line != "" {
			last := &tests[len(tests)-1]
			last.Steps = append(last.Steps, line)
		}
	}
	return tests
})

// WriteCorpus writes corpus.txt.gz for these tests.
func WriteCorpus(w io.Writer, tests []Test) error {
	packed := gzip.NewWriter(w)
	for _, t := range tests {
		if len(t.Steps) == 0 {
			continue
		}
		if _, err := fmt.Fprintf(packed, "%s%s\n%s\n\n", testHeading, t.Name, strings.Join(t.Steps, "\n")); err != nil {
			return err
		}
	}
	return packed.Close()
}
