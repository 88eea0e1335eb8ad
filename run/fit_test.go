package run

import "testing"

func TestWhichVersionIsOlder(t *testing.T) {
	for version, want := range map[string]bool{"2.2.2": true, "2.2.7": false, "2.10.4": false, "2.2.3 to 2.3.0": true, "unknown": true} {
		if got := before(version, "2.2.7"); got != want {
			t.Errorf("%s: %t", version, got)
		}
	}
}
