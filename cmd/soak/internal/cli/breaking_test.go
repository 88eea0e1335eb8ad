package cli

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"soak/chaos"
	"soak/chaos/attached"
	"soak/chaos/inspect"
)

func TestFlagsForBreakingAClusterThatRuns(t *testing.T) {
	for args, wrong := range map[string]string{
		"--attach shop": "",
		"--attach shop --yes x --majority --seed 3":   "",
		"--attach shop --bootstrap a:1":               "",
		"--attach shop --command-config f":            "",
		"--bootstrap a:1 --nodes nodes.yaml --seed 3": "",
		"--nodes 5":                                      "",
		"--attach shop --session-timeout 18s":            "",
		"--attach shop --session-timeout 18ms":           "--session-timeout 18ms: no Kafka",
		"--bootstrap a:1 --session-timeout 18s":          "--session-timeout and --bootstrap exclude each other",
		"--attach=":                                      "--attach names no project",
		"--attach shop --bootstrap=":                     "--bootstrap names no address",
		"--attach shop --bootstrap a:1 --nodes n.yaml":   "--nodes FILE and --attach exclude each other",
		"--nodes nodes.yaml":                             `--nodes "nodes.yaml" is no number`,
		"--majority":                                     "--yes and --majority are for runs that break",
		"--bootstrap a:1 --yes x":                        "--yes and --majority are for runs that break",
		"--bootstrap a:1 --seed 3":                       "--seed and --bootstrap exclude each other",
		"--attach shop --driver sim":                     "--driver and --attach exclude each other",
		"--attach shop --nodes 5":                        "--nodes and --attach exclude each other",
		"quick --attach shop":                            `"quick" and --attach exclude each other`,
		"--attach shop --rate 0":                         "--rate 0: want 1 to",
		"--bootstrap a:1 --nodes nodes.yaml --image x:1": "--image and --bootstrap exclude each other",
	} {
		_, err := runFlagsOf(args)
		if (err != nil) != (wrong != "") || err != nil && !strings.Contains(err.Error(), wrong) {
			t.Errorf("%s: %v, want %q", args, err, wrong)
		}
	}
}

func TestHowManyBrokersAFaultHits(t *testing.T) {
	for brokers, want := range map[int]int{1: 1, 2: 2, 3: 2, 4: 3, 5: 3} {
		if got := (&breakingFlags{majority: true}).atOnce(brokers); got != want {
			t.Errorf("a majority of %d is %d, want %d", brokers, got, want)
		}
		if got := (&breakingFlags{}).atOnce(brokers); got != 1 {
			t.Errorf("of %d brokers, %d at once", brokers, got)
		}
	}
}

func TestControllersKeepTheirMajority(t *testing.T) {
	for name, c := range map[string]struct {
		brokers, atOnce int
		voters, broken  []int32
		said            string
	}{
		"three combined nodes":         {3, 1, []int32{1, 2, 3}, []int32{1, 2, 3}, ""},
		"a controller of its own":      {3, 1, []int32{9}, []int32{1, 2, 3}, ""},
		"ZooKeeper":                    {3, 1, nil, []int32{1, 2, 3}, ""},
		"one broker is the controller": {3, 1, []int32{1}, []int32{2, 3}, "broker 1 is left alone"},
		"two combined nodes":           {2, 1, []int32{1, 2}, nil, "broker 2 is left alone"},
		"a single node":                {1, 1, []int32{1}, []int32{1}, "every topic can stop"},
		"--majority":                   {3, 2, []int32{1, 2, 3}, []int32{1, 2, 3}, "every topic can stop"},
	} {
		b := attached.Breaks{AtOnce: c.atOnce, Can: map[int32][]string{}}
		for id := range int32(c.brokers) {
			b.Can[id+1] = []string{chaos.Kill}
		}
		said := ""
		err := keepQuorum(&b, &inspect.Report{Brokers: make([]inspect.Broker, c.brokers), Voters: c.voters}, func(format string, args ...any) { said += fmt.Sprintf(format, args...) })
		if got := slices.Sorted(maps.Keys(b.Can)); !slices.Equal(got, c.broken) || (err != nil) != (c.broken == nil) {
			t.Errorf("%s: %v are broken, error %v", name, got, err)
		}
		if !strings.Contains(said, c.said) || (said == "") != (c.said == "") {
			t.Errorf("%s: said %q", name, said)
		}
	}
}
