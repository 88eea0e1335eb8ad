package admin

import "testing"

func TestABrokersValuesAreNotTheClients(t *testing.T) {
	for value, want := range map[string]bool{"3600001": true, "3600009": true, "3600010": false, "5242880": false, "3600000": false, "1048588": false, "604800000": false, "-1": false} {
		if got := (&adminClient{values: 9}).mayHaveSet(&value); got != want {
			t.Errorf("%s: got %t", value, got)
		}
	}
}
