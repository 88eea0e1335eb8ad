package resources

import "testing"

func TestACrashHasTheSameSymptomInEveryRun(t *testing.T) {
	for line, want := range map[string]string{
		"panic: runtime error: index out of range [5] with length 3":                                "panic runtime error index out of range with length",
		"[2026-03-14 15:09:26,001] ERROR Shutdown broker because all log dirs in /d/n1 have failed": "ERROR Shutdown broker because all log dirs in have failed",
	} {
		if got := plainWords(line); got != want {
			t.Errorf("%q gives %q", line, got)
		}
	}
}
