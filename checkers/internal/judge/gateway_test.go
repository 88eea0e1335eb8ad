package judge

import "testing"

func TestAVerdictCallsTheGatewayByItsName(t *testing.T) {
	for said, want := range map[string]string{
		"n0, asked as leader of n0-1, showed less than n0. So did n10": "the gateway, asked as leader of n0-1, showed less than the gateway. So did n10",
		"n0.x-0 on n0 was never read":                                  "n0.x-0 on the gateway was never read",
	} {
		v := Verdict{Reason: said, Missing: []string{said}, Violations: []Violation{{Sentence: said}}}
		if v.callGateway(); v.Reason != want || v.Missing[0] != want || v.Violations[0].Sentence != want || !v.Violations[0].Facts.Gateway {
			t.Errorf("%+v", v)
		}
	}
}
