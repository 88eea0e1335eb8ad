package kafka_test

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soakkafka/cluster"
)

var (
	drawnSeeds   = flag.String("drawn", "", "seeds of the configurations to try, such as 1-30 or 4,17")
	drawnBrokers = flag.Int("brokers", 1, "number of brokers of a drawn configuration")
	drawnLoad    = flag.Duration("load", 10*time.Second, "length of each run on a drawn configuration")
)

// warmUp is how long the workloads of single requests wait for a server that has just started.
const warmUp = 10 * time.Second

// plainLoad asks the least of a cluster.
const plainLoad = `election_interval: 500ms
session_timeout: 9s
avoid_known_bugs: true
topics: [{name: orders, partitions: 2}]
workloads:
  produce: {rate: 40, batch: 2, value_bytes: 128, idempotent: false}
  consume: {readers: 1}
`

// attachedLoad has the workloads that run on a cluster which Soak did not start. There, it would
// leave out optional ones.
var attachedLoad = strings.Replace(plainLoad, "idempotent: false", "idempotent: true", 1) + `  metadata: {rate: 1, clients: 2}
  groups: {members: 2, change_every: 0s, optional: false}
  transactions: {producers: 2, partitions: 2, writes: 2, pause: 200ms, timeout: 5s, fence_every: 4s, pipeline: 1, optional: false}
`

// profileLoad has all workloads that run on Kafka.
var profileLoad = strings.ReplaceAll(attachedLoad, "optional: false", "optional: true") + `  offsets: {groups: 2, every: 1s, optional: true}
  recreate: {topics: 1, partitions: 1, life: 3s}
  sticky: {every: 1s}
  keyed: {partitions: 1, transactions: true, all_epochs: true}
  admin: {every: 150ms, groups: true, quiet_groups: true, transactions: true}
  retries: {}
  retention: {}
  census: {partitions: 2}
`

// Soak accuses no healthy Kafka, whatever its settings are, and leaves nothing in it.
func TestDrawnConfigurations(t *testing.T) {
	if *drawnSeeds == "" {
		t.Skip("make drawn runs it")
	}
	needJava(t)
	var mu sync.Mutex
	var table []string
	t.Cleanup(func() {
		slices.Sort(table)
		t.Logf("%d of %d configurations failed\n%s", counted(table, "FAILED"), len(table), strings.Join(table, "\n"))
	})
	for _, seed := range seedsOf(t, *drawnSeeds) {
		c := drawConfiguration(seed)
		if err := cluster.ArchiveClasses(t.Context(), c.release(), t.Logf); err != nil {
			t.Fatal(err)
		}
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			d, begun := &drawnTrial{T: t, configuration: c, seed: seed, dir: folderOf(t, c.release())}, time.Now()
			defer func() {
				if t.Failed() {
					d.ends = append(d.ends, fmt.Sprintf("FAILED (make drawn SEEDS=%d)", seed))
				}
				mu.Lock()
				defer mu.Unlock()
				table = append(table, fmt.Sprintf("%4d %4.0f s  %s", seed, time.Since(begun).Seconds(), strings.Join(d.ends, ", ")))
			}()
			d.try()
		})
	}
}

func seedsOf(t *testing.T, list string) (seeds []uint64) {
	for part := range strings.SplitSeq(list, ",") {
		from, to, _ := strings.Cut(part, "-")
		first, err1 := strconv.ParseUint(from, 10, 32)
		last, err2 := strconv.ParseUint(cmp.Or(to, from), 10, 32)
		if err1 != nil || err2 != nil || last < first {
			t.Fatalf("-drawn %s: want seeds such as 1-30 or 4,17", list)
		}
		for seed := first; seed <= last; seed++ {
			seeds = append(seeds, seed)
		}
	}
	return seeds
}

// drawnTrial is the commands on one configuration.
type drawnTrial struct {
	*testing.T
	configuration
	seed uint64
	dir  string
	ends []string // of the commands
}

