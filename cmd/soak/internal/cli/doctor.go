package cli

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/chaos"
	"soak/cmd/soak/internal/show"
	"soak/drivers/docker"
	"soak/run"
	"soak/run/launch"
)

// enoughFiles is the limit of open files below which a run may fail: three process nodes' logs and connections and the
// runner's link proxies stay under a thousand.
const enoughFiles = 1024

// finding is one line of what the doctor finds.
type finding struct {
	What  string `json:"what"`
	State string `json:"state"` // "ok", "missing", "info"
	Value string `json:"value"`
	Hint  string `json:"hint,omitempty"`
}

func doctorCommand(e *env) *cobra.Command {
	const about = "Show what this machine can do: drivers, their faults, limits, and what Kafka needs."
	c := e.command("doctor [FLAGS]", "show what this machine can do", about, 0, 0, func(*pflag.FlagSet) (int, error) {
		ctx, cancel := context.WithTimeout(context.Background(), 15*time.Second)
		defer cancel()
		var entries []entry
		for _, f := range diagnose(ctx) {
			entries = append(entries, entry{f, []string{f.State, f.What, f.Value}})
			if f.Hint != "" {
				entries = append(entries, entry{row: []string{"", "", "  " + f.Hint}})
			}
		}
		return e.list(entries)
	})
	e.jsonFlag(c, "print one JSON object a line")
	return c
}

func diagnose(ctx context.Context) []finding {
	m := run.Machine()
	found := []finding{
		{What: "machine", State: "info", Value: fmt.Sprintf("%s/%s, kernel %s, %d processors, %.1f GiB of memory", m.OS, m.Arch, m.Kernel, m.CPUs, float64(m.Memory)/(1<<30))},
		openFilesFinding(openFiles()),
		dataFinding(os.TempDir()),
	}
	found = append(found, driverFinding("process", run.Capabilities("process")))
	found = append(found, kafkaFindings(ctx)...)
	found = append(found, engineFindings(ctx)...)
	for _, k := range []struct{ option, module, what, use string }{
		{"CONFIG_NF_TABLES", "nf_tables", "nftables", "network partitions of containers, where the daemon uses this kernel"},
		{"CONFIG_NETFILTER_NETLINK_QUEUE", "nfnetlink_queue", "packet queues", "slow links of containers, where the daemon uses this kernel"},
	} {
		found = append(found, finding{What: k.what, State: "info", Value: kernelOption(k.option, k.module) + "; for " + k.use})
	}
	return found
}

func openFilesFinding(n uint64) finding {
	f := finding{What: "open files", State: "ok", Value: fmt.Sprintf("at most %s for a process", show.Count(int64(min(n, 1<<62))))}
	if n < enoughFiles {
		f.State, f.Hint = "missing", fmt.Sprintf("raise it to %d: ulimit -n %d", enoughFiles, enoughFiles)
	}
	return f
}

// driverFinding says what faults a driver can bring about here.
func driverFinding(driver string, can chaos.Capabilities) finding {
	var unable []string
	for _, kind := range chaos.KindNames() {
		if why := can[kind]; why != "" {
			unable = append(unable, kind+" ("+why+")")
		}
	}
	f := finding{What: "driver " + driver, State: "ok", Value: "faults: " + strings.Join(can.Kinds(), ", ")}
	if len(unable) > 0 {
		f.Value += "; not here: " + strings.Join(unable, ", ")
	}
	return f
}

func engineFindings(ctx context.Context) []finding {
	engine, err := docker.Engine(ctx)
	if err != nil {
		return []finding{{What: "driver docker", State: "missing", Value: err.Error(), Hint: "soak run uses --driver process then, unless CI is set"}}
	}
	can, err := docker.Try(ctx, silent)
	if err != nil {
		can = run.Capabilities("docker")
	}
	driver := driverFinding("docker", can)
	if err != nil {
		driver.Hint = "faults of links are not sure to work: " + err.Error()
	}
	return []finding{driver, engineFinding(engine, docker.Memory(ctx))}
}

// kafkaMemory is enough for three nodes of Kafka with their helpers, and for the engine's system.
const kafkaMemory = 3 << 30

func engineFinding(engine docker.Info, memory int64) finding {
	f := finding{What: "docker engine", State: "ok", Value: fmt.Sprintf("%s, API %s, %s, at %s", engine.Version, engine.API, engine.Arch, engine.Host)}
	if memory > 0 {
		f.Value += fmt.Sprintf(", with %.1f GiB of memory", float64(memory)/(1<<30))
	}
	if memory > 0 && memory < kafkaMemory {
		f.Hint = "three nodes of Kafka may not fit: give the engine's machine 4 GiB, as with colima start --memory 4"
	}
	return f
}

func faultsCommand(e *env) *cobra.Command {
	const about = "List the faults, and which driver can do them on this machine.\n\n" +
		"A fault's target is a node such as n2, all, or a role: raft-leader, follower, partition-leader, leader(orders-0), " +
		"group-coordinator or transaction-coordinator. A coordinator needs a workload with groups or transactions.\n\n" +
		"request-delay and answer-delay are for your own clients only: see soak help cluster fault."
	c := e.command("faults [FLAGS]", "list the faults and which driver can do them here", about, 0, 0, func(*pflag.FlagSet) (int, error) {
		byDriver := map[string]chaos.Capabilities{}
		for _, d := range drivers {
			byDriver[d] = launch.Tried(context.Background(), d, chaos.KindNames(), e.say)
		}
		if docker.Available(context.Background()) != nil {
			byDriver["docker"] = nil
		}
		word := func(d, kind string) string {
			why, known := byDriver[d][kind]
			switch {
			case byDriver[d] == nil:
				return "no daemon here"
			case !known:
				return "no"
			case why != "":
				return "no: " + why
			}
			return "yes"
		}
		entries := []entry{{row: []string{"FAULT", "PROCESS", "DOCKER", "SIM", "WHAT"}}}
		for _, k := range chaos.Kinds() {
			process, docker, sim := word("process", k.Name), word("docker", k.Name), word("sim", k.Name)
			entries = append(entries, entry{map[string]string{"kind": k.Name, "what": k.What, "process": process, "docker": docker, "sim": sim},
				[]string{k.Name, process, docker, sim, k.What}})
		}
		return e.list(entries)
	})
	e.jsonFlag(c, "print one JSON object a line")
	return c
}
