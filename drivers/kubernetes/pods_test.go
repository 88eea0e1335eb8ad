package kubernetes

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/chaos"
	"soak/drivers/kubectl"
)

func podOf(t *testing.T, text string) *Pod {
	t.Helper()
	var p Pod
	if err := json.Unmarshal([]byte(text), &p); err != nil {
		t.Fatal(err)
	}
	return &p
}

// fakeKubectl puts a script on the PATH. It returns the script's folder, which is $here in it.
func fakeKubectl(t *testing.T, script string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "kubectl"), []byte("#!/bin/sh\nhere=${0%/*}\n"+script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	return dir
}

func names(pods []*Pod) (all []string) {
	for _, p := range pods {
		all = append(all, p.Name())
	}
	return all
}

func namespace(t *testing.T) []*Pod {
	strimzi := func(name, component, broker string) *Pod {
		return podOf(t, `{"metadata":{"name":"`+name+`","ownerReferences":[{"kind":"StrimziPodSet","name":"x","controller":true}],
			"labels":{"strimzi.io/cluster":"orders","strimzi.io/name":"orders-`+component+`","strimzi.io/broker-role":"`+broker+`"}},
			"spec":{"containers":[{"ports":[{"name":"tcp-ctrlplane","containerPort":9090},{"name":"tcp-replication","containerPort":9091},
			{"name":"tcp-kafkaagent","containerPort":8443},{"name":"tcp-clientstls","containerPort":9093},{"name":"tcp-clients","containerPort":9092}]}]}}`)
	}
	of := func(set, name, ip string) *Pod {
		return podOf(t, `{"metadata":{"name":"`+name+`","ownerReferences":[{"kind":"StatefulSet","name":"`+set+`","controller":true}]},
			"spec":{"subdomain":"shop"},"status":{"podIPs":[{"ip":"`+ip+`"}]}}`)
	}
	return []*Pod{
		strimzi("orders-brokers-0", "kafka", "true"), strimzi("orders-controllers-3", "kafka", "false"), strimzi("orders-entity-operator-x", "entity-operator", ""),
		of("shop", "shop-0", "192.0.2.1"), of("shop", "shop-1", "192.0.2.2"), of("shop-db", "shop-db-0", "192.0.2.3"),
	}
}

func TestOnlyPodsOfTheNamedClusterMayHoldBrokers(t *testing.T) {
	k := kubectl.Client{Namespace: "staging"}
	orders, err := sorted(k, "orders", namespace(t))
	if err != nil || !slices.Equal(names(orders.Pods), []string{"orders-brokers-0"}) || len(orders.Others) != 2 || len(orders.Beside) != 3 {
		t.Fatalf("%+v, %v", orders, err)
	}
	if ports := orders.Ports(); !slices.Equal(ports, []int{9092, 9093}) {
		t.Errorf("ports for clients: %v", ports)
	}
	shop, err := sorted(k, "shop", namespace(t))
	if err != nil || !slices.Equal(names(shop.Pods), []string{"shop-0", "shop-1"}) {
		t.Fatalf("%+v, %v", shop, err)
	}
	for host, want := range map[string]string{
		"shop-1": "shop-1", "shop-0.shop.staging.svc.cluster.local": "shop-0", "shop-0.staging.svc": "shop-0", "192.0.2.2": "shop-1",
		"shop-0.shop.production.svc": "", "shop-db-0": "", "shop-0.example.com": "", "shop-0.shop": "shop-0", "192.0.2.3": "", "shop.staging.svc": "", "": "",
	} {
		if p := shop.At(host); (p == nil) != (want == "") || p != nil && p.Name() != want {
			t.Errorf("%q names %+v, want %q", host, p, want)
		}
	}
	_, err = sorted(k, "sho", namespace(t))
	if none, is := errors.AsType[*NotFoundError](err); !is || !slices.Equal(none.Known, []string{"orders", "shop", "shop-db"}) {
		t.Errorf("%+v", err)
	}
}

const surveyed = `@machine
aarch64
@tcp
  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 00000000:2384 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 111 1 0
   1: 010200C0:2384 020200C0:A000 01 00000000:00000000 00:00000000 00000000  1000        0 222 1 0
@route
Iface	Destination	Gateway 	Flags
eth0	00000000	FE0200C0	0003
@mounts
1 0 0:1 / / rw - overlay overlay rw
2 1 8:1 /a /var/lib/kafka rw - ext4 /dev/a rw
3 1 8:1 /b /scratch rw - ext4 /dev/a rw
4 2 8:1 /c /var/lib/kafka/of\040image rw - ext4 /dev/a rw
@process 1 0 yes tini
@process 7 1 yes java
total 0
lrwx------ 1 1000 0 64 Dec 26 12:00 5 -> socket:[111]
lrwx------ 1 1000 0 64 Dec 26 12:00 6 -> socket:[222]
lrwx------ 1 1000 0 64 Dec 26 12:00 7 -> /var/lib/kafka/log 1/.lock
@process 90 0 yes java
lrwx------ 1 1000 0 64 Dec 26 12:00 6 -> socket:[222]
`

