package scenario

import (
	"strings"
	"testing"
	"time"
)

func TestWrongSearchesAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"search: {for: 10ms}":                      "for",
		"search: {sequences: 0}":                   "sequences",
		"search: {steps: []}":                      "empty",
		"search: {steps: [a], for: 5s}":            "no limits",
		"search: {}\nworkloads: {produce: {}}":     "only searches",
		"search: {}\nfaults: [{kind: kill}]":       "only searches",
		"search: {}\nminimums: {acked_records: 1}": "only searches",
	} {
		if _, err := Parse("wrong.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives %v, want %q in it", text, err, want)
		}
	}
}

func TestADurationIsThatOfTheSearchOnlyWithoutALoad(t *testing.T) {
	for text, want := range map[string]Search{"search: {sequences: 9}": {For: 5 * time.Minute}, "search: {sequences: 9}\ntopics: [orders]": {Sequences: 9}} {
		s, err := Parse("tried.yaml", []byte(text))
		if err == nil {
			s, err = s.Resolve(Flags{Duration: 5 * time.Minute})
		}
		if err == nil {
			s, err = Parse("again.yaml", s.YAML())
		}
		if err != nil || s.Search.For != want.For || s.Search.Sequences != want.Sequences {
			t.Errorf("%q gives %+v, %v", text, s, err)
		}
	}
}

func TestAnAttachedClusterGetsNoSearch(t *testing.T) {
	if _, _, err := builtIn(t, "search").Attached(AttachedFlags{}); err == nil {
		t.Error("a scenario that only searches was accepted")
	}
	s, err := Parse("tried.yaml", []byte("search: {}\ntopics: [orders]\nworkloads: {produce: {}}"))
	if err != nil {
		t.Fatal(err)
	}
	if load, notes, err := s.Attached(AttachedFlags{}); err != nil || load.Search.On() || !strings.Contains(strings.Join(notes, "\n"), "search") {
		t.Errorf("notes %q, %v", notes, err)
	}
}
