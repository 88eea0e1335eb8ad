package userfile

import "testing"

func TestOnlyAnAbsoluteStateHomeCounts(t *testing.T) {
	t.Setenv("HOME", "/home/user")
	for stateHome, want := range map[string]string{
		"/state":   "/state/soak",
		"":         "/home/user/.local/state/soak",
		"relative": "/home/user/.local/state/soak",
	} {
		t.Setenv("XDG_STATE_HOME", stateHome)
		got, err := StateDir()
		if got != want || err != nil {
			t.Errorf("with XDG_STATE_HOME=%q: %q, %v; want %q", stateHome, got, err, want)
		}
	}
}
