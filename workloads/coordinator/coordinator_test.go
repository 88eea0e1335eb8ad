package coordinator

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/workload"
)

func TestAServerIsRefusedOnlyForRequestsThatAreNeeded(t *testing.T) {
	all := []workload.Feature{workload.Groups, workload.Transactions, workload.ShareGroups}
	for _, c := range []struct {
		needs   []workload.Feature
		unknown kmsg.Key
		want    string // "": it is not refused
	}{
		{nil, kmsg.FindCoordinator, ""},
		{all[:2], kmsg.ShareFetch, ""},
		{all, kmsg.ShareFetch, "has no share groups, which"},
		{all, kmsg.EndTxn, "has no transactions, which"},
		{all[:2], kmsg.FindCoordinator, "and no transactions, which the scenario needs: it does not know FindCoordinator"},
	} {
		err := Offered("the cluster", c.needs, func(k kmsg.Key) bool { return k != c.unknown })
		r, refused := errors.AsType[*Refusal](err)
		if refused != (c.want != "") || refused && (!strings.Contains(r.Msg, c.want) || (r.Hint == SharesHint) != (c.unknown == kmsg.ShareFetch)) {
			t.Errorf("%v without %s: %v, want %q", c.needs, c.unknown.Name(), err, c.want)
		}
	}
}

func TestTheHintForPermissionsLeavesOutTheRunsID(t *testing.T) {
	for prefix, want := range map[string]string{"soak-1f2e-": "prefix soak- (", "team.soak-1f2e-": "prefix team.soak- ("} {
		if hint := (Probe{Prefix: prefix}).permissionsHint(); !strings.Contains(hint, want) {
			t.Errorf("%s: %s", prefix, hint)
		}
	}
}
