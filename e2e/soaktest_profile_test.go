package e2e

import (
	"cmp"
	"os"
	"path/filepath"
	"testing"
	"time"

	"soak/history"
	"soak/internal/testkit/longtest"
	"soak/soaktest"
)

// referenceProfile starts the reference broker as if it were somebody else's server.
const referenceProfile = `
name: mine
set: {binary: ""}
ports: {client: 9092, peer: 9093}
command: ["{{.Set.binary}}", broker, --id, "{{.ID}}", --data, "{{.Data}}", --admin-listen, "",
  --listen, "{{.Listen.client}}", --advertise, "{{.Clients}}", --peer-listen, "{{.Listen.peer}}",
  --peers, "{{range $i, $n := .Nodes}}{{if $i}},{{end}}{{$n.ID}}={{$n.Peer.peer}}{{end}}",
  --election-interval, 500ms, --session-timeout, "{{.Session}}"]
log: [{is: started, match: '"started"'}]
`

func TestGoTestsStartAProfile(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	profile := filepath.Join(t.TempDir(), "mine.yaml")
	self, err := os.Executable()
	if err = cmp.Or(err, os.WriteFile(profile, []byte(referenceProfile), 0o600)); err != nil {
		t.Fatal(err)
	}
	o := soaktest.Options{
		Profile: profile, Set: map[string]string{"binary": self},
		ElectionInterval: 300 * time.Millisecond, SessionTimeout: time.Second, Load: &soaktest.Load{Records: 100},
	}
	for name, do := range map[string]func(*testing.T) *soaktest.Result{
		"Start": func(t *testing.T) *soaktest.Result {
			c := soaktest.Start(t, o)
			c.WaitIntervals(2)
			c.Fault("kill", "n2").Heal()
			return c.Judge()
		},
		"Run": func(t *testing.T) *soaktest.Result {
			return soaktest.Run(t, `
intervals: 10
steady: 1
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 100}}
faults: [{kind: kill, target: n2, at: 3, for: 2s}]
`, o)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			result := do(t)
			result.Check("acked-records", "no-crash")
			if desc, err := history.ReadRun(result.Folder); err != nil || desc.Server == nil || desc.Server.Profile != profile {
				t.Errorf("the run is not one of the profile: %+v, %v", desc, err)
			}
		})
	}
}
