package kubernetes_test

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"soakkubernetes/cluster"
	"soakkubernetes/fixtures"
)

var (
	breakRuns = flag.Int("runs", 1, "runs with each kind of fault on the StatefulSet")
	breakAll  = flag.Bool("broken", false, "also kill the runner, break its forwards, and try other kinds of pod")

	coordinators    = flag.Bool("coordinators", false, "run groups and transactions on the StatefulSet")
	coordinatorsFor = flag.Duration("duration", 3*time.Minute, "of each run with -coordinators")
)

var kinds = []string{"kill", "stop", "pause", "partition"}

// target is a Kafka cluster in a namespace, and a user with the manual's Role.
type target struct {
	ns   *cluster.Namespace
	user *cluster.Access
	name string // NAMESPACE/NAME
	id   string
}

func breakerRole(t *testing.T) string { return jobsYAML(t, "soak-breaker.yaml") }

func startTarget(t *testing.T, name, manifest string) *target {
	t.Helper()
	c := kube(t)
	ns := c.Namespace(t)
	fixtures.Start(t, c, ns, manifest)
	k := &target{ns: ns, user: ns.WithRole(breakerRole(t)), name: ns.Name + "/" + name}
	eventually(t, func() error { // a pod is ready before its broker is registered
		var found struct {
			Cluster string
			Brokers []struct{ ID int }
		}
		r := startSoak(t, k.user, "inspect", "--kubernetes", k.name, "--json")
		r.wait()
		_, object, _ := strings.Cut("\n"+r.output(), "\n{")
		if err := json.Unmarshal([]byte("{"+object), &found); err != nil || len(found.Brokers) != 3 {
			return fmt.Errorf("soak inspect does not show three brokers: %s", r.output())
		}
		k.id = found.Cluster
		return nil
	})
	return k
}

// run starts a run that lasts until the test ends it.
func (k *target) run(t *testing.T, seed int) *soakRun {
	t.Helper()
	return startSoak(t, k.user, "run", "--kubernetes", k.name, "--yes", k.id, "--duration", "12m", "--seed", fmt.Sprint(seed))
}

type fault struct {
	Kind, Error       string
	Observed          bool
	Effective, Healed int64
}

// lines decodes a file of the run's folder as far as it is written.
func lines[T any](r *soakRun, file string) (all []T) {
	folders, _ := filepath.Glob(filepath.Join(r.dir, "results", "2*", file))
	for _, path := range folders {
		text, _ := os.ReadFile(path)
		for line := range strings.Lines(string(text)) {
			var v T
			if json.Unmarshal([]byte(line), &v) == nil {
				all = append(all, v)
			}
		}
	}
	return all
}

// until waits for something, and fails if soak ends first.
func (r *soakRun) until(t *testing.T, what string, is func() bool) {
	t.Helper()
	for !is() {
		select {
		case <-r.ended:
			t.Fatalf("soak has ended before %s", what)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func (r *soakRun) untilHealed(t *testing.T, kinds ...string) {
	t.Helper()
	r.until(t, fmt.Sprint(kinds, " were healed"), func() bool {
		left := slices.Clone(kinds)
		for _, f := range lines[fault](r, "faults.jsonl") {
			if f.Error != "" {
				t.Fatalf("a %s has failed: %s", f.Kind, f.Error)
			}
			left = slices.DeleteFunc(left, func(kind string) bool { return kind == f.Kind && f.Effective != 0 && f.Healed != 0 })
		}
		return len(left) == 0
	})
}

func (r *soakRun) holds(t *testing.T) {
	t.Helper()
	r.signal(t, os.Interrupt)
	if code := r.wait(); code != 0 || !strings.Contains(r.output(), "HOLDS") || !regexp.MustCompile(`\ncluster +as before`).MatchString(r.output()) {
		t.Fatalf("exit code %d", code)
	}
	t.Log(r.output()[strings.LastIndex(r.output(), "HOLDS"):])
	for _, e := range r.brokenForwards() {
		t.Logf("a port forward failed for %s", e.Nanos)
	}
}

type event struct {
	What  string
	Nanos time.Duration
}

func (r *soakRun) brokenForwards() []event {
	return slices.DeleteFunc(lines[event](r, "events.jsonl"), func(e event) bool { return e.What != "port forward" })
}

func says(t *testing.T, r *soakRun, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(r.output()), " "), text) {
			t.Errorf("soak does not say %q", text)
		}
	}
}

