package commands

import (
	"strings"
	"testing"
)

func TestHarmfulCommandsGetWarnings(t *testing.T) {
	for b, want := range map[Broker][]string{
		{Kill: "kubectl -n kafka delete pod b-0 --grace-period=0 --force"}: {"emptyDir", "tests no crash", "old broker still runs"},
		{Stop: "kubectl -n kafka delete pod b-0"}:                          {"broker 0: deleting a pod"},
		{Stop: "ssh jump oc \\\n delete po/b-0"}:                           {"emptyDir"},
		{Stop: "docker compose -p shop down"}:                              {"removing a container"},
		{Kill: "docker rm --force b-0"}:                                    {"removing a container"},
		{Kill: "docker compose kill b-0; rm pid"}:                          nil,
		{Kill: "kubectl -n scale-test exec b-0 -- kill -KILL 7"}:           nil,
	} {
		got := Warnings([]Broker{b})
		if len(got) != len(want) {
			t.Fatalf("%+v: %q", b, got)
		}
		for i := range want {
			if !strings.Contains(got[i], want[i]) {
				t.Errorf("%+v: %q lacks %q", b, got[i], want[i])
			}
		}
	}
}
