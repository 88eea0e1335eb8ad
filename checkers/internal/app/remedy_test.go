package app

import "testing"

func TestTheRemedyIsThatOfMostOvertakenRecords(t *testing.T) {
	for _, most := range []cause{sendsConcurrently, retryOvertaken} {
		all := []damage{{cause: retryOvertaken}, {cause: sendsConcurrently}, {cause: most}}
		if preferConcurrency(all); all[0].remedy != most.remedy || all[0].reason != retryOvertaken.reason {
			t.Errorf("the first has %+v, where most have %+v", all[0].cause, most)
		}
	}
}
