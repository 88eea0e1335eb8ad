package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"soak/drivers/ports"
	"soak/internal/testkit/longtest"
)

// advertising is a stand-in whose last node advertises --set last. The quirks' proxy listens at
// --set front, beside the broker.
const advertising = `
name: advertising
set: {last: "", front: "127.0.0.1:0"}
side_by_side: true
command: [foreign, none, "{{.Set.front}}", "{{.Listen.client}}", --black-box, --id, "{{.ID}}", --data, "{{.Data}}", --admin-listen, "",
  --advertise, "{{if eq .ID (len .Nodes)}}{{.Set.last}}{{else}}{{.Clients}}{{end}}", --peer-listen, "{{.Listen.peer}}",
  --peers, "{{range $i, $n := .Nodes}}{{if $i}},{{end}}{{$n.ID}}={{$n.Peer.peer}}{{end}}"]
log: [{is: started, match: started version}]
`

// movingAway advertises another address from its second start on.
const movingAway = `
name: moving
command: [sh, -c, 'addr={{.Clients}}; test -e "$0" && addr=%s; touch "$0"; exec soak broker "$@" --advertise $addr', "{{.Data}}.booted",
  --black-box, --id, "{{.ID}}", --data, "{{.Data}}", --admin-listen, "", --listen, "{{.Listen.client}}", --peer-listen, "{{.Listen.peer}}",
  --peers, "{{range $i, $n := .Nodes}}{{if $i}},{{end}}{{$n.ID}}={{$n.Peer.peer}}{{end}}"]
log: [{is: started, match: started version}]
`

// killLast has clients that follow Metadata.
const killLast = `
election_interval: 2s
intervals: 30
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 20}, groups: {}}
faults: [{kind: kill, target: n3, at: 2, for: 1s}]
`

// withProfile returns a function that runs soak in a folder with this profile as p.yaml.
func withProfile(t *testing.T, profile string) func(command string) (int, string) {
	dir, err := os.MkdirTemp("", "soak") // the path of t.TempDir is too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	for name, text := range map[string]string{"p.yaml": profile, "kill.yaml": killLast} {
		if err := os.WriteFile(dir+"/"+name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return func(command string) (int, string) {
		cmd := exec.Command("soak", strings.Fields(command)...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "XDG_STATE_HOME="+dir)
		said, _ := cmd.CombinedOutput() // the exit code tells
		return cmd.ProcessState.ExitCode(), string(said)
	}
}

func TestLongNoClientDialsAForeignAddress(t *testing.T) {
	longtest.Mark(t)
	bystander, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer bystander.Close()
	soak := withProfile(t, strings.Replace(advertising, `last: ""`, fmt.Sprintf("last: %q", bystander.Addr()), 1))
	for command, node := range map[string]string{
		"probe --profile p.yaml --nodes 1":             "n1",
		"probe --profile p.yaml --nodes 3":             "n3",
		"probe --profile p.yaml --nodes 1 --search 5s": "n1",
		"probe --against p.yaml --search 5s":           "n3",
		"run takeover --profile p.yaml":                "n3",
		"cluster up -d --profile p.yaml":               "n3",
	} {
		code, said := soak(command + " --driver process")
		want := fmt.Sprintf("%s advertises %q", node, bystander.Addr())
		if code != 2 || !strings.Contains(said, want) || !strings.Contains(said, "hint: the profile must") {
			t.Errorf("soak %s: exit code %d\n%s", command, code, said)
		}
	}
	soak("cluster down")

	// n3 has the right address until it is restarted.
	soak = withProfile(t, fmt.Sprintf(movingAway, bystander.Addr()))
	if code, said := soak("run kill.yaml --profile p.yaml --driver process"); code != 2 || !strings.Contains(said, "n3 advertises") {
		t.Errorf("after a restart: exit code %d\n%s", code, said)
	}
	if err := bystander.SetDeadline(time.Now().Add(100 * time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	if conn, err := bystander.Accept(); err == nil { // the kernel has queued any connection
		conn.Close()
		t.Error("a client has connected to the bystander")
	}
}

func TestLongANodeMayAdvertiseAPortThatItOpensItself(t *testing.T) {
	longtest.Mark(t)
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells who listens at a port")
	}
	free, err := ports.For(0, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer free[0].Release()
	soak := withProfile(t, advertising+"nodes: 1")
	defer soak("cluster down")
	up := fmt.Sprintf("cluster up -d --driver process --profile p.yaml --set front=%s --set last=localhost:%d", free[0].Addr(), free[0].Number)
	for _, command := range []string{up, "cluster topic orders"} {
		if code, said := soak(command); code != 0 {
			t.Fatalf("soak %s: exit code %d\n%s", command, code, said)
		}
	}
}
