package cli

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/run/control"
)

// askWithin bounds a question to a cluster's owner: a fault waits for its evidence, an end for its nodes.
const askWithin = 70 * time.Second

// find gives the cluster that is meant: the only one, or the one whose id begins so.
func find(prefix string) (control.Info, error) {
	i, err := control.Find(prefix)
	var several *control.Ambiguous
	switch {
	case errors.As(err, &several):
		return i, usage(err.Error(), "name one by the beginning of its id")
	case errors.Is(err, control.ErrNone) && prefix == "":
		return i, usage("no cluster is up", "soak cluster up -d starts one")
	case errors.Is(err, control.ErrNone):
		return i, usage(err.Error(), "soak cluster status shows the one that is up")
	case err != nil:
		return i, harness("looking for the cluster", err, "")
	}
	return i, nil
}

// findAlive refuses one whose owner is gone.
func findAlive(prefix string) (control.Info, error) {
	i, err := find(prefix)
	if err == nil && !i.Alive {
		err = usage("the owner of cluster "+i.ID+" is gone, and its nodes with it", "soak clean removes what is left of it; soak cluster up starts another")
	}
	return i, err
}

// problem puts an owner's answer into an exit code and a hint.
func problem(doing string, err error) error {
	p := (*control.Problem)(nil)
	switch {
	case !errors.As(err, &p):
		return harness(doing, err, "soak cluster status shows whether it is still up")
	case p.Refused:
		return usage(p.Msg, p.Hint)
	}
	return &failure{code: exitHarness, msg: p.Msg, hint: p.Hint}
}

func clusterStatusCommand(e *env) *cobra.Command {
	const about = "Show a cluster's nodes, its raft leader, its partitions, and the active faults with their evidence."
	c := e.command("status [ID] [FLAGS]", "show nodes, leaders and faults", about, 0, 1, e.clusterStatus)
	c.ValidArgsFunction = clusterIDs
	e.jsonFlag(c, "print one JSON object")
	return c
}

// clusterIDs has shells complete the ids of clusters.
func clusterIDs(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	all, _ := control.List() // completion has nobody to tell
	var ids []string
	for _, i := range all {
		ids = append(ids, i.ID)
	}
	return ids, cobra.ShellCompDirectiveNoFileComp
}

func (e *env) clusterStatus(fs *pflag.FlagSet) (int, error) {
	i, err := findAlive(fs.Arg(0))
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), askWithin)
	defer cancel()
	s, err := control.AskStatus(ctx, i)
	if err != nil {
		return 0, problem("asking for the status", err)
	}
	if e.json {
		return exitHolds, e.printJSON(s)
	}
	e.printStatus(s)
	return exitHolds, nil
}

func (e *env) printStatus(s control.Status) {
	leader := "no raft leader is known"
	if s.Leader != 0 {
		leader = fmt.Sprintf("n%d leads raft (term %d)", s.Leader, s.Term)
	}
	e.print("cluster %s on %s, up for %s, %s\nbootstrap %s\n\n", s.ID, s.Driver, time.Since(s.Started).Round(time.Second), leader, strings.Join(s.Bootstrap, ","))
	rows := [][]string{{"NODE", "ADDRESS", "STATE", "CLIENTS", "ROLE"}}
	for _, n := range s.State {
		answers, role := "no answer", n.Role
		if n.Answers {
			answers = "answered"
		}
		if n.State == "down" {
			role = ""
		}
		rows = append(rows, []string{fmt.Sprintf("n%d", n.Node), n.Addr, n.State, answers, role})
	}
	e.table(rows)
	e.printPartitions(s)
	if len(s.Faults) == 0 {
		e.print("\nno fault is in effect\n")
	}
	for _, f := range s.Faults {
		e.print("\n")
		e.printFault(f, f.Evidence)
	}
}

func (e *env) printPartitions(s control.Status) {
	switch {
	case s.PartitionsFrom == 0:
		e.print("\npartitions: not known (%s)\n", s.PartitionsWhy)
		return
	case len(s.Partitions) == 0:
		e.print("\nno topics yet\n")
		return
	}
	rows := [][]string{{"PARTITION", "LEADER", "EPOCH", "ISR", "REPLICAS"}}
	for _, p := range s.Partitions {
		leader := "none"
		if p.Leader > 0 {
			leader = fmt.Sprintf("n%d", p.Leader)
		}
		rows = append(rows, []string{fmt.Sprintf("%s-%d", p.Topic, p.Partition), leader, fmt.Sprint(p.Epoch), nodeNames(p.ISR), nodeNames(p.Replicas)})
	}
	e.print("\n")
	e.table(rows)
	if s.Omitted > 0 {
		e.print("and %s\n", show.Plural(int64(s.Omitted), "partition"))
	}
}

func nodeNames(ids []int32) string {
	var names []string
	for _, id := range ids {
		names = append(names, fmt.Sprintf("n%d", id))
	}
	return strings.Join(names, " ")
}

// printFault tells a fault and these pieces of its evidence.
func (e *env) printFault(f control.FaultStatus, evidence []history.Evidence) {
	state := f.State
	switch {
	case f.Healed != 0:
		state = fmt.Sprintf("healed after %s", show.Seconds(time.Duration(f.HealAsked-f.Effective)))
	case f.Lapsed != 0:
		state = "ended early: not in effect any more"
	case f.Effective != 0:
		state = fmt.Sprintf("%s, since %s ago", f.State, show.Seconds(time.Duration(time.Now().UnixNano()-f.Effective)))
	}
	if f.Healed == 0 && f.Ends != 0 {
		state += ", for " + endOf(f.Ends) + " more"
	}
	e.print("fault %d: %s: %s\n", f.ID, f.Words(), state)
	for _, x := range evidence {
		e.print("  %-7s %s\n", x.Phase, show.Cut(x.What, 200))
	}
	if f.Trouble != "" {
		e.print("  but     %s\n", show.Cut(f.Trouble, 300))
	}
}