func TestTheBrokerIsTheProcessThatHoldsTheData(t *testing.T) {
	in := parseSurvey(surveyed)
	p, sure := in.broker([]int{9092})
	if sure != byData || p.pid != 7 || !slices.Equal(p.ports, []int{9092}) || !slices.Equal(p.data, []string{"/var/lib/kafka/log 1"}) {
		t.Errorf("%+v, %d: a tool that somebody runs is a JVM, too", p, sure)
	}
	if in.arch != "arm64" || in.gateway.String() != "192.0.2.254" {
		t.Errorf("%s, gateway %s", in.arch, in.gateway)
	}
	for text, want := range map[string]int{
		"@process 1 0 yes tini\n@process 7 1 yes java\n":                        7,
		"@process 1 0 yes tini\n@process 7 1 yes java\n@process 9 0 yes java\n": 0,
		"@process 1 0 yes sleep\n":                                              0,
	} {
		in := parseSurvey(text)
		if p, _ := in.broker(nil); (p == nil) != (want == 0) || p != nil && p.pid != want {
			t.Errorf("%q: %+v, want process %d", text, p, want)
		}
	}
}

func FuzzSurvey(f *testing.F) {
	f.Add(surveyed)
	f.Add("@process\nx -> y\n@@process\nx\n@dir /a\nnode.id=1\n")
	f.Fuzz(func(t *testing.T, text string) {
		in := parseSurvey(text)
		if p, sure := in.broker([]int{9092}); (p == nil) != (sure == notFound) {
			t.Errorf("%+v, %d", p, sure)
		}
		parseData(text)
	})
}

func TestWhatAPodDoesNotAllow(t *testing.T) {
	dir := fakeKubectl(t, `cat "$here/$2"`)
	const sound = `{"metadata":{}}`
	for name, test := range map[string]struct {
		change     func(*Broker)
		claim, set string
		refused    map[string]string // a part of the reason, by kind
	}{
		"as it should be":             {change: func(*Broker) {}},
		"process 1":                   {change: func(b *Broker) { b.process.pid = 1 }, refused: map[string]string{chaos.Kill: "process 1", chaos.Pause: "process 1"}},
		"tail keeps the container up": {change: func(b *Broker) { b.inside.processes[0].name = "tail" }, refused: map[string]string{chaos.Kill: "nothing would restart"}},
		"another user":                {change: func(b *Broker) { b.process.signalable = false }, refused: map[string]string{chaos.Kill: "may not", chaos.Pause: "may not"}},
		"one of two folders in an emptyDir": {
			change: func(b *Broker) { b.data = append(b.data, "/scratch/log") }, refused: map[string]string{chaos.Stop: "/scratch/log is on no Persistent"},
		},
		"a folder that only begins like the volume": {
			change: func(b *Broker) { b.data = []string{"/var/lib/kafka2"} }, refused: map[string]string{chaos.Kill: "erase", chaos.Stop: "not survive"},
		},
		"a VOLUME of the image over the claim, and a liveness probe": {
			change:  func(b *Broker) { b.data, b.spec.LivenessProbe = []string{"/var/lib/kafka/of image"}, &struct{}{} },
			refused: map[string]string{chaos.Kill: "erase", chaos.Stop: "not survive", chaos.Pause: "liveness", chaos.Partition: "liveness"},
		},
		"unknown data":                  {change: func(b *Broker) { b.data = nil }, refused: map[string]string{chaos.Kill: "cannot see", chaos.Stop: "cannot see"}},
		"a claim that is being deleted": {change: func(*Broker) {}, claim: `{"metadata":{"deletionTimestamp":"now"}}`, refused: map[string]string{chaos.Stop: "deleted with"}},
		"a claim of the pod":            {change: func(*Broker) {}, claim: `{"metadata":{"ownerReferences":[{"kind":"Pod"}]}}`, refused: map[string]string{chaos.Stop: "deleted with"}},
		"a pending update":              {change: func(*Broker) {}, set: `{"status":{"updateRevision":"2"}}`, refused: map[string]string{chaos.Stop: "another revision"}},
		"a bare pod":                    {change: func(b *Broker) { b.Pod.Metadata.OwnerReferences = nil }, refused: map[string]string{chaos.Stop: "make the pod again"}},
		"the node's network":            {change: func(b *Broker) { b.Pod.Spec.HostNetwork = true }, refused: map[string]string{chaos.Partition: "node's network"}},
		"IPv6":                          {change: func(b *Broker) { b.Pod.Status.PodIPs[0].IP = "2001:db8::1" }, refused: map[string]string{chaos.Partition: "IPv6"}},
	} {
		for file, text := range map[string]string{"persistentvolumeclaim": test.claim, "statefulset": test.set} {
			if text == "" {
				text = sound
			}
			if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		pod := podOf(t, `{"metadata":{"ownerReferences":[{"kind":"StatefulSet","name":"shop","controller":true}]},"status":{"podIPs":[{"ip":"192.0.2.1"}]},
			"spec":{"restartPolicy":"Always","volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data-0"}},{"name":"scratch","emptyDir":{}}],
			"containers":[{"volumeMounts":[{"name":"data","mountPath":"/var/lib/kafka/"},{"name":"scratch","mountPath":"/scratch"}]}]}}`)
		b := &Broker{Pod: pod, spec: pod.Spec.Containers[0], inside: parseSurvey(surveyed)}
		b.process, _ = b.inside.broker(nil)
		b.data = b.process.data
		test.change(b)
		for _, kind := range Kinds() {
			err, want := b.unsafe(t.Context(), kind), test.refused[kind]
			if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %s: %v, want %q", name, kind, err, want)
			}
		}
	}
}
