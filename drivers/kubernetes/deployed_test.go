package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/chaos"
	"soak/drivers/kubectl"
)

// brokerOf is in the pod shop-1 of a workload, and allows every fault as far as its inside goes.
func brokerOf(t *testing.T, kind, image, policy string) *Broker {
	pod := podOf(t, fmt.Sprintf(`{"metadata":{"name":"shop-1","annotations":{"strimzi.io/revision":"a"},"ownerReferences":[{"kind":%q,"name":"shop","controller":true}]},
		"spec":{"restartPolicy":"Always","volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data-1"}}],
		"containers":[{"name":"kafka","image":%q,"imagePullPolicy":%q,"volumeMounts":[{"name":"data","mountPath":"/var/lib/kafka"}]}]},
		"status":{"containerStatuses":[{"name":"kafka","imageID":"example.com/kafka@sha256:aa"}]}}`, kind, image, policy))
	b := &Broker{Pod: pod, place: place{kubectl.Client{}, "shop-1", "kafka"}, spec: pod.Spec.Containers[0], inside: parseSurvey(surveyed)}
	b.process, _ = b.inside.broker(nil)
	b.data = b.process.data
	return b
}

// allowed lists the kinds of fault that a broker allows, and the reasons against the others.
func allowed(t *testing.T, b *Broker) (kinds, reasons string) {
	var all []string
	for _, kind := range Kinds() {
		if err := b.unsafe(t.Context(), kind); err != nil {
			reasons += err.Error() + "\n"
		} else {
			all = append(all, kind)
		}
	}
	return strings.Join(all, " "), reasons
}

const (
	everyKind   = "kill stop pause partition"
	notStopped  = "kill pause partition"
	notTakenOut = "pause partition"
)

func TestABrokerMustGetItsImageBack(t *testing.T) {
	fakeKubectl(t, `echo {}`)
	for _, c := range []struct{ image, policy, kinds, risk string }{
		{"apache/kafka:4.3.1", "Always", everyKind, "can pull apache/kafka:4.3.1 again"},
		{"apache/kafka:4.3.1", "IfNotPresent", everyKind, "has or can pull apache/kafka:4.3.1"},
		{"apache/kafka:4.3.1", "Never", everyKind, "never pulled"},
		{"apache/kafka:latest@sha256:aa", "Always", everyKind, ""},
		{"example.com:5000/kafka:20260114", "Always", everyKind, ""},
		{"quay.io/strimzi/kafka:0.45.0-kafka-3.9.0", "Always", everyKind, ""},
		{"apache/kafka", "Always", notTakenOut, ""},
		{"example.com:5000/kafka", "Always", notTakenOut, ""},
		{"apache/kafka:latest", "Always", notTakenOut, ""},
		{"quay.io/strimzi/kafka:latest-kafka-4.0.0", "Always", notTakenOut, ""},
		{"example.com/kafka:3.9-debian-12", "Always", notTakenOut, ""},
		{"apache/kafka:latest", "IfNotPresent", notStopped, ""},
		{"docker.io/bitnami/kafka:3.9.0-debian-12-r4", "IfNotPresent", everyKind, "Bitnami has withdrawn"},
		{"docker.io/bitnami/kafka:3.9.0-debian-12-r4", "Always", notTakenOut, ""},
		{"example.com/bitnami/kafka:3.9.0", "Always", everyKind, "Bitnami has withdrawn"},
	} {
		b := brokerOf(t, statefulSet, c.image, c.policy)
		if kinds, why := allowed(t, b); kinds != c.kinds || why != "" && !strings.Contains(why, c.image) {
			t.Errorf("%+v allows %s: %s", c, kinds, why)
		}
		if risks := fmt.Sprint(b.Risks(chaos.Kill), b.Risks(chaos.Stop)); !strings.Contains(risks, c.risk) {
			t.Errorf("%+v: %s", c, risks)
		}
	}
	b := brokerOf(t, statefulSet, "apache/kafka", "Always")
	b.spec.LivenessProbe = &struct{}{}
	if kinds, _ := allowed(t, b); kinds != "" {
		t.Errorf("a liveness probe may restart it, and it allows %s", kinds)
	}
}

