package e2e

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
)

// portProxy shows the first broker at the address that it is given, and the others at free ports.
func portProxy(args []string) int {
	listen, fronts := args[0], map[string]net.Listener{}
	for _, broker := range strings.Fields(args[1]) {
		l, err := net.Listen("tcp", listen)
		if err != nil {
			fmt.Println(err)
			return 1
		}
		fronts[broker], listen = l, "127.0.0.1:0"
	}
	for broker, l := range fronts {
		go foreign.Serve(l, broker, foreign.Without(kmsg.FindCoordinator), foreign.OnResponse(func(m *kmsg.MetadataResponse) {
			for i, b := range m.Brokers {
				m.Brokers[i].Port = int32(fronts[fmt.Sprint(b.Host, ":", b.Port)].Addr().(*net.TCPAddr).Port)
			}
		}))
	}
	fmt.Println("the proxy is open")
	select {}
}

// The brokers have the ids 11, 12 and 13.
func TestLongOtherIDsBehindAPortEach(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	profile := strings.NewReplacer("{{.ID}}", "1{{.ID}}", "{{$n.ID}}", "1{{$n.ID}}", "--id,", "--black-box, --id,", `'"started"'`, "started version").Replace(quirkyProfile) + `
gateway: {command: ["{{.Set.binary}}", port-proxy, "{{.Listen.client}}", "{{range .Nodes}}{{.Clients}} {{end}}"], started: is open}`
	r := runOn(t, strings.Replace(killOne, "for: 8s", "until: failover", 1), profile)
	if r.exit != 0 || r.outcomeOf("replica-agreement") != "holds" || !strings.Contains(r.stdout, " took over orders-") || !strings.Contains(r.stderr, "n2 is broker 12") {
		r.fail(t, "the run does not hold as on any three brokers")
	}
}

func TestLongOneNodeMustKeepItsRecords(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	scenario := strings.Replace(killOne, "for: 8s", "until: failover", 1)
	if r := runOn(t, scenario, quirkyProfile+"nodes: 1"); r.exit != 0 || r.described(t).Nodes != 1 {
		r.fail(t, "a kill of the only node is a violation")
	}
	forgetful := strings.Replace(quirkyProfile, "command: [", `command: [sh, -c, 'rm -rf "$0/logs"; exec "$@"', "{{.Data}}", `, 1)
	if r := runOn(t, scenario, forgetful+"nodes: 1"); r.outcomeOf("acked-records") != "violated" {
		r.fail(t, "the lost records are not found")
	}
}
