package launch

import (
	"strings"
	"testing"

	"soak/chaos/scenario"
)

func TestTheReferenceBrokerRefusesMovesUnlessAMixDrawsThem(t *testing.T) {
	for name, refused := range map[string]bool{"reassign": true, "nightly": false} {
		plan, err := scenario.Load(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, driver := range []string{"process", "sim"} {
			if err := Runnable(t.Context(), driver, plan, t.Logf); refused != (err != nil) || refused && !strings.Contains(err.Error(), "cannot move replicas") {
				t.Errorf("%s on %s: %v", name, driver, err)
			}
		}
	}
}