func TestAnotherImageEndsAllBreaking(t *testing.T) {
	for id, changed := range map[string]bool{"mirror.example.com/kafka@sha256:aa": false, "": false, "example.com/kafka@sha256:bb": true} {
		fakeKubectl(t, `echo '{"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}],
			"containerStatuses":[{"name":"kafka","state":{"running":{}},"imageID":"`+id+`"}]}}'`)
		b := brokerOf(t, statefulSet, "example.com/kafka:1.0.0", "Always")
		in := NewInjector(Config{Brokers: map[int32]*Broker{1: b, 2: b}, Answers: func(context.Context, int32) error { return nil }, Logf: t.Logf})
		f, err := in.begin(chaos.Spec{ID: 1, Kind: chaos.Kill, Nodes: []int32{1}}, func() {})
		if err != nil {
			t.Fatal(err)
		}
		*f.hits[0] = hit{blow: &kill{b}, id: 1, broker: b, struck: true}
		close(f.injected)
		evidence, err := in.Heal(t.Context(), 1)
		if err != nil || strings.Contains(fmt.Sprint(evidence), "sha256:bb") != changed {
			t.Errorf("%q: %v, %v", id, evidence, err)
		}
		if _, err := in.begin(chaos.Spec{ID: 2, Kind: chaos.Pause, Nodes: []int32{2}}, func() {}); (err != nil) != changed || errors.Is(err, chaos.ErrElsewhere) != changed {
			t.Errorf("%q: the next fault: %v", id, err)
		}
	}
}

func TestThePodsOwnerMustMakeItAgainAsItIs(t *testing.T) {
	dir := fakeKubectl(t, `[ "$2" = persistentvolumeclaim ] && exec echo {}
		[ -s "$here/owner" ] && exec cat "$here/owner"
		echo "Error from server (Forbidden): no" >&2; exit 1`)
	lists := func(pod, revision string) string {
		return fmt.Sprintf(`"spec":{"pods":[{"metadata":{"name":"shop-0"}},{"metadata":{"name":%q,"annotations":{"strimzi.io/revision":%q}}}]}`, pod, revision)
	}
	const unseen = `"metadata":{"generation":3},"status":{"observedGeneration":2}`
	for _, c := range []struct{ kind, owner, kinds, why string }{
		{strimziPodSet, `{"metadata":{"generation":3},"status":{"observedGeneration":3},` + lists("shop-1", "a") + `}`, everyKind, ""},
		{strimziPodSet, `{` + lists("shop-1", "b") + `}`, notTakenOut, "another revision"},
		{strimziPodSet, `{` + lists("shop-2", "a") + `}`, notTakenOut, "no longer lists"},
		{strimziPodSet, `{` + unseen + `,` + lists("shop-1", "a") + `}`, notTakenOut, "has not seen"},
		{strimziPodSet, "", notTakenOut, "permissions are missing: get strimzipodsets"},
		{statefulSet, `{"spec":{"replicas":2}}`, everyKind, ""},
		{statefulSet, `{"spec":{"replicas":1,"ordinals":{"start":1}}}`, everyKind, ""},
		{statefulSet, `{"spec":{"replicas":1}}`, notStopped, "scaled down"},
		{statefulSet, `{"metadata":{"deletionTimestamp":"now"}}`, notStopped, "being deleted"},
		{statefulSet, `{` + unseen + `}`, notStopped, "has not seen"},
	} {
		if err := os.WriteFile(filepath.Join(dir, "owner"), []byte(c.owner), 0o644); err != nil {
			t.Fatal(err)
		}
		b := brokerOf(t, c.kind, "apache/kafka:4.3.1", "IfNotPresent")
		if kinds, why := allowed(t, b); kinds != c.kinds || !strings.Contains(why, c.why) {
			t.Errorf("%+v allows %s: %s", c, kinds, why)
		}
		for kind, want := range map[string]string{chaos.Kill: "operator reports errors", chaos.Stop: "running Cluster Operator"} {
			if risks := fmt.Sprint(b.Risks(kind)); strings.Contains(risks, want) != (c.kind == strimziPodSet) {
				t.Errorf("%s of a %s: %s", kind, c.kind, risks)
			}
		}
	}
}

