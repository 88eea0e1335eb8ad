package e2e

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/broker/cli"
	"soak/history"
	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
)

// parts are the programs of somebody else's server, as which this binary can start.
var parts = map[string]func(args []string) int{
	"quirky-node": func(args []string) int { return foreign.Main(args, cli.Main) },
	"stored-node": storedNode,
	"port-proxy":  portProxy,
	"gateway": func(args []string) int {
		l, err := net.Listen("tcp", args[0])
		if err == nil {
			fmt.Println("the gateway is open")
			foreign.Gateway(l, args[1], strings.Fields(args[2]))
		}
		fmt.Println(err)
		return 1
	},
	"etcd-put": func(args []string) int {
		_, err := etcd(args[0], "put", `{"key":"c2V0dXA=","value":"ZG9uZQ=="}`) // setup: done
		if err != nil {
			fmt.Println(err)
			return 1
		}
		return 0
	},
}

// quirkyProfile is the reference broker behind a proxy with the quirks of --set quirks.
const quirkyProfile = `
name: quirky
set: {binary: "", quirks: none, session: 1s}
ports: {client: 9092, back: 9091, peer: 9093}
command: ["{{.Set.binary}}", quirky-node, "{{.Set.quirks}}", "{{.Listen.client}}", "{{.Listen.back}}", --id, "{{.ID}}", --data, "{{.Data}}",
  --admin-listen, "", --advertise, "{{.Clients}}", --peer-listen, "{{.Listen.peer}}", --election-interval, 500ms, --session-timeout, "{{.Set.session}}",
  --peers, "{{range $i, $n := .Nodes}}{{if $i}},{{end}}{{$n.ID}}={{$n.Peer.peer}}{{end}}"]
log: [{is: started, match: '"started"'}]
`

// runOn runs a scenario on a profile whose program is this binary.
func runOn(t *testing.T, scenario, profile string, more ...string) result {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"run", file(t, "scenario.yaml", scenario), "--profile", file(t, "profile.yaml", profile), "--set", "binary=" + self}
	return soakUnlessStalled(t, append(args, more...)...)
}

func file(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func (r result) folder(t *testing.T) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(r.dir, "[0-9]*"))
	if err != nil || len(found) != 1 {
		t.Fatalf("run folders: %v, %v\n%s", found, err, r.stderr)
	}
	return found[0]
}

