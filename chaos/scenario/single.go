package scenario

import (
	"fmt"
	"slices"
	"strings"

	"soak/chaos"
	"soak/internal/input/yamlfile"
)

// kindsHint lists the kinds that a fault may have here.
func kindsHint(byHand bool) string {
	known := slices.DeleteFunc(chaos.KindNames(), func(kind string) bool {
		return byHand && chaos.KindOf(kind).Simulated() || !byHand && chaos.KindOf(kind).ByHand()
	})
	return "kinds: " + strings.Join(known, ", ")
}

// targetRoles lists the roles that a fault may name here. Only a scenario's load has coordinators.
func targetRoles(byHand bool) []string {
	if byHand {
		return roles
	}
	return append(slices.Clone(roles), TargetGroupCoordinator, TargetTransactionCoordinator, TargetShareCoordinator)
}

// targetsHint lists the targets that a fault may have here.
func targetsHint(byHand bool) string {
	if byHand {
		return "targets: " + strings.Join(roles, ", ") + ", leader:orders-0, group-coordinator:GROUP, transaction-coordinator:ID, n2, n1+n3"
	}
	return "targets: " + strings.Join(targetRoles(byHand), ", ") + ", leader(orders-0), n2, n1+n3; of client-crash: clients, produce-1"
}

// maxWord bounds what ParseFault takes for one field.
const maxWord = 256

// ParseFault reads one fault from fields that are named as in a scenario's YAML ("kind": "kill",
// "target": "n2", "for": "5s"), for a cluster of this many nodes whose topics are not known. The
// rules are those of a scenario, but the fault needs no time, and the cluster is a real one. Every
// error is an *Error.
func ParseFault(fields map[string]string, nodes int) (Fault, error) {
	given := map[string]string{"at": "0"}
	for name, value := range fields {
		if len(name) > maxWord || len(value) > maxWord {
			return Fault{}, &Error{Msg: fmt.Sprintf("the fault: a field of more than %d bytes", maxWord)}
		}
		given[name] = value
	}
	s := &Scenario{Nodes: nodes}
	if t, err := ParseTarget(fields["target"]); err == nil && t.Role == "leader" {
		s.Topics = []Topic{{Name: t.Topic, Partitions: t.Partition + 1}} // whether there is such a topic, the cluster will say
	}
	var f Fault
	if err := yamlfile.Words("the fault", given, func(o *yamlfile.Object) { s.fault(o, &f, true) }); err != nil {
		return Fault{}, err
	}
	return f, nil
}