func TestBitnamisChart(t *testing.T) {
	of := func(release, set, ip, more string) *Pod {
		return podOf(t, `{"metadata":{"name":"`+set+`-0","ownerReferences":[{"kind":"StatefulSet","name":"`+set+`","controller":true}],
			"labels":{"app.kubernetes.io/instance":"`+release+`","app.kubernetes.io/name":"kafka"}},"status":{"podIPs":[{"ip":"`+ip+`"}]},
			"spec":{`+more+`"subdomain":"`+set+`-headless","containers":[{"ports":[{"name":"controller","containerPort":9093},
			{"name":"client","containerPort":9092},{"name":"interbroker","containerPort":9094}]}]}}`)
	}
	set, err := sorted(kubectl.Client{Namespace: "staging"}, "shop-broker", []*Pod{
		of("shop", "shop-broker", "192.0.2.1", ""), of("shop", "shop-controller", "192.0.2.2", ""), of("other", "other-broker", "192.0.2.3", ""),
		of("agent", "agent", "192.0.2.100", `"hostNetwork":true,`),
	})
	if err != nil || !slices.Equal(names(set.Pods), []string{"shop-broker-0"}) || !slices.Equal(set.Ports(), []int{9092}) {
		t.Fatalf("%+v, %v", set, err)
	}
	if likely := names(set.likely(9092)); !slices.Equal(likely, []string{"shop-broker-0", "shop-controller-0"}) {
		t.Errorf("forwards are opened to %v", likely)
	}
	routes(t, set, map[string]string{
		"shop-controller-0.shop-controller-headless.staging.svc.cluster.local": "shop-controller-0", "192.0.2.2": "shop-controller-0",
		"shop-controller-0.shop-controller-headless.production.svc": "", "192.0.2.100": "", "shop-broker-x-0.staging.svc": "",
	})
	b := brokerOf(t, statefulSet, "", "")
	b.process.pid = 1
	if err := b.unsignalable(); err == nil || !strings.Contains(err.Error(), "restarts the brokers: kubectl patch statefulset shop --patch") {
		t.Errorf("process 1: %v", err)
	}
}

func TestStrimzisServicesOfSingleBrokers(t *testing.T) {
	set, err := sorted(kubectl.Client{Namespace: "staging"}, "orders", namespace(t))
	if err != nil {
		t.Fatal(err)
	}
	routes(t, set, map[string]string{
		"orders-brokers-tls-0.staging.svc": "orders-brokers-0", "orders-brokers-plain2-0.staging.svc.cluster.local": "orders-brokers-0",
		"orders-brokers-0.staging.svc": "orders-brokers-0", "orders-brokers-tls-10.staging.svc": "", "orders-brokers-tls-0.production.svc": "",
		"orders-brokers-tls-0.example.com": "", "other-brokers-tls-0.staging.svc": "",
	})
	if !set.IsService("orders-kafka-tls-bootstrap.staging.svc") || set.IsService("orders-brokers-tls-0.staging.svc") {
		t.Error("only the bootstrap Service stands for all pods")
	}
}

func routes(t *testing.T, s *Set, pods map[string]string) {
	t.Helper()
	f := NewForwards(s)
	defer f.Close()
	for host, want := range pods {
		if pod, _ := f.Route(host + ":9092"); pod != want {
			t.Errorf("%s leads to %q, want %q", host, pod, want)
		}
	}
}
