package scenario

import (
	"strings"
	"testing"
)

func TestAnAttachedRunLeavesSettingsOut(t *testing.T) {
	s, notes, err := forAttached(t, "settings: {b: 2, a: 1}\nworkloads: {produce: {}}", AttachedFlags{})
	if err != nil || s.Settings != nil || !strings.Contains(notes, "settings (a=1, b=2)") {
		t.Errorf("%+v, %v, notes:\n%s", s, err, notes)
	}
}

func TestAnAttachedRunRefusesTheWorkloadOffsets(t *testing.T) {
	if _, _, err := forAttached(t, "workloads: {produce: {}, offsets: {}}", AttachedFlags{}); err == nil || !strings.Contains(err.Error(), "offsets cannot run on an attached cluster") {
		t.Error(err)
	}
}
