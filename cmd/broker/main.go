// Command broker runs one node of the reference broker: what a container of a run holds. See package soak/broker/cli.
package main

import (
	"os"

	"soak/broker/cli"
	"soak/drivers/docker/sidecar"
	"soak/drivers/docker/tunnel"
	"soak/drivers/meter"
	"soak/internal/node/nodedisk"
)

func main() {
	os.Exit(run(os.Args[1:]))
}

// run picks the command by the first argument; without one that it knows, it is the broker.
func run(args []string) int {
	if len(args) > 0 {
		switch args[0] {
		case "broker": // as `soak broker` is called: a node image takes either program
			args = args[1:]
		case "sidecar": // a partition, set from inside the target's network namespace
			return sidecar.Main(args[1:], os.Stdin, os.Stdout, os.Stderr)
		case "relay": // the way of the run to the admin port
			return tunnel.RelayMain(args[1:], os.Stdin, os.Stdout, os.Stderr)
		case meter.Command: // what a profile's node uses, seen from its process namespace
			return meter.Main(args[1:], os.Stdin, os.Stdout, os.Stderr)
		case nodedisk.Command: // sees what a server syncs, and takes data from its volume
			return nodedisk.Main(args[1:], os.Stdin, os.Stdout, os.Stderr)
		case "hop": // the way of a run to brokers that only containers reach
			return tunnel.HopMain(args[1:], os.Getenv, os.Stdin, os.Stderr)
		}
	}
	return cli.Main(args, os.Stdout, os.Stderr)
}
