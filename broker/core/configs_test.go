package core

import "testing"

func TestTopicConfigsOfStreamsAndCompaction(t *testing.T) {
	for _, c := range topicConfigs {
		if !c.valid(c.def) {
			t.Errorf("the default of %s is refused", c.key)
		}
	}
	for _, tc := range []struct {
		key, value string
		valid      bool
	}{
		{"cleanup.policy", "compact", true},
		{"cleanup.policy", "compact,delete", true},
		{"cleanup.policy", "delete, compact", true},
		{"cleanup.policy", "", false},
		{"cleanup.policy", "compact,shred", false},
		{"segment.bytes", "52428800", true},
		{"segment.ms", "0", false},
		{"delete.retention.ms", "-1", false},
		{"message.timestamp.type", "LogAppendTime", false},
	} {
		if got := badConfig(tc.key, tc.value) == ""; got != tc.valid {
			t.Errorf("%s=%s: valid is %v", tc.key, tc.value, got)
		}
	}
}

func TestRatiosAreReadWithoutFloats(t *testing.T) {
	const refused = -1
	for text, want := range map[string]int64{
		"0": 0, "1": 1000, "1.0": 1000, "0.5": 500, ".25": 250, "0.0019": 1, "1.0E-4": 0, "5e-2": 50, "1e-400": 0,
		"": refused, ".": refused, "-0.1": refused, "1.0001": refused, "2": refused, "0.5.1": refused, "0x1": refused,
		"1e-": refused, "1e--1": refused, "NaN": refused, "99999999999999999999999": refused,
	} {
		if got, ok := parsePermille(text); ok != (want != refused) || ok && got != want {
			t.Errorf("%q: %d, %v; want %d", text, got, ok, want)
		}
	}
}
