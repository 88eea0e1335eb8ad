package kubernetes

import (
	"soak/chaos"
	"soak/drivers/kubectl"
)

// What Soak needs in the cluster's namespace. The Role in docs/your-cluster.md has all of it.
var (
	// ToReach is for soak inspect and soak clean.
	ToReach = kubectl.Permissions{
		{Verb: "get", Resource: "pods"}, {Verb: "list", Resource: "pods"}, {Verb: "create", Resource: "pods/portforward"},
	}
	// ToBreak is for any fault.
	ToBreak = kubectl.Permissions{{Verb: "create", Resource: "pods/exec"}}
	// ToInject is for single kinds of fault. Without it, the kind is left out.
	ToInject = map[string]kubectl.Permissions{
		chaos.Stop: {
			{Verb: "create", Resource: "pods/eviction"}, {Verb: "watch", Resource: "pods"},
			{Verb: "get", Resource: "persistentvolumeclaims"}, {Verb: "get", Group: "apps", Resource: "statefulsets"},
		},
		chaos.Partition: {{Verb: "get", Resource: "pods/ephemeralcontainers"}, {Verb: "patch", Resource: "pods/ephemeralcontainers"}},
	}
)