// plan is what soak says before it asks for consent.
func (k *target) plan(t *testing.T, user *cluster.Access) *soakRun {
	t.Helper()
	r := startSoak(t, user, "run", "--kubernetes", k.name)
	if code := r.wait(); code != 2 {
		t.Errorf("without consent: exit code %d", code)
	}
	return r
}

// pods changes with any eviction, restart or ephemeral container.
func (k *target) pods(names ...string) string {
	const each = `--output=custom-columns=UID:.metadata.uid,RESTARTS:.status.containerStatuses[*].restartCount,MORE:.spec.ephemeralContainers[*].name`
	return k.ns.Kubectl(append([]string{"get", "pods", each}, names...)...)
}

func TestSoakBreaksAStatefulSet(t *testing.T) {
	k := startTarget(t, "shop", fixtures.Shop{}.Manifest())
	before, bystander := k.pods(), k.pods("bystander")
	says(t, k.plan(t, k.user), "broker 1 runs in the pod shop-0: kill, stop, pause, partition", "left alone: bystander", "entry of an ended ephemeral container", "--yes "+k.id,
		"can pull "+fixtures.KafkaImage)
	if after := k.pods(); after != before {
		t.Errorf("without consent, the pods went from\n%s\nto\n%s", before, after)
	}
	for seed := range *breakRuns {
		r := k.run(t, seed+1)
		r.untilHealed(t, kinds...)
		r.holds(t)
		r = startSoak(t, k.user, "clean", "--kubernetes", k.name)
		r.wait()
		says(t, r, "nothing was left behind")
	}
	if after := k.pods("bystander"); after != bystander {
		t.Errorf("the bystander went from\n%s\nto\n%s", bystander, after)
	}
	if !*breakAll {
		return
	}
	t.Run("what is not allowed is named", func(t *testing.T) {
		role := strings.NewReplacer("soak-breaker", "lesser", "pods/eviction", "pods/log").Replace(breakerRole(t))
		k.ns.Enforce("restricted")
		defer k.ns.Enforce("privileged")
		says(t, k.plan(t, k.ns.WithRole(role)), "shop-0: kill, pause", "permissions are missing: create pods/eviction", "violates PodSecurity")
		role = strings.NewReplacer("soak-breaker", "least", "pods/portforward", "pods/log").Replace(breakerRole(t))
		says(t, k.plan(t, k.ns.WithRole(role)), "create pods/portforward")
		k.ns.Kubectl("patch", "poddisruptionbudget", "shop", "--type=merge", `--patch={"spec":{"maxUnavailable":0}}`)
		defer k.ns.Kubectl("patch", "poddisruptionbudget", "shop", "--type=merge", `--patch={"spec":{"maxUnavailable":1}}`)
		says(t, k.plan(t, k.user), "shop-0: kill, pause", "disruption budget")
	})
	t.Run("broken forwards are not blamed on the cluster", func(t *testing.T) {
		r := k.run(t, 1)
		for i, breaks := range []func(){k.user.Relay.Cut, k.user.Relay.Freeze} {
			r.until(t, "a fault was over", func() bool { return len(lines[fault](r, "faults.jsonl")) > i })
			breaks()
			time.Sleep(10 * time.Second)
			k.user.Relay.Restore()
		}
		r.until(t, "another fault was over", func() bool { return len(lines[fault](r, "faults.jsonl")) > 2 })
		r.holds(t)
		if slices.ContainsFunc(lines[fault](r, "faults.jsonl"), func(f fault) bool { return f.Observed && f.Kind == "broker-away" }) {
			t.Error("a broker is said to have been away")
		}
		if len(r.brokenForwards()) == 0 {
			t.Error("no broken forward is on record")
		}
	})
	for kind, seed := range map[string]int{"pause": seedOfPause, "partition": seedOfPartition} {
		for _, way := range []string{"closed", "silent"} {
			t.Run("a "+kind+" ends without the runner, whose connections are "+way, func(t *testing.T) { k.outlivesRunner(t, kind, seed, way == "silent") })
		}
	}
}

// Seeds whose first fault is of that kind.
const (
	seedOfPause     = 1
	seedOfPartition = 19
)

// reaches reports whether one pod gets an answer from the broker in another: to ApiVersions.
func (k *target) reaches(from, to string) bool {
	const ask = `exec 3<>/dev/tcp/$1/9092 && printf '\0\0\0\12\0\22\0\0\0\0\0\1\377\377' >&3 && read -r -n 1 -u 3 _ & p=$!; (sleep 1; kill $p) >/dev/null 2>&1 & wait $p && echo yes; true`
	return strings.HasPrefix(k.ns.Kubectl("exec", from, "--", "bash", "-c", ask, "bash", to+".shop"), "yes")
}

