package kubernetes_test

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soakkubernetes/cluster"
)

var self = flag.Bool("self", false, "also test the cluster and the fixtures themselves")

func onlyWithSelf(t *testing.T) {
	t.Helper()
	if !*self {
		t.Skip("tests the tests' own Kubernetes; needs -self")
	}
}

const sleepers = `apiVersion: v1
kind: Service
metadata: {name: sleeper}
spec: {clusterIP: None, selector: {app: sleeper}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: sleeper}
spec: {minAvailable: 2, selector: {matchLabels: {app: sleeper}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: sleeper}
spec:
  serviceName: sleeper
  replicas: 2
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: sleeper}}
  template:
    metadata: {labels: {app: sleeper}}
    spec:
      containers: [{name: main, image: "` + cluster.ToolsImage + `", volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
`

func TestPodsHaveWhatTheyWouldElsewhere(t *testing.T) {
	onlyWithSelf(t)
	c := kube(t)
	if err := c.AddVolumes(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	ns := c.Namespace(t)
	ns.Apply(sleepers)
	ns.Kubectl("rollout", "status", "statefulset/sleeper", "--timeout=3m")
	prints := func(want, pod, script string) {
		t.Helper()
		eventually(t, func() error {
			out, err := ns.Admin.Kubectl(t.Context(), "exec", pod, "-c", "main", "--", "bash", "-c", script+" 2>&1; true")
			if err == nil && !strings.Contains(out, want) {
				err = fmt.Errorf("%s printed %q, want %q", script, out, want)
			}
			return err
		})
	}
	prints("Connection refused", "sleeper-0", "{ : </dev/tcp/sleeper-1.sleeper/1; }")
	prints("reached", "sleeper-0", ": </dev/tcp/$KUBERNETES_SERVICE_HOST/$KUBERNETES_SERVICE_PORT && echo reached")
	prints("ca.crt", "sleeper-0", "ls /var/run/secrets/kubernetes.io/serviceaccount")

	t.Log("a budget refuses an eviction; without it, the pod comes back with its data")
	evict := func() (string, error) {
		cmd := ns.Admin.Command(t.Context(), "create", "--raw", "/api/v1/namespaces/"+ns.Name+"/pods/sleeper-1/eviction", "-f", "-")
		cmd.Stdin = strings.NewReader(`{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "sleeper-1"}}`)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	ns.Kubectl("wait", "pdb/sleeper", "--for=jsonpath={.status.currentHealthy}=2", "--timeout=3m")
	if out, err := evict(); err == nil || !strings.Contains(out, "disruption budget") {
		t.Fatalf("evicting against the budget: %v: %s", err, out)
	}
	ns.Kubectl("exec", "sleeper-1", "--", "sh", "-c", "echo kept >/data/file; : >/old")
	ns.Kubectl("delete", "pdb/sleeper")
	if out, err := evict(); err != nil {
		t.Fatalf("evicting: %v: %s", err, out)
	}
	prints("kept", "sleeper-1", "[ -e /old ] || cat /data/file")
	prints(ns.Kubectl("get", "pod/sleeper-1", "-o", "jsonpath={.status.podIP}")+" ", "sleeper-0", "getent hosts sleeper-1.sleeper")

	t.Log("an ephemeral container changes its pod's routes, unless Pod Security refuses it")
	debug := []string{"debug", "sleeper-0", "--profile=netadmin", "--image", cluster.ToolsImage, "--", "ip", "route", "add", "blackhole", "192.0.2.0/24"}
	ns.Kubectl(debug...)
	prints("blackhole", "sleeper-0", "ip route")
	ns.Enforce("baseline")
	eventually(t, func() error { return refuses(t, ns.Admin, "violates PodSecurity", debug...) })
}

// refuses is nil if kubectl fails, and gives the reason.
func refuses(t *testing.T, user *cluster.Access, reason string, args ...string) error {
	if _, err := user.Kubectl(t.Context(), args...); err == nil || !strings.Contains(err.Error(), reason) {
		return fmt.Errorf("kubectl %v: got the error %v, want %q", args, err, reason)
	}
	return nil
}

func TestAUserHasItsRoleAndItsOwnRelay(t *testing.T) {
	onlyWithSelf(t)
	ns := kube(t).Namespace(t)
	user := ns.WithRole(`apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: reader}
rules: [{apiGroups: [""], resources: [pods], verbs: [list]}]
`)
	list := func() error {
		_, err := user.Kubectl(t.Context(), "get", "pods")
		return err
	}
	eventually(t, list)
	if err := errors.Join(refuses(t, user, "forbidden", "get", "secrets"), refuses(t, user, "forbidden", "get", "pods", "-n", "default")); err != nil {
		t.Error(err)
	}
	for name, breakIt := range map[string]func(){"cut": user.Relay.Cut, "frozen": user.Relay.Freeze} {
		breakIt()
		if _, err := user.Kubectl(t.Context(), "get", "--raw", "/version", "--request-timeout=1s"); err == nil {
			t.Errorf("a request passed a %s relay", name)
		}
		ns.Kubectl("get", "pods")
		user.Relay.Restore()
		if err := list(); err != nil {
			t.Errorf("after the relay was %s: %v", name, err)
		}
	}
}

func TestAKilledProgramLeavesNoCluster(t *testing.T) {
	onlyWithSelf(t)
	needs(t, missing())
	program := filepath.Join(t.TempDir(), "run")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", program, "./run").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	cmd := exec.CommandContext(t.Context(), program)
	cmd.Stderr = os.Stderr
	stdout, err := cmd.StdoutPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	var dir string
	for lines := bufio.NewScanner(stdout); dir == "" && lines.Scan(); {
		if words := strings.Fields(lines.Text()); slices.Contains(words, "-in") {
			dir = words[slices.Index(words, "-in")+1]
		}
	}
	c, err := cluster.Attach(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Stop()
	if err := c.Apply(t.Context(), sleepers); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Kubectl(t.Context(), "rollout", "status", "statefulset/sleeper", "--timeout=3m"); err != nil {
		t.Fatal(err)
	}
	id, err := c.Kubectl(t.Context(), "get", "pod/sleeper-0", "-o", "jsonpath={..containerID}")
	if err != nil {
		t.Fatal(err)
	}
	// A control group can be removed only when its processes have ended.
	group := "k8s.io/" + strings.TrimPrefix(id, "containerd://")
	left := func() []string {
		var found []string
		for _, pattern := range []string{dir, "/sys/fs/cgroup/" + group, "/sys/fs/cgroup/*/" + group} {
			paths, _ := filepath.Glob(pattern)
			found = append(found, paths...)
		}
		return found
	}
	if len(left()) < 2 {
		t.Fatalf("found no control group %s", group)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // it was killed
	eventually(t, func() error {
		if paths := left(); len(paths) > 0 {
			return fmt.Errorf("left behind: %v", paths)
		}
		return nil
	})
}
