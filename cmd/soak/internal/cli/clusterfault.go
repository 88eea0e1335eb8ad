package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/run/control"
)

// faultFields are the flags of a fault: names and values are those of a scenario's YAML.
var faultFields = []struct{ name, what string }{
	{"way", "partition-one-way: in (the target receives nothing) or out (nobody receives anything from it)"},
	{"every", "flapping-partition, connection-reset, crash-loop, rolling-restart: time between two steps; 500ms if not given, for restarts 2s. " +
		"Faults of requests: spare a client for so long after each hit"},
	{"by", "link-delay, request-late, request-delay, answer-delay: added delay; without it, the last two delay until they are healed"},
	{"jitter", "with --by: random extra delay, at most this"},
	{"request", "faults of requests: the type to hit, such as Produce, OffsetCommit or EndTxn"},
	{"from", "request-delay, answer-delay, request-late: hit requests between nodes instead; nodes, or a sender such as n2"},
	{"client-id", "faults of requests: hit only the client with this id (default: any client)"},
	{"count", "faults of requests: end the fault after this many hits (default: all)"},
	{"factor", "slow-disk, slow-node: how many times slower"},
	{"files", "bit-rot: the kind of file to damage: segment, raft, snapshot or node"},
	{"ppm", "packet-loss: lost packets per million"},
	{"bytes-per-second", "bandwidth: limit of each link, in each direction; reassign: the replication throttle"},
}

// flagHint writes the fields of a scenario that a hint shows as the command line takes them: "by:
// 50ms" becomes "--by 50ms".
func flagHint(hint string) string {
	pairs := []string{"target: ", "", "kind: ", "", "for: ", "--for "}
	for _, x := range faultFields {
		pairs = append(pairs, strings.ReplaceAll(x.name, "-", "_")+": ", "--"+x.name+" ")
	}
	return strings.NewReplacer(pairs...).Replace(hint)
}

func clusterFaultCommand(e *env) *cobra.Command {
	c := e.command("fault KIND [TARGET] [FLAGS]", "inject a fault, which lasts until it is healed",
		"Inject a fault, and return once its effect is confirmed. It lasts until soak cluster heal, or as long as --for says.\n"+
			"Kinds: soak faults. Targets: raft-leader, partition-leader, follower, leader:TOPIC-PARTITION, group-coordinator:GROUP, "+
			"transaction-coordinator:TRANSACTIONAL-ID, n2, n1+n2, all.\n"+
			"Faults of requests hit your own clients: request-delay, answer-delay, request-late, request-drop, answer-drop. "+
			"They return at once, and are confirmed by their first hit.", 1, 2, e.clusterFault)
	c.Example = "examples:\n" +
		"  soak cluster fault kill group-coordinator:billing --for 5s\n" +
		"  soak cluster fault answer-drop --request Produce --client-id shop --count 1\n" +
		"  soak cluster fault answer-delay --request OffsetCommit --count 1 --wait && kill -9 $CONSUMER"
	c.ValidArgsFunction = faultArguments
	fs := c.Flags()
	fs.String("for", "", "how long it lasts: 5s, or \"2 intervals\"")
	fs.Bool("clients", false, "link faults: also between clients and the target")
	fs.Bool("override", false, "reassign: also replace the targets of running reassignments")
	for _, x := range faultFields {
		fs.String(x.name, "", x.what)
	}
	suggest(c, "way", []string{chaos.WayIn, chaos.WayOut})
	requests := []string{"Metadata", "ListOffsets"}
	for _, r := range history.Requests() {
		requests = append(requests, string(r))
	}
	suggest(c, "request", requests)
	fs.Bool("wait", false, "faults of requests: return at the first hit; exit code 4 if the fault ends without one")
	clusterFlag(c)
	e.jsonFlag(c, "print one JSON object")
	return c
}

// clusterFlag adds --cluster.
func clusterFlag(c *cobra.Command) {
	c.Flags().String("cluster", "", "the beginning of the cluster's id; needed if several clusters are up")
	_ = c.RegisterFlagCompletionFunc("cluster", clusterIDs) // it is there
}

// faultArguments has shells complete the kind of a fault, and its target.
func faultArguments(_ *cobra.Command, before []string, _ string) ([]string, cobra.ShellCompDirective) {
	var known []string
	switch len(before) {
	case 0:
		for _, k := range chaos.Kinds() {
			if !k.Simulated() {
				known = append(known, k.Name)
			}
		}
	case 1:
		known = []string{scenario.TargetRaftLeader, scenario.TargetPartitionLeader, scenario.TargetFollower, scenario.TargetAll}
		nodes := 3
		if i, err := control.Find(""); err == nil {
			nodes = i.Nodes
		}
		for id := 1; id <= nodes; id++ {
			known = append(known, fmt.Sprintf("n%d", id))
		}
	}
	return known, cobra.ShellCompDirectiveNoFileComp
}

func (e *env) clusterFault(fs *pflag.FlagSet) (int, error) {
	fields := map[string]string{"kind": fs.Arg(0)}
	if fs.NArg() == 2 {
		fields["target"] = fs.Arg(1)
	}
	fs.Visit(func(f *pflag.Flag) {
		if !slices.Contains([]string{"cluster", "json", "wait"}, f.Name) && (f.Value.Type() != "bool" || f.Value.String() != "false") {
			fields[strings.ReplaceAll(f.Name, "-", "_")] = f.Value.String()
		}
	})
	// What is wrong for any cluster is said even where there is none.
	plan, err := scenario.ParseFault(fields, maxNodes)
	if err != nil {
		if e := (*scenario.Error)(nil); errors.As(err, &e) {
			err = usage(e.Msg, flagHint(e.Hint))
		}
		return 0, err
	}
	wait := fs.Lookup("wait").Value.String() == "true"
	if wait && !plan.OfRequests() {
		return 0, usage("--wait belongs to faults of requests", "leave it out: "+plan.Kind+" returns once it is confirmed")
	}
	i, err := findAlive(fs.Lookup("cluster").Value.String())
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), askWithin)
	defer cancel()
	f, err := control.AskFault(ctx, i, fields)
	if err != nil {
		return 0, problem("asking for the fault", err)
	}
	if wait {
		if !e.json {
			fmt.Fprintf(e.stderr, "fault %d waits for its first hit; Ctrl-C leaves it in effect\n", f.ID)
		}
		if f, err = control.AskHit(context.Background(), i, f.ID); err != nil {
			return 0, problem("waiting for the first hit", err)
		}
	}
	if e.json {
		return exitHolds, e.printJSON(f)
	}
	e.printFault(f, f.Evidence)
	return exitHolds, nil
}
