package admin

import (
	"testing"

	"soak/history"
)

func TestFactsAreWordedPlainly(t *testing.T) {
	for want, f := range map[string]history.AdminFact{
		"that it exists":              {Property: "exists", Value: "yes"},
		"that it does not exist":      {Property: "exists"},
		"no members":                  {Property: "members"},
		"a value for members":         {Property: "members", Not: true},
		"state other than Stable":     {Property: "state", Value: "Stable", Not: true},
		"the default of retention.ms": {Property: "retention.ms"},
		"no entry for retention.ms":   {Property: "retention.ms", Value: "missing"},
		"partitions = 4":              {Property: "partitions", Value: "4"},
	} {
		if got := factWords(f); got != want {
			t.Errorf("%v: got %q, want %q", f, got, want)
		}
	}
}

func TestAPropertyIsNamedAsItsField(t *testing.T) {
	for property, want := range map[string]string{
		"offset of partition 1": "Offset", "leader epoch of partition 0": "LeaderEpoch", "retention.ms": "Configs",
	} {
		if got := fieldOf(property); got != want {
			t.Errorf("%s: got %q, want %q", property, got, want)
		}
	}
}
