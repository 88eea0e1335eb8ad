// Command bench measures Soak as its users meet it, through the soak binary and franz-go. It prints
// a Markdown table for each of its parts:
//
//   - clusters: start, failover, throughput and link faults of the reference broker on each driver.
//     franz-go's in-memory fake shows what the client can do on this machine at all.
//   - runner: processor time and memory of `soak run` under load, against an older commit.
//   - kafka: records, offset commits and transactions a second, against Apache Kafka. It needs
//     Java 17 or newer and, the first time, Maven.
//   - own: processor time of Soak's own process in a default run, against the release 31c87e2d.
//   - sim: simulated runs, campaigns and the simulator's benchmarks, against an older commit.
//   - release: five figures against the last release, on its scenario files. It fails if a ratio is
//     a fifth worse than the one in release.json.
//   - detection: CPU time until a campaign finds each injected bug, against an older commit. It
//     runs only if it is asked for.
//
// Clients and brokers share the machine, so nothing else should run on it.
//
// It is a module of its own, so that those who use Soak's packages do not inherit the fake.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"time"

	"soakkafka/cluster"
)

// options are the command's flags.
type options struct {
	soak       string
	drivers    []string
	runs       int
	seconds    int
	partitions int

	baseline    string
	load, batch int
	seeds       int
	every       int

	kafka  string
	loads  []load
	warmUp time.Duration

	release releaseOptions
}

// Each part gets an empty folder, which is removed after it.
var parts = map[string]func(ctx context.Context, o options, dir string) error{
	"clusters": clusters, "runner": runners, "kafka": againstKafka, "sim": simulators, "detection": detections,
	"release": againstRelease, "own": ownCost,
}

func main() {
	o := options{loads: loads}
	chosen := flag.String("parts", "clusters,runner,own,kafka,sim,release", "what to measure, with commas")
	drivers := flag.String("drivers", "process,docker", "drivers, with commas")
	flag.StringVar(&o.soak, "soak", "bin/soak", "the soak binary (make build)")
	flag.IntVar(&o.runs, "n", 3, "clusters, own, kafka, sim, release: measurements of each figure; the median counts. detection: searches for each bug")
	flag.IntVar(&o.seconds, "seconds", 5, "clusters, kafka: length of one measurement")
	flag.IntVar(&o.partitions, "partitions", 6, "clusters, kafka: of the topic that is produced to")
	flag.StringVar(&o.baseline, "baseline", "acf2643", "runner, sim, detection: the commit or the binary to compare with")
	flag.IntVar(&o.load, "load", 36, "runner: seconds of each run")
	flag.IntVar(&o.batch, "batch", 5, "runner: records of one request")
	flag.IntVar(&o.seeds, "seeds", 100, "sim, detection, release: of each campaign")
	flag.IntVar(&o.every, "every", 1, "detection: take only every Nth bug")
	flag.StringVar(&o.kafka, "kafka", cluster.DefaultVersion, "kafka: its release; empty: the reference broker alone")
	flag.DurationVar(&o.warmUp, "warm-up", time.Minute, "kafka: load before the first measurement")
	flag.Func("loads", "kafka: some of produce,defaults,steady,commits,transactions (default all)", func(list string) (err error) {
		o.loads, err = pickLoads(list)
		return err
	})
	o.release.addFlags()
	flag.Parse()
	o.drivers = strings.Split(*drivers, ",")
	if err := run(strings.Split(*chosen, ","), o); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func run(chosen []string, o options) error {
	for _, name := range chosen {
		if parts[name] == nil {
			return fmt.Errorf("there is no part %q: want clusters, runner, own, kafka, sim, release or detection", name)
		}
	}
	if o.runs < 1 || o.seconds < 1 || o.partitions < 1 {
		return errors.New("-n, -seconds and -partitions must be at least 1")
	}
	// An interrupted part still removes its data, which can be gigabytes.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	fmt.Printf("%s/%s, %d processors, %s\n", runtime.GOOS, runtime.GOARCH, runtime.NumCPU(), time.Now().UTC().Format(time.DateOnly))
	var errs []error
	for _, name := range chosen {
		if ctx.Err() != nil {
			break
		}
		dir, err := os.MkdirTemp("", "soak-bench-")
		if err == nil {
			err = errors.Join(parts[name](ctx, o, dir), os.RemoveAll(dir))
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, err))
		}
	}
	return errors.Join(errs...)
}

// clusters measures whole clusters on each driver.
func clusters(ctx context.Context, o options, _ string) error {
	fmt.Print("\n| driver | what | median | least | most |\n|---|---|---|---|---|\n")
	var errs []error
	try := func(driver string, measure func(*table) error) {
		t := &table{of: driver}
		for i := 0; i < o.runs && ctx.Err() == nil; i++ {
			if err := measure(t); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", driver, err))
				break
			}
		}
		t.print(os.Stdout)
	}
	for _, driver := range o.drivers {
		b := bench{soak: o.soak, driver: driver, seconds: o.seconds, partitions: int32(o.partitions)}
		try(driver, b.whole)
		try(driver, b.unsynced)
	}
	try("kfake", func(t *table) error { return fake(t, o.seconds, int32(o.partitions)) })
	return errors.Join(append(errs, ctx.Err())...)
}
