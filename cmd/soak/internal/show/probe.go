package show

import (
	"fmt"
	"slices"
	"strings"

	"soak/internal/text/english"
	"soak/internal/text/shell"
	"soak/internal/version"
	"soak/protocol/probe"
)

// ProbeReport is a bug report in Markdown on a probe's wrong results, the worst first. server
// has the flags that name the probed server.
func ProbeReport(r *probe.Report, subject string, server []string) string {
	var m markdown
	wrong := r.WorstFirst()
	m.heading(1, fmt.Sprintf("%s of %s", Plural(int64(len(wrong)), "wrong result"), subject))
	m.paragraph("Found by the probe of Soak " + version.Version + ", which sends single requests, and compares the responses with Apache Kafka's.")
	for _, x := range wrong {
		again := slices.Concat([]string{"soak", "probe"}, server, []string{"--check", x.Name})
		m.heading(2, x.Name+": "+CheckWords(x))
		m.list(item("problem", x.Why), item("harm", ProbeHarm(x)), item("Kafka", x.Kafka), item("accepted", x.Known),
			item("log", x.Log), item("Go test", x.Test), item("to repeat", shell.Command(again...)))
		if x.Steps == nil {
			m.code(x.Request, "  -> "+x.Response)
			m.paragraph("It has no Go test, as no test that the probe can write fails on this server.")
			continue
		}
		m.code(x.Steps...)
	}
	for _, note := range r.Notes {
		m.paragraph("Note: " + note)
	}
	if r.Tests == "" {
		return m.String()
	}
	m.heading(2, "Go tests")
	m.paragraph("They fail on this server. On Apache Kafka they pass, or are skipped where it has dropped the version. " +
		"They leave their topics behind. Save them as bug_test.go in an empty folder, and run them with the address of a test server:")
	m.code("go mod init bug && go mod tidy", "KAFKA_BOOTSTRAP=HOST:PORT go test")
	fence := fenceOf(r.Tests, "```")
	m.blocks = append(m.blocks, fence+"go\n"+r.Tests+fence)
	return m.String()
}

// ProbeHarm is as in "hang: a Java consumer waits".
func ProbeHarm(x probe.Result) string {
	text := string(x.Harm) + ": " + x.Consequence
	if x.Unsent {
		return "no supported client sends this version; otherwise " + text
	}
	return text
}

// CheckWords is as in "all records (Fetch v4-11, 13)".
func CheckWords(x probe.Result) string {
	ranges := english.Ranges(x.Versions)
	if ranges == nil {
		return x.Check
	}
	return fmt.Sprintf("%s (%s v%s)", x.Check, x.API, strings.Join(ranges, ", "))
}
