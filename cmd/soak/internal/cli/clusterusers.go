package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"

	"soak/cmd/soak/internal/show"
	"soak/internal/text/english"
	"soak/run/control"
)

// This file has what soak cluster knows of the user's topics, groups and clients.

func clusterTopicCommand(e *env) *cobra.Command {
	var partitions int
	const about = "Create topics with up to three replicas, and return once every node names their leaders."
	c := e.command("topic NAME... [FLAGS]", "create topics", about, 1, -1, func(fs *pflag.FlagSet) (int, error) {
		if partitions < 1 || partitions > 256 {
			return 0, usage(fmt.Sprintf("--partitions %d: want 1 to 256", partitions), "leave it out for 3")
		}
		i, err := findAlive(fs.Lookup("cluster").Value.String())
		if err != nil {
			return 0, err
		}
		for _, name := range fs.Args() {
			err := control.CreateTopic(context.Background(), i.Bootstrap, name, partitions)
			if refusal, is := errors.AsType[*kerr.Error](err); is && !refusal.Retriable {
				return 0, usage(fmt.Sprintf("the topic %q: %v", name, err), "soak cluster status shows the topics and the nodes")
			} else if err != nil {
				return 0, harness("creating the topic "+name, err, "soak cluster heal ends faults")
			}
			e.printText("topic %s has %s", name, show.Plural(int64(partitions), "partition"))
		}
		return exitHolds, nil
	})
	c.Flags().IntVar(&partitions, "partitions", 3, "partitions of each topic")
	clusterFlag(c)
	return c
}

func (e *env) printGroups(groups []control.GroupStatus) {
	rows := [][]string{{"GROUP", "STATE", "COORDINATOR", "MEMBERS", "LAG", "COMMITTED"}}
	for _, g := range groups {
		rows = append(rows, []string{
			show.Cut(g.Name, 60), g.State, fmt.Sprintf("n%d", g.Coordinator), show.Cut(strings.Join(g.Members, " "), 60), fmt.Sprint(g.Lag), show.Cut(english.List(g.Committed), 100),
		})
	}
	if len(groups) > 0 {
		e.print("\n")
		e.table(rows)
	}
}

func (e *env) printClients(clients []control.ClientStatus) {
	rows := [][]string{{"CLIENT ID", "CONNECTIONS"}}
	for _, c := range clients {
		if c.ID == "" && c.Connections == 0 {
			continue // the status's own probe of the nodes has no id
		}
		open := fmt.Sprint(c.Connections)
		if c.Connections == 0 {
			open = fmt.Sprintf("none for %s", time.Since(c.Left).Round(time.Second))
		}
		rows = append(rows, []string{show.Cut(c.ID, 200), open})
	}
	if len(rows) > 1 {
		e.print("\n")
		e.table(rows)
	}
}