// try lets the commands overlap, as they wait for much of their time.
func (d *drawnTrial) try() {
	d.write("configuration.txt", d.String())
	d.Log(d.String())
	if d.server != zooKeeper { // the profile starts KRaft
		defer d.judge(d.startProfile())
	}
	c := start(d.T, cluster.Options{
		Version: d.release(), ZooKeeper: d.server == zooKeeper, Brokers: *drawnBrokers, Config: d.broker,
		Features: assignments(d.features), Topics: []cluster.Topic{{Name: "model", Config: d.topic}},
	})
	client, err := c.Client(cluster.Admin)
	if err != nil {
		d.Fatal(err)
	}
	defer client.Close()
	d.setQuotas(client)
	probe := d.soak("probe", "probe", "--bootstrap", c.Addrs()[0])
	if d.broker["max.connections.per.ip"] != "" {
		<-probe.ended // each counts on having the limit to itself
	}
	where := []string{"--bootstrap", c.Addrs()[0], "--like", "model"}
	if refused := d.judge(d.run("attached", attachedLoad, *drawnLoad, where...)); refused {
		d.judge(d.run("plain", plainLoad, *drawnLoad, where...))
	}
	d.judge(probe)
	nothingLeft(d.T, client, "soak")
	if name, err := c.LogFile(1); err == nil && d.Failed() {
		log, _ := os.ReadFile(name) // the failure is reported without it, too
		d.write("broker.log", string(log))
	}
}

func (d *drawnTrial) startProfile() *soakRun {
	replicas := strconv.Itoa(min(3, *drawnBrokers))
	settings := map[string]string{"offsets.topic.replication.factor": replicas, "transaction.state.log.replication.factor": replicas, "transaction.state.log.min.isr": "1"}
	maps.Copy(settings, d.broker)
	config := d.write("server.properties", strings.Join(assignments(settings), "\n")+"\n")
	return d.run("profile", fmt.Sprintf("%snodes: %d\n", profileLoad, *drawnBrokers), warmUp+*drawnLoad, "--profile", "kafka", "--driver", "process",
		"--release", d.release(), "--config", config, "--seed", fmt.Sprint(d.seed))
}

// failsOnlyForSettings is true for most files that are drawn, as they need not be safe.
func (d *drawnTrial) failsOnlyForSettings(r *soakRun) bool {
	_, of := r.verdict(d.T)
	return of["safe-settings"] == "violated" && counted(slices.Collect(maps.Values(of)), "violated") == 1
}

func (d *drawnTrial) setQuotas(client *kgo.Client) {
	for key, text := range d.quotas {
		value, _ := strconv.ParseFloat(text, 64) // Kafka refuses 0
		altered, err := kadm.NewClient(client).AlterClientQuotas(d.Context(), []kadm.AlterClientQuotaEntry{{
			Entity: kadm.ClientQuotaEntity{{Type: "client-id"}}, Ops: []kadm.AlterClientQuotaOp{{Key: key, Value: value}},
		}})
		if err != nil || altered[0].Err != nil {
			d.Fatalf("setting %s: %v, %+v", key, err, altered)
		}
	}
}

func (d *drawnTrial) write(name, text string) string {
	path := filepath.Join(d.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		d.Fatal(err)
	}
	return path
}

func (d *drawnTrial) run(name, load string, length time.Duration, flags ...string) *soakRun {
	scenario := d.write(name+".yaml", fmt.Sprintf("%sduration: %s\n", load, length))
	return d.soak(name, append([]string{"run", scenario, "--duration", length.String()}, flags...)...)
}

// soak starts a command in a folder of this name.
func (d *drawnTrial) soak(name string, args ...string) *soakRun {
	dir := filepath.Join(d.dir, name)
	if err := os.Mkdir(dir, 0o755); err != nil {
		d.Fatal(err)
	}
	return soakIn(d.T, dir, args...)
}

// judge waits for a command. It may be inconclusive, as a short run without faults is. It may
// refuse the cluster if it names a drawn setting.
func (d *drawnTrial) judge(r *soakRun) (refused bool) {
	<-r.ended
	name, code, said := filepath.Base(r.dir), r.cmd.ProcessState.ExitCode(), r.err.String()+r.out.String()
	file := d.write(name+".txt", said)
	end := fmt.Sprintf("%s: exit %d", name, code)
	if code == 1 && name == "profile" && d.failsOnlyForSettings(r) {
		code = 0
	}
	switch _, refusal, _ := strings.Cut(said, "error: "); {
	case code == 2 && d.namedIn(refusal):
		d.Logf("%s is refused: %s", name, refusal)
	case code != 0 && code != 3:
		d.Errorf("%s; see %s", end, file)
	case name != "probe":
		_, of := r.verdict(d.T)
		end += fmt.Sprintf(" (%d hold)", counted(slices.Collect(maps.Values(of)), "holds"))
		if strings.Contains(r.read("run.json"), "could not be created") {
			end += " (some workloads got no topic)"
		}
		if of["acked-records"] != "holds" {
			d.Errorf("%s has tested too little; see %s", name, file)
		}
	}
	d.ends = append(d.ends, end)
	return code == 2
}
