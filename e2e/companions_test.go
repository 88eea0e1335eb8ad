package e2e

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"soak/broker/cli"
	"soak/internal/testkit/longtest"
)

// etcd sends a request to etcd's JSON gateway.
func etcd(addr, verb, body string) (string, error) {
	client := http.Client{Timeout: time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Post("http://"+addr+"/v3/kv/"+verb, "application/json", strings.NewReader(body))
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", resp.Status, text)
	}
	return string(text), err
}

// storedNode is a broker that leaves a file in the shared folder, and keeps reading etcd. It logs
// each change in what it finds there.
func storedNode(args []string) int {
	store, shared, id := args[0], args[1], args[2]
	if err := os.WriteFile(filepath.Join(shared, id), nil, 0o644); err != nil {
		fmt.Println(err)
		return 1
	}
	go func() {
		for last := ""; ; time.Sleep(200 * time.Millisecond) {
			files, _ := os.ReadDir(shared)
			text, _ := etcd(store, "range", `{"key":"c2V0dXA="}`)
			if now := fmt.Sprintf("files %d, etcd %t", len(files), strings.Contains(text, "ZG9uZQ==")); now != last {
				fmt.Println(now)
				last = now
			}
		}
	}()
	return cli.Main(append([]string{"--id", id}, args[3:]...), os.Stdout, os.Stderr)
}

const storedProfile = `
name: stored
set: {binary: "", etcd: ""}
image_set: {binary: /server, etcd: /etcd}
ports: {client: 9092, peer: 9093}
command: ["{{.Set.binary}}", stored-node, "{{.Companions.etcd.client}}", "{{.Shared}}", "{{.ID}}", --data, "{{.Data}}/node", --admin-listen, "",
  --listen, "{{.Listen.client}}", --advertise, "{{.Clients}}", --peer-listen, "{{.Listen.peer}}", --election-interval, 500ms, --session-timeout, 1s,
  --peers, "{{range $i, $n := .Nodes}}{{if $i}},{{end}}{{$n.ID}}={{$n.Peer.peer}}{{end}}"]
log: [{is: started, match: '"started"'}]
replication: 3
times: {failover: 6s}
companions:
  - name: etcd
    ports: {client: 2379, peer: 2380}
    command: ["{{.Set.etcd}}", --data-dir, "{{.Data}}/db", --listen-client-urls, "http://{{.Listen.client}}", --advertise-client-urls, "http://{{.Peer.client}}",
      --listen-peer-urls, "http://{{.Listen.peer}}"]
    started: ready to serve client requests
    setup: [["{{.Set.binary}}", etcd-put, "{{.Listen.client}}"]]
gateway:
  command: ["{{.Set.binary}}", gateway, "{{.Listen.client}}", "{{.Gateway}}", "{{range .Nodes}}{{.Clients}} {{end}}"]
  started: the gateway is open
`

const storedScenario = `
election_interval: 500ms
session_timeout: 1s
intervals: 20
steady: 2
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 900, batch: 60}, consume: {readers: 1}}
faults:
  - {kind: pause, target: "companion:etcd", at: 2, for: 2s}
  - {kind: partition, target: "companion:etcd", at: 3, for: 2s}
  - {kind: kill, target: companions, at: 4, for: 1s}
  - {kind: partition, target: n2, at: 5, for: 2s}
  - {kind: kill, target: partition-leader, at: 6, for: 3s}
`

func TestLongCompanionsAndAGatewayOnEachDriver(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	scenario := file(t, "scenario.yaml", storedScenario)
	if *whole {
		scenario = "companions"
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	store, err := exec.LookPath("etcd")
	if err != nil && os.Getenv("CI") == "true" {
		t.Fatal("CI=true needs etcd")
	} else if err != nil {
		t.Skip("no etcd")
	}
	eachDriver(t, func(t *testing.T, driver string) {
		args := []string{"run", scenario, "--profile", file(t, "profile.yaml", storedProfile)}
		if driver == "docker" {
			args = append(args, "--image", imageOf(t, map[string]string{"/server": self, "/etcd": store}))
		} else {
			args = append(args, "--set", "binary="+self, "--set", "etcd="+store)
		}
		r := soakUnlessStalled(t, args...)
		if r.exit != 0 || r.outcomeOf("acked-records") != "holds" || r.outcomeOf("recovery") != "holds" {
			r.fail(t, "the run does not hold")
		}
		read := func(name string) string {
			text, err := os.ReadFile(filepath.Join(r.folder(t), name))
			if err != nil {
				t.Error(err)
			}
			return string(text)
		}
		faults := read("faults.jsonl")
		for _, want := range []string{"etcd ended: signal: killed", "gateway has started again", "→etcd", "n2→etcd"} {
			if !strings.Contains(faults, want) {
				t.Errorf("no evidence says %q:\n%s", want, faults)
			}
		}
		// The nodes have felt the faults, have read the setup's value after etcd's restart, and
		// share a folder.
		if log := read("logs/n1.log"); !strings.Contains(log, "files 3, etcd false") || !strings.Contains(log[strings.LastIndex(log, "files 3, etcd false"):], "files 3, etcd true") {
			t.Errorf("n1 has seen %q", regexp.MustCompile(`files \d, etcd \w+`).FindAllString(log, -1))
		}
		if read("logs/etcd.log") == "" {
			t.Error("etcd has no log")
		}
		id := r.described(t).ID
		left, _ := filepath.Glob(filepath.Join(os.TempDir(), "soak-"+id[:8]))
		if driver == "docker" {
			out, _ := exec.Command("docker", "ps", "-aq", "--filter", "label=soak.run="+id).CombinedOutput()
			left = strings.Fields(string(out))
		}
		if len(left) > 0 {
			t.Errorf("left behind: %v", left)
		}
	})
}

var imagesMade atomic.Int64

// imageOf makes an image of programs of this machine, by their paths in it, and of their libraries.
func imageOf(t *testing.T, programs map[string]string) string {
	t.Helper()
	files := map[string]string{}
	for name, from := range programs {
		files[name] = from
		list, _ := exec.Command("ldd", from).Output() // it fails for a static one
		for _, library := range regexp.MustCompile(`/\S+`).FindAllString(string(list), -1) {
			files[library] = library
		}
	}
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	for name, from := range files {
		content, err := os.ReadFile(from)
		if err == nil {
			err = w.WriteHeader(&tar.Header{Name: name[1:], Mode: 0o755, Size: int64(len(content))})
		}
		if err == nil {
			_, err = w.Write(content)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	// Tests that run at once have different programs, so each image needs a name of its own.
	image := fmt.Sprintf("companions-for-tests:%d-%d", os.Getpid(), imagesMade.Add(1))
	load := exec.Command("docker", "import", "-", image)
	load.Stdin = &packed
	if out, err := load.CombinedOutput(); err != nil {
		t.Fatalf("making the image: %v\n%s", err, out)
	}
	t.Cleanup(func() { exec.Command("docker", "rmi", image).Run() })
	return image
}
