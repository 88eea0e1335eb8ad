package kubernetes_test

import (
	"strings"
	"testing"

	"soakkubernetes/fixtures"
)

// Soak's tests rely on what each fixture's pods allow.
func TestFixturesAreWhatTheySay(t *testing.T) {
	onlyWithSelf(t)
	alone := strings.NewReplacer("replicas: 3", "replicas: 1",
		",2@shop-1.$domain:9093,3@shop-2.$domain:9093", "",
		",1@orders-mixed-1.$domain:9090,2@orders-mixed-2.$domain:9090", "")
	for _, f := range []struct{ name, manifest, level, pod, first, data, claim string }{
		{"shop", fixtures.Shop{}.Manifest(), "restricted", "shop-0", "tini", "data/log", "data-shop-0"},
		{"variant", fixtures.Shop{NoInit: true, EmptyDir: true}.Manifest(), "restricted", "shop-0", "java", "data/log", ""},
		{"strimzi", fixtures.Strimzi{}.Manifest(), "baseline", "orders-mixed-0", "tini", "data-0/kafka-log0", "data-0-orders-mixed-0"},
	} {
		t.Run(f.name, func(t *testing.T) {
			c := kube(t)
			ns := c.Namespace(t)
			ns.Enforce(f.level)
			fixtures.Start(t, c, ns, alone.Replace(f.manifest))
			if first := ns.Kubectl("exec", f.pod, "--", "cat", "/proc/1/comm"); first != f.first {
				t.Errorf("process 1 is %s, want %s", first, f.first)
			}
			if claim := ns.Kubectl("get", "pod", f.pod, "-o", "jsonpath={..claimName}"); claim != f.claim {
				t.Errorf("the pod's claim is %q, want %q", claim, f.claim)
			}
			ns.Kubectl("exec", f.pod, "--", "ls", "/var/lib/kafka/"+f.data+"/__cluster_metadata-0")
		})
	}
}