// faultFields are the flags of a fault: names and values are those of a scenario's YAML.
var faultFields = []struct{ name, what string }{
	{"way", "partition-one-way: in (the target receives nothing) or out (nobody receives anything from it)"},
	{"every", "flapping-partition, connection-reset, crash-loop, rolling-restart: time between two steps; 500ms if not given, for restarts 2s"},
	{"by", "link-delay: added delay"},
	{"jitter", "link-delay: random extra delay, at most this"},
	{"factor", "slow-disk, slow-node: how many times slower"},
	{"ppm", "packet-loss: lost packets per million"},
	{"bytes-per-second", "bandwidth: limit of each link, in each direction"},
}

// flagHint writes the fields of a scenario that a hint shows as the command line takes them: "by: 50ms" becomes "--by 50ms".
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
			"Kinds: soak faults. Targets: raft-leader, partition-leader, follower, leader:TOPIC-PARTITION, n2, n1+n2, all.", 1, 2, e.clusterFault)
	c.ValidArgsFunction = faultArguments
	fs := c.Flags()
	fs.String("for", "", "how long it lasts: 5s, or \"2 intervals\"")
	fs.Bool("clients", false, "link faults: also between clients and the target")
	for _, x := range faultFields {
		fs.String(x.name, "", x.what)
	}
	suggest(c, "way", []string{chaos.WayIn, chaos.WayOut})
	clusterFlag(c)
	e.jsonFlag(c, "print one JSON object")
	return c
}

// clusterFlag adds --cluster.
func clusterFlag(c *cobra.Command) {
	c.Flags().String("cluster", "", "the beginning of the cluster's id, where several are up")
	_ = c.RegisterFlagCompletionFunc("cluster", clusterIDs) // it is there
}

// faultArguments has shells complete the kind of a fault, and its target.
func faultArguments(_ *cobra.Command, before []string, _ string) ([]string, cobra.ShellCompDirective) {
	var known []string
	switch len(before) {
	case 0:
		for _, k := range chaos.Kinds() {
			if !k.Simulated && k.Class != chaos.Intercepting {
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
		if f.Name != "cluster" && f.Name != "json" && f.Value.String() != "false" {
			fields[strings.ReplaceAll(f.Name, "-", "_")] = f.Value.String()
		}
	})
	// What is wrong for any cluster is said even where there is none.
	if _, err := scenario.ParseFault(fields, maxNodes); err != nil {
		if e := (*scenario.Error)(nil); errors.As(err, &e) {
			err = usage(e.Msg, flagHint(e.Hint))
		}
		return 0, err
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
	if e.json {
		return exitHolds, e.printJSON(f)
	}
	e.printFault(f, f.Evidence)
	return exitHolds, nil
}

func clusterHealCommand(e *env) *cobra.Command {
	const about = "End the fault with this number, or all faults, and return once the end is confirmed. soak cluster status shows the numbers."
	c := e.command("heal [FAULT|all] [FLAGS]", "end a fault, or all of them", about, 0, 1, e.clusterHeal)
	argument(c, []string{"all"})
	clusterFlag(c)
	e.jsonFlag(c, "print one JSON object for each fault")
	return c
}

func (e *env) clusterHeal(fs *pflag.FlagSet) (int, error) {
	number := 0
	if w := fs.Arg(0); w != "" && w != "all" {
		n, err := strconv.Atoi(w)
		if err != nil || n < 1 {
			return 0, usage(fmt.Sprintf("%q is not the number of a fault", w), "soak cluster status shows the numbers; all ends all")
		}
		number = n
	}
	i, err := findAlive(fs.Lookup("cluster").Value.String())
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), askWithin)
	defer cancel()
	healed, err := control.AskHeal(ctx, i, number)
	for _, f := range healed {
		if e.json {
			e.printJSON(f)
			continue
		}
		var after []history.Evidence
		for _, x := range f.Evidence {
			if x.Phase == "after" {
				after = append(after, x)
			}
		}
		e.printFault(f, after)
	}
	if err != nil {
		return 0, problem("asking to heal", err)
	}
	if len(healed) == 0 && !e.json {
		return exitHolds, e.print("no fault was in effect\n")
	}
	return exitHolds, nil
}

func clusterDownCommand(e *env) *cobra.Command {
	c := e.command("down [ID]", "end the cluster and remove all that it created", "End a cluster, and remove all that it created.", 0, 1, e.clusterDown)
	c.ValidArgsFunction = clusterIDs
	return c
}

func (e *env) clusterDown(fs *pflag.FlagSet) (int, error) {
	i, err := find(fs.Arg(0))
	if err != nil {
		return 0, err
	}
	if !i.Alive {
		// Its owner was killed, and the nodes ended with it: what is left is what soak clean removes.
		return exitHolds, e.clean()
	}
	ctx, cancel := context.WithTimeout(context.Background(), askWithin)
	defer cancel()
	if err := control.AskDown(ctx, i); err != nil {
		return 0, problem("ending the cluster", err)
	}
	return exitHolds, e.print("cluster %s is down\n", i.ID)
}
