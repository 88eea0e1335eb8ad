package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/internal/text/english"
	"soak/internal/text/exitcode"
	"soak/results/words"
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
	return exitcode.Wrap(exitHarness, p.Msg, nil, p.Hint)
}

func clusterStatusCommand(e *env) *cobra.Command {
	const about = "Show a cluster's nodes, its active controller, its partitions, its groups and clients, and the active faults with their evidence."
	c := e.command("status [ID] [FLAGS]", "show nodes, leaders, groups, clients and faults", about, 0, 1, e.clusterStatus)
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
	const role = "active controller"
	leader := "no " + role + " is known"
	if s.Leader != 0 {
		leader = fmt.Sprintf("n%d is the %s (term %d)", s.Leader, role, s.Term)
	}
	e.print("cluster %s on %s, up for %s, %s\nbootstrap %s\n\n", s.ID, s.Driver, time.Since(s.Started).Round(time.Second), leader, strings.Join(s.Bootstrap, ","))
	rows := [][]string{{"NODE", "ADDRESS", "STATE", "CLIENTS", "ROLE"}}
	for _, n := range s.State {
		answers, role := "no response", n.Role
		if n.Answers {
			answers = "responds"
		}
		if n.State == "down" {
			role = ""
		}
		rows = append(rows, []string{fmt.Sprintf("n%d", n.Node), n.Addr, n.State, answers, role})
	}
	e.table(rows)
	e.printPartitions(s)
	e.printGroups(s.Groups)
	e.printClients(s.Clients)
	if len(s.Faults) == 0 {
		e.print("\nno fault is in effect\n")
	}
	for _, f := range s.Faults {
		e.print("\n")
		e.printFault(f, f.Evidence)
	}
	if len(s.Ended) > 0 {
		e.print("\nthe last faults of requests that have ended:\n")
	}
	for _, f := range s.Ended {
		e.printFault(f, endEvidence(f))
	}
}

// endEvidence is the evidence of a fault's end. That of a fault of requests begins with its first
// hit.
func endEvidence(f control.FaultStatus) []history.Evidence {
	return slices.DeleteFunc(slices.Clone(f.Evidence), func(x history.Evidence) bool {
		return x.Phase == "before" || x.Phase == "during" && f.Request == ""
	})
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
		rows = append(rows, []string{fmt.Sprintf("%s-%d", p.Topic, p.Partition), leader, fmt.Sprint(p.Epoch), english.Nodes(p.ISR, " "), english.Nodes(p.Replicas, " ")})
	}
	e.print("\n")
	e.table(rows)
	if s.Omitted > 0 {
		e.print("and %s\n", show.Plural(int64(s.Omitted), "partition"))
	}
}

// printFault tells a fault and these pieces of its evidence.
func (e *env) printFault(f control.FaultStatus, evidence []history.Evidence) {
	state := f.State
	switch {
	case f.Healed != 0 && !f.Proven():
		state = "healed, and not confirmed"
	case f.State == "waiting":
		state = "waiting, not confirmed yet"
	case f.Healed != 0:
		state = fmt.Sprintf("healed after %s", words.Duration(time.Duration(f.HealAsked-f.Effective)))
	case f.Lapsed != 0:
		state = "ended early: not in effect any more"
	case f.Effective != 0:
		state = fmt.Sprintf("%s, since %s ago", f.State, words.Duration(time.Duration(time.Now().UnixNano()-f.Effective)))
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
		e.printFault(f, endEvidence(f))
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
