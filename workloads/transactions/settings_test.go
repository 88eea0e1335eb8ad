package transactions

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

func parse(text string) (*settings, error) {
	s := new(settings)
	return s, yamlfile.Read("test.yaml", "transactions", []byte(text), s.Fields)
}

func TestSettingsAreWrittenAsTheyWereRead(t *testing.T) {
	for _, text := range []string{"producers: 4", "{producers: 0, pipeline: 2}", "{pause: 0s, compression: [lz4, snappy], fence_every: 3s}"} {
		s, err := parse(text)
		if err != nil || !s.On() {
			t.Fatalf("%s: %+v, %v", text, s, err)
		}
		again, err := parse(string(yamlfile.Write(s.Fields)))
		if diff := cmp.Diff(s, again); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", text, err, diff)
		}
	}
}

func TestSettingsThatCannotWorkAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"compression: [brotli]":      "unknown compression",
		"{writes: 4, partitions: 3}": "each goes to another",
		"{pause: 3s, timeout: 10s}":  "time out",
		"{producers: 0, aged: 1}":    "there are none",
		"aborts: 0":                  "between 1 and 99",
	} {
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestOnlyAPipelineNeedsGroups(t *testing.T) {
	for members, want := range []bool{false, true} {
		s := &settings{script.Config{Producers: 1, Pipeline: members}}
		run := history.Run{Payloads: s.Payloads()}
		if slices.Contains(s.Requires(), workload.Groups) != want || run.Records(history.KindGroupEnd) != want {
			t.Errorf("%d members: requires %v, records %v", members, s.Requires(), run.Payloads)
		}
	}
}