func (r result) described(t *testing.T) *history.Run {
	t.Helper()
	run, err := history.ReadRun(r.folder(t))
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// The scenario asks for three replicas, idempotence and the newest requests, and aims at a role
// that the log does not show. The server has none of these, and creates any topic that it is asked
// about.
func TestLongARunFitsItsServer(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	r := runOn(t, `
election_interval: 1s
intervals: 10
steady: 1
topics: [{name: orders, partitions: 5}]
workloads: {produce: {rate: 600, batch: 10, idempotent: true}, metadata: {}, consume: {}}
faults:
  - {kind: answer-drop, request: Produce, target: all, at: 2, for: 1s, brief: true}
  - {kind: kill, target: raft-leader, at: 4, for: 1s, brief: true}
`, strings.Replace(quirkyProfile, "quirks: none", "quirks: 'no-idempotence,one-replica,old-api-versions,always-creates'", 1))
	run := r.described(t)
	for _, want := range []string{"several replicas", history.Idempotence, "a log pattern for its controller", "requests newer than Kafka"} {
		if !slices.ContainsFunc(run.NotOffered, func(is string) bool { return strings.HasPrefix(is, want) }) {
			t.Errorf("not offered are %q, without %q", run.NotOffered, want)
		}
	}
	if len(run.Gaps) != 1 || run.Gaps[0].Name != history.Idempotence {
		t.Errorf("the scenario asks for idempotence, and its gaps are %q", run.Gaps)
	}
	if r.exit != 3 || r.outcomeOf("coverage") != "holds" || r.outcomeOf("no-duplicates") != "not-applicable" || r.outcomeOf("linearizable-metadata") != "holds" {
		r.fail(t, "the rest of the run does not hold as it should")
	}
	if want := "idempotence was left out: the server does not offer several replicas, idempotence"; !strings.Contains(r.stdout, want) {
		t.Errorf("the verdict lacks %q:\n%s", want, tail(r.stdout, 1))
	}
	if strings.Contains(r.stderr, "no leader") {
		t.Errorf("nobody knows who leads raft:\n%s", r.stderr)
	}
}

const killOne = `
election_interval: 1s
session_timeout: 1s
intervals: 10
steady: 1
topics: [{name: orders, partitions: 6}]
workloads: {produce: {rate: 800, batch: 20}, consume: {}}
faults: [{kind: kill, target: partition-leader, at: 3, for: 8s}]
`

func TestAWrongProfileIsAWrongUsage(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	for name, c := range map[string]struct{ old, new, want string }{
		"a flag that the server rejects": {"--admin-listen", "--no-such-flag", "before it was up; its log ends: "},
		"no such program":                {`["{{.Set.binary}}",`, `["{{.Set.binary}}-none",`, "no such file"},
		"a promise that is not kept":     {"quirks: none, session: 1s}", "quirks: no-idempotence, session: 1s}\nidempotence: true", "the profile says idempotence: true"},
		"a companion that ends":          {"log:", "companions: [{name: store, command: [sh, -c, 'echo no licence; exit 3'], started: up}]\nlog:", "starting store: it ended (exit code 3) before it was up; its log ends: no licence"},
	} {
		t.Run(name, func(t *testing.T) {
			r := runOn(t, killOne, strings.Replace(quirkyProfile, c.old, c.new, 1))
			if said := r.stdout + r.stderr; r.exit != 2 || !strings.Contains(said, c.want) || strings.Contains(said, "no-crash") {
				t.Errorf("exit %d, want 2 and %q:\n%s", r.exit, c.want, said)
			}
		})
	}
}

// The brokers notice a death after their session, and the profile promises a failover within 4 s
// beyond the scenario's 1 s.
func TestLongFailoverIsJudgedByWhatClientsSee(t *testing.T) {
	longtest.Mark(t)
	for session, want := range map[string]string{"1s": "holds", "20s": "violated"} {
		t.Run(session, func(t *testing.T) {
			r := runOn(t, killOne, quirkyProfile+"times: {failover: 4s}\n", "--set", "session="+session)
			late := strings.Contains(r.stdout, "no healthy node took over from n")
			starved := late && r.outcomeOf("recovery") == "inconclusive" && strings.Contains(r.stdout, "the machine was short of CPU meanwhile")
			if late != (want == "violated") || r.outcomeOf("recovery") != want && !starved || strings.Contains(r.stdout, "no failover was judged") {
				r.fail(t, "recovery must be: "+want)
			}
		})
	}
}

// Only a power loss in the middle of a write tears a log that is synced at once.
func TestLongAPowerLossMeetsAServerThatSyncs(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	scenario := file(t, "scenario.yaml", strings.Replace(killOne, "kill, target: partition-leader, at: 3, for: 8s", "power-loss, target: all, at: 6, for: 1s, brief: true", 1))
	if r := soakUnlessStalled(t, "run", scenario, "--profile", "black-box"); r.exit != 0 {
		r.fail(t, "the unmodified broker does not hold")
	}
	if r := soakUnlessStalled(t, "run", scenario, "--profile", "black-box", "--bug", "torn-tail-fatal", "--fail-fast"); r.outcomeOf("no-crash") != "violated" {
		r.fail(t, "no log was torn")
	}
}

// In each case the load does without something. That is fine only if the server does not advertise
// it, or its profile says so.
func TestLongWhatIsBrokenIsNotTakenForMissing(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	const load = `
nodes: 1
election_interval: 500ms
intervals: 10
steady: 1
topics: [{name: orders, partitions: 1}]
workloads: {produce: {rate: 600, batch: 10, idempotent: true}}
faults: [{kind: kill, target: n1, at: 3, for: 500ms, brief: true}]
`
	const searches, adapts = "search: {sequences: 8}\n", "adapt: true\n"
	for name, c := range map[string]struct {
		quirks, scenario, profile string
		exit                      int
		says                      string
	}{
		"missing":            {"no-idempotence,old-api-versions", searches + adapts, "", 0, "not offered"},
		"a broken request":   {"no-producer-id", searches, "", 1, "InitProducerID"},
		"without the search": {"no-producer-id", adapts, "", 3, "InitProducerId is advertised"},
		"a broken version":   {"old-list-offsets", searches, "", 1, "ListOffsets v"},
		"both are stated":    {"no-producer-id,old-list-offsets", searches + adapts, "idempotence: false\nclient: '2.7'\n", 0, "not offered"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			profile := strings.Replace(quirkyProfile, "quirks: none", "quirks: '"+c.quirks+"'", 1) + c.profile
			r := runOn(t, load+c.scenario, profile, "--seed", "1", "--fail-fast")
			if r.exit != c.exit || !strings.Contains(tail(r.stdout, 1), c.says) || c.exit == 1 && r.outcomeOf("sequences") != "violated" {
				r.fail(t, "the verdict is wrong, or lacks "+c.says)
			}
		})
	}
}
