package kubernetes_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	kafka "soakkafka/cluster"
	"soakkubernetes/cluster"
)

// lightScenario takes the black-box broker a quarter of a minute.
const lightScenario = `name: light
election_interval: 1s
session_timeout: 2s
duration: 9s
intervals: 0
steady: 2
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 160, producers: 2, batch: 2, value_bytes: 64}
faults:
  - {kind: partition, target: partition-leader, at: 3, for: 5s}
`

// lightBug loses acknowledged records when their leader is cut off.
const lightBug = "acks-before-replication"

const licence = "k3y-0f-the-l1cence"

// lightImage is made as vendors' images are: it runs as root, and has no soak in its PATH. It
// stays in Docker, where soak reproduce starts it.
func lightImage(t *testing.T) string {
	t.Helper()
	const name, dockerfile = "light-server-for-tests:1", "FROM " + cluster.ToolsImage + "\nCOPY server /opt/light/server\n"
	if runnerImages[name] != "" {
		return name
	}
	dir := t.TempDir()
	putText(t, textOf(t, soakBinary(t)), dir, "server")
	putText(t, dockerfile, dir, "Dockerfile")
	docker(t, "build", "--tag", name, dir)
	if err := kube(t).LoadImage(t.Context(), name); err != nil {
		t.Fatal(err)
	}
	runnerImages[name] = name
	return name
}

func docker(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "docker", args...).CombinedOutput(); err != nil {
		t.Fatalf("docker %q: %v\n%s", args, err, out)
	}
}

// lightUser also has light.yaml, and the profile server.yaml. That server starts only with the
// licence of the Secret.
func lightUser(t *testing.T) *jobsUser {
	t.Helper()
	u := newJobsUser(t)
	profile := strings.NewReplacer(
		"name: black-box", "name: light\nimage: "+lightImage(t),
		"soak: soak ", "licence: ''\n  soak: /opt/light/server ",
		`command: ["{{.Set.soak}}",`, `command: [sh, -c, 'test ${#0} = `+fmt.Sprint(len(licence))+` && exec "$@"', "{{.Set.licence}}", "{{.Set.soak}}",`,
	).Replace(textOf(t, "../../servers/profiles/black-box.yaml"))
	putText(t, profile, u.dir, "server.yaml")
	putText(t, lightScenario, u.dir, "light.yaml")
	u.ns.Kubectl("create", "secret", "generic", "ours", "--from-literal=licence="+licence)
	return u
}

func (u *jobsUser) lightCampaign(args ...string) *soakRun {
	return u.inPods(append([]string{"campaign", "light.yaml", "--profile", "server.yaml", "--pod-secret", "ours", "--pod-memory", "1Gi", "--json"}, args...)...)
}

// serverTally is `soak campaign --profile --json`.
type serverTally struct {
	Seeds, Failed int
	Runs          map[string]int
	Failures      []struct{ Checker, Folder string }
	MissingWhy    string `json:"missing_why"`
}

// midRun waits for a pod whose cluster is starting, and returns its name.
func (u *jobsUser) midRun() (name string) {
	u.t.Helper()
	eventually(u.t, func() error {
		for name = range strings.FieldsSeq(u.ns.Kubectl("get", "pods", "--field-selector=status.phase=Running", "--output=name")) {
			if strings.Contains(u.ns.Kubectl("logs", name, "--container=soak"), "# seed ") {
				return nil
			}
		}
		return errors.New("no pod runs a seed")
	})
	return name
}

