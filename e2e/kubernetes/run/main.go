// Command run starts a Kubernetes of one node, and prints how to use it:
//
//	cd e2e/kubernetes && go run ./run
//
// With -in, it works on one that runs.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"soakkubernetes/cluster"
	"soakkubernetes/fixtures"
)

var manifests = map[string]string{
	"shop":           fixtures.Shop{}.Manifest(),
	"shop-no-init":   fixtures.Shop{NoInit: true}.Manifest(),
	"shop-empty-dir": fixtures.Shop{EmptyDir: true}.Manifest(),
	"strimzi":        fixtures.Strimzi{}.Manifest(),
}

var (
	in           = flag.String("in", "", "use the cluster that runs in this `folder`, do what the other flags say, and end")
	relay        = flag.Bool("relay", false, "with -in: stay, and serve a relay that can be cut without disturbing others")
	load         = flag.String("load", "", "copy these `images` from the Docker engine, separated by commas")
	volumes      = flag.Int("volumes", 0, "add this many PersistentVolumes")
	kafka        = flag.String("kafka", "", "start this `fixture`: shop, shop-no-init, shop-empty-dir or strimzi")
	namespace    = flag.String("namespace", "staging", "where -kafka starts it")
	restartDelay = flag.Duration("restart-delay", 0, "the longest back-off before a container restarts (default: Kubernetes' 5m)")
)

func main() {
	cluster.Serve()
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) (err error) {
	if flag.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q; -help lists the flags", flag.Arg(0))
	}
	if *kafka != "" && manifests[*kafka] == "" {
		return fmt.Errorf("no fixture %q; -help lists them", *kafka)
	}
	var c *cluster.Cluster
	if *in != "" {
		c, err = cluster.Attach(*in)
	} else {
		fmt.Println("starting Kubernetes")
		c, err = cluster.Start(ctx, cluster.Options{MaxRestartDelay: *restartDelay})
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Stop()) }()
	if err := add(ctx, c); err != nil {
		return err
	}
	if *in == "" || *relay {
		stay(ctx, c)
	}
	return nil
}

// add gives the cluster what the flags ask for.
func add(ctx context.Context, c *cluster.Cluster) error {
	for _, image := range strings.FieldsFunc(*load, func(r rune) bool { return r == ',' }) {
		if err := c.LoadImage(ctx, image); err != nil {
			return err
		}
	}
	if *volumes > 0 {
		if err := c.AddVolumes(ctx, *volumes); err != nil {
			return err
		}
	}
	if *kafka == "" {
		return nil
	}
	logf := func(format string, args ...any) { fmt.Printf(format+"\n", args...) }
	logf("starting %s in the namespace %s", *kafka, *namespace)
	if err := c.CreateNamespace(ctx, *namespace); err != nil {
		return err
	}
	return fixtures.Install(ctx, c, *namespace, manifests[*kafka], logf)
}

const usage = `ready; Ctrl-C ends this

  export %[1]s
  kubectl get nodes

  go run ./run -in %[2]s -load IMAGE   # copies an image from the Docker engine
  SOAK_KUBERNETES=%[2]s go test .      # runs the tests on this cluster
  kill -USR1 %[3]d   # cuts the relay to the API server
  kill -USR2 %[3]d   # restores it
`

// stay serves the relay until a signal or the cluster's end.
func stay(ctx context.Context, c *cluster.Cluster) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGUSR1, syscall.SIGUSR2)
	fmt.Printf(usage, strings.Join(c.Env(), " "), c.Dir(), os.Getpid())
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.Ended():
			return
		case s := <-signals:
			if s == syscall.SIGUSR1 {
				c.Relay.Cut()
			} else {
				c.Relay.Restore()
			}
		}
	}
}
