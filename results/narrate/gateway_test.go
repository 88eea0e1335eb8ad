package narrate

import (
	"testing"

	"soak/checkers"
)

// An attached cluster may have a broker 0.
func TestOnlyAGatewayIsCalledSo(t *testing.T) {
	for gateway, who := range map[bool]string{false: "n0", true: "the cluster behind the gateway"} {
		v := &checkers.Violation{Kind: "lost-tail", Facts: checkers.Facts{AtFault: []int32{0}, Topic: "orders", Records: 1, Gateway: gateway}}
		if got, want := Deed(v), who+" acknowledged 1 record of orders that was lost"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