func TestAServersOwnImageHoldsAndReturnsItsLoss(t *testing.T) {
	u := lightUser(t)
	r := u.lightCampaign("--seeds", "1", "--out", "sound")
	pod := u.midRun()
	if text := u.ns.Kubectl("get", "jobs", "--output=yaml"); strings.Contains(text, licence) {
		t.Errorf("the Job has the secret: %s", text)
	}
	u.ns.Kubectl("delete", pod)
	if tally := lastJSON[serverTally](t, u.ends(r, 0, "was lost")); tally.Seeds != 1 || tally.Runs["holds"] != 1 {
		t.Errorf("got %+v", tally)
	}
	tally := lastJSON[serverTally](t, u.ends(u.lightCampaign("--seeds", "1", "--repeat", "0", "--set", "bug="+lightBug, "--out", "faulty"), 1))
	folder := tally.Failures[0].Folder
	u.ends(u.here("explain", folder), 0, "lost")
	err := filepath.WalkDir(filepath.Join(u.dir, "faulty"), func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() && strings.Contains(textOf(t, path), licence) {
			t.Errorf("%s has the secret", path)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
	u.leftNothing()
	u.ends(u.here("reproduce", folder, "--yes", "--times", "1", "--set", "licence="+licence), 1)
}

func TestJobsOfAServerThatAreShortOfMemoryAccuseNobody(t *testing.T) {
	seriesUser(t)
	u := lightUser(t)
	u.ends(u.lightCampaign("--seeds", "1", "--pod-memory", "60Mi"), 3, "--pod-memory gives more")
	u.leftNothing()
}

func TestJobsOfAServerThatAreThrottledAccuseNobody(t *testing.T) {
	seriesUser(t)
	u := lightUser(t)
	u.ns.Apply("apiVersion: v1\nkind: LimitRange\nmetadata: {name: cpu}\nspec: {limits: [{type: Container, default: {cpu: 60m}}]}")
	r := u.lightCampaign("--seeds", "3")
	if code := r.wait(); code != 0 && code != 3 {
		t.Errorf("the exit code is %d", code)
	}
	t.Log(r.output()) // it says how many seeds were judged
	u.leftNothing()
}

func TestJobsOfAServerEndWithCtrlC(t *testing.T) {
	seriesUser(t)
	u := lightUser(t)
	r := u.lightCampaign("--seeds", "4", "--parallelism", "2")
	u.midRun()
	r.signal(t, os.Interrupt)
	u.ends(r, 130)
	u.leftNothing()
}

func TestJobsOfAServerInAGate(t *testing.T) {
	seriesUser(t)
	u := lightUser(t)
	putText(t, `drivers: [process]
scenarios:
  - {scenario: light.yaml, profile: server.yaml, image: `+lightImage(t)+`}
  - {scenario: light.yaml, profile: black-box, bugs: [`+lightBug+`]}
  - {scenario: small.yaml, drivers: [sim]}
`, u.dir, "gate.yaml")
	u.ends(u.inPods("gate", "gate.yaml", "--pod-secret", "ours", "--pod-memory", "1Gi"), 1)
	var got []string
	for _, r := range lastJSON[gateVerdict](t, textOf(t, u.dir, "results/gates/latest/gate.json")).Repetitions {
		got = append(got, r.Outcome)
	}
	if fmt.Sprint(got) != "[holds violated holds]" {
		t.Errorf("got %q", got)
	}
	u.leftNothing()
}

func TestJobsOnKafka(t *testing.T) {
	u := seriesUser(t)
	const release = "4.4.0"
	image, err := kafka.Image(t.Context(), release, t.Logf)
	if err != nil {
		t.Fatal(err)
	}
	// The node can pull nothing, so Apache's name goes to an image with its layout.
	const official = "apache/kafka:" + release
	if exec.CommandContext(t.Context(), "docker", "image", "inspect", official).Run() != nil {
		docker(t, "tag", image, official)
		err = kube(t).LoadImage(t.Context(), official)
		docker(t, "rmi", official)
	} else {
		err = kube(t).LoadImage(t.Context(), official)
	}
	if err != nil {
		t.Fatal(err)
	}
	campaign := func(t *testing.T, code int, args ...string) serverTally {
		u.t = t
		out := u.ends(u.inPods(append(args, "--release", release, "--seeds", "1", "--repeat", "0", "--json")...), code)
		t.Log(out)
		u.leftNothing()
		return lastJSON[serverTally](t, out)
	}
	t.Run("holds", func(t *testing.T) {
		if tally := campaign(t, 0, "campaign", "--out", "sound"); tally.Runs["holds"] != 1 {
			t.Errorf("got %+v", tally)
		}
	})
	t.Run("loses", func(t *testing.T) {
		putText(t, "min.insync.replicas=1\nunclean.leader.election.enable=true\n", u.dir, "unsafe.properties")
		tally := campaign(t, 1, "campaign", "takeover", "--config", "unsafe.properties", "--out", "unsafe")
		t.Log(u.ends(u.here("reproduce", tally.Failures[0].Folder, "--times", "1"), 1, "lost"))
	})
}

func TestJobsOfAHunt(t *testing.T) {
	u := seriesUser(t)
	hunt := u.inPods("hunt", "--bug", "sequence-gap-accepted", "--time", "100s", "--parallelism", "1", "--pod-memory", "1Gi", "--json")
	type finding struct{ Folder string }
	result := lastJSON[struct {
		Failures []struct {
			finding
			Also []finding
		}
	}](t, u.ends(hunt, 1))
	if len(result.Failures) != 1 || len(result.Failures[0].Also) == 0 {
		t.Fatalf("want one failure, from the probe and from the search: %+v", result)
	}
	u.ends(u.here("explain", "results/hunt-black-box/"+result.Failures[0].Also[0].Folder), 0, "VIOLATED")
	u.leftNothing()
}
