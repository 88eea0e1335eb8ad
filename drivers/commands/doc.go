// Package commands breaks brokers that Soak did not start, by shell commands of their owner, and
// has them run again. What it knows of a broker is whether it answers: that is the evidence of
// every fault.
//
//	file, err := commands.Read("nodes.yaml")
//	brokers, err := file.For([]int32{1, 2, 3})
//	c := commands.New(commands.Config{Brokers: brokers, Answers: ask})
//	defer c.Close(ctx) // heals what is left
//	c.Inject(ctx, chaos.Spec{ID: 1, Kind: chaos.Kill, Nodes: []int32{2}})
//	c.Heal(ctx, 1)
//
// Files: file.go (the user's file), broker.go (the commands of one broker), run.go (one command),
// cluster.go (faults from their injection to their healing), strike.go and revive.go (what is done
// to one broker), asking.go (whether it answers), undo.go (for who cannot ask), gateway.go (nodes
// that the cluster does not show).
package commands