// outlivesRunner kills the runner, and keeps its guard from Kubernetes. So only the pod can end
// the fault.
func (k *target) outlivesRunner(t *testing.T, kind string, seed int, silent bool) {
	r, pod := k.run(t, seed), ""
	r.until(t, "a broker was broken", func() bool {
		var undo struct{ Broken []int }
		if files, _ := filepath.Glob(filepath.Join(r.dir, "results", "2*", "undo.json")); len(files) == 1 {
			if text, err := os.ReadFile(files[0]); err == nil && json.Unmarshal(text, &undo) == nil && len(undo.Broken) == 1 {
				pod = fmt.Sprint("shop-", undo.Broken[0]-1)
			}
		}
		return pod != ""
	})
	misses := 0
	r.until(t, "it was out of reach twice in a row", func() bool {
		if misses++; k.reaches("bystander", pod) {
			misses = 0
		}
		return misses == 2
	})
	says(t, r, kind+" of n")
	if silent {
		k.user.Relay.Freeze()
	}
	r.signal(t, syscall.SIGKILL)
	if !silent {
		k.user.Relay.Cut()
	}
	killed := time.Now()
	eventually(t, func() error {
		if !k.reaches("bystander", pod) {
			return fmt.Errorf("%s does not answer", pod)
		}
		return nil
	})
	if took := time.Since(killed); took > 15*time.Second {
		t.Errorf("it answers only after %s", took)
	} else {
		t.Logf("it answers after %s", took.Round(100*time.Millisecond))
	}
	k.user.Relay.Restore()
	for _, args := range [][]string{{"heal", "latest"}, {"clean", "--kubernetes", k.name}} {
		if after := startSoakIn(t, r.dir, k.user, args...); after.wait() != 0 {
			t.Errorf("soak %s fails", args[0])
		}
	}
}

func TestSoakBreaksPodsLikeStrimzis(t *testing.T) {
	if !*breakAll {
		t.Skip("make pods runs it")
	}
	k := startTarget(t, "orders", fixtures.Strimzi{}.Manifest())
	r := k.run(t, 1)
	r.untilHealed(t, kinds...)
	r.holds(t)
	says(t, r, "broker 0 runs in the pod orders-mixed-0: kill, stop, pause, partition", "left alone: orders-entity-operator")
}

// Each scenario must hold by the checkers that are about it: NOT JUDGED would not do.
func TestGroupsAndTransactionsHoldInPods(t *testing.T) {
	if !*coordinators {
		t.Skip("make pod-coordinators runs it")
	}
	k := startTarget(t, "shop", fixtures.Shop{}.Manifest())
	for scenario, checkers := range map[string][]string{
		"groups":       {"committed-offsets", "one-owner", "group-delivery", "acked-records"},
		"transactions": {"txn-atomic", "read-committed", "txn-hanging", "exactly-once", "acked-records"},
	} {
		t.Run(scenario, func(t *testing.T) {
			r := startSoak(t, k.user, "run", scenario, "--kubernetes", k.name, "--yes", k.id, "--duration", coordinatorsFor.String(), "--seed", "1")
			if code := r.wait(); code != 0 || !strings.Contains(r.output(), "HOLDS") {
				t.Fatalf("exit code %d", code)
			}
			t.Log(r.output()[strings.LastIndex(r.output(), "HOLDS"):])
			var verdict struct {
				Verdicts []struct{ Checker, Outcome string }
			}
			text, err := os.ReadFile(filepath.Join(r.dir, "results", "latest", "verdict.json"))
			if err := errors.Join(err, json.Unmarshal(text, &verdict)); err != nil {
				t.Fatal(err)
			}
			for _, name := range checkers {
				if !slices.Contains(verdict.Verdicts, struct{ Checker, Outcome string }{name, "holds"}) {
					t.Errorf("%s does not hold: %v", name, verdict.Verdicts)
				}
			}
			r = startSoak(t, k.user, "clean", "--kubernetes", k.name)
			r.wait()
			says(t, r, "nothing was left behind")
		})
	}
}

func TestNoFaultIsReplacedByAMilderOne(t *testing.T) {
	if !*breakAll {
		t.Skip("make pods runs it")
	}
	k := startTarget(t, "shop", fixtures.Shop{NoInit: true, EmptyDir: true}.Manifest())
	says(t, k.plan(t, k.user), "shop-0: partition", "no kill or pause for shop-0, shop-1, shop-2: the broker is process 1", "no stop for shop-0, shop-1, shop-2: /var/lib/kafka/data/log is on no PersistentVolumeClaim")
}
