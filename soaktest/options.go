package soaktest

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/input/runspec"
	soak "soak/run"
	"soak/run/launch"
)

// Options say what to start. The zero value is a good choice.
type Options struct {
	// Driver is "process" (child processes on loopback, the default) or "docker" (containers; a test should skip itself where no engine is).
	// Run also takes "sim": the simulator, in virtual time. It replaces crypto/rand.Reader while it
	// runs, so its test must not be parallel, nor have other goroutines at work.
	Driver string
	// Nodes is the size of the cluster, 3 to 9, or from 1 with a Profile; 0: 3 of Start, the
	// scenario's of Run.
	Nodes int
	// ElectionInterval is the period of the leader-election service, 100 ms to 1 h; 0: 1 s of Start, the scenario's of Run.
	ElectionInterval time.Duration
	// SessionTimeout is that of a broker's session, 500 ms to 1 h; 0: half the election interval, but no less than 500 ms.
	SessionTimeout time.Duration
	// Intervals is how many election intervals the run must see; 0: 10 of Start, the scenario's of Run. Fewer than 10 prove nothing.
	Intervals int
	// Seed is the random seed of all but the test's own choices; 0: a new one, which a failure names.
	Seed uint64
	// Bugs are historical bugs to inject into the nodes (soak bugs lists them), to see the test fail.
	Bugs []string
	// Client is the library of Soak's own plain producers and auto-creating writers: "kafka-go" or
	// "franz-go". "": the scenario's, else kafka-go.
	Client string
	// Dir is where run folders go, and stay. "": $SOAKTEST_DIR, or the test's artifact directory (go test -artifacts); without any of them
	// a temporary folder that stays only where the test fails.
	Dir string

	// Profile is what the nodes run instead of the reference broker: "kafka", another name of soak
	// profiles, or a file. Without Driver, they are containers if the engine has the profile's image
	// and Set names nothing on this machine, else processes.
	Profile string
	// Release is a release of Apache Kafka, such as "4.4.0", and implies that profile. The first test
	// fetches its jars with Maven, or pulls its image.
	Release string
	// Set holds values of the profile: {"home": "/opt/kafka"} is an unpacked release.
	Set map[string]string
	// Config is a file with your own settings of that server, such as Kafka's server.properties.
	Config string
	// Image is what containers run; "": the profile's, or the reference broker.
	Image string
	// To holds what Set becomes in a scenario that upgrades the nodes, of Run alone.
	// {"release": "4.4.0"} names a release of Kafka.
	To map[string]string

	// Topics are what records are written to and read back from, of Start alone; nil: one of 6 partitions, called records.
	Topics []Topic
	// Load is what Soak's own clients do, of Start alone; nil: DefaultLoad; &Load{}: nothing.
	Load *Load
}

// Topic is a topic whose records are judged. It has a replica on every node, and acknowledges with all of its ISR, of at least two.
// Options.Config can change both numbers. The test may write only the values of a Producer to it;
// Cluster.CreateTopic makes a topic for any others.
type Topic struct {
	Name       string // letters, digits, dots, dashes and underscores
	Partitions int    // 1 to 256
}

// Load is what Soak's own clients do from the start until Check.
type Load struct {
	Records     int // produced a second, over all topics
	Metadata    int // operations a second that create, change, describe and delete topics
	AutoCreated int // topics a minute, created by their first use
	Readers     int // consumers
}

// DefaultLoad is enough for every checker, and little enough for a laptop that runs other tests too.
func DefaultLoad() *Load { return &Load{Records: 200, Metadata: 10, AutoCreated: 60, Readers: 1} }

// defaultInterval makes ten intervals, the fewest that prove anything, ten seconds.
const defaultInterval = time.Second

// plan is the scenario of a cluster that a test breaks. It passes through the parser: bounds and words are those of `soak run`.
func (o Options) plan(name string, d scenario.Defaults) (*scenario.Scenario, error) {
	load := o.Load
	if load == nil {
		load = DefaultLoad()
	}
	s := &scenario.Scenario{
		Name: name, Description: "a Go test", Nodes: cmp.Or(o.Nodes, 3), ElectionInterval: cmp.Or(o.ElectionInterval, defaultInterval),
		Intervals: cmp.Or(o.Intervals, 10), Client: history.Library(o.Client),
	}
	s.SessionTimeout = cmp.Or(o.SessionTimeout, max(s.ElectionInterval/2, 500*time.Millisecond))
	s.Minimums.Intervals = s.Intervals
	topics := o.Topics
	if topics == nil {
		topics = []Topic{{Name: "records", Partitions: 6}}
	}
	replicas := min(cmp.Or(d.Replication, s.Nodes), s.Nodes)
	minISR := min(cmp.Or(d.MinISR, 2), replicas)
	for _, t := range topics {
		s.Topics = append(s.Topics, scenario.Topic{Name: t.Name, Partitions: int32(t.Partitions), Replication: int16(replicas), MinInsyncReplicas: int16(minISR)})
	}
	w := &s.Workloads
	if load.Records != 0 {
		w.Produce = scenario.Produce{Rate: load.Records, Producers: 4, Batch: 5, ValueBytes: 256}
	}
	if load.Metadata != 0 {
		w.Metadata = scenario.Metadata{Rate: load.Metadata, Clients: 4, Names: 4}
	}
	if load.AutoCreated != 0 {
		w.Autocreate.PerMinute = load.AutoCreated
	}
	if load.Readers != 0 {
		w.Consume.Readers = load.Readers
	}
	s, err := scenario.ParseBy("", s.YAML(), d)
	if e := (*scenario.Error)(nil); errors.As(err, &e) {
		e.Line, e.Col = 0, 0 // of a text that nobody wrote
	}
	return s, err
}

// written is a scenario's name, its file, or its YAML.
func written(text string) launch.Source {
	if !strings.Contains(text, "\n") {
		return launch.Named(text)
	}
	return func(d scenario.Defaults) (*scenario.Scenario, error) {
		return scenario.ParseBy("scenario.yaml", []byte(text), d)
	}
}

// spec describes the run of a written scenario with these options.
func (o Options) spec() runspec.Spec {
	s := runspec.Spec{Driver: o.Driver, Image: o.Image, Bugs: o.Bugs, Profile: o.Profile, Release: o.Release, Set: o.Set, Config: o.Config, To: o.To}
	s.Shape = runspec.Shape{Nodes: o.Nodes, ElectionInterval: o.ElectionInterval, SessionTimeout: o.SessionTimeout, Intervals: o.Intervals, Client: history.Library(o.Client)}
	if o.Profile == "" && o.Release == "" && o.Image == "" {
		s.Driver = cmp.Or(s.Driver, "process")
	}
	return s
}

// loader reads the files of a request, and gives it its scenario.
type loader func(launch.Request) (*launch.Setup, error)

// setup decides what to start, as `soak run` does.
func (o Options) setup(load loader, logf func(string, ...any)) (*launch.Setup, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	s, err := load(launch.Request{Spec: o.spec()})
	if err != nil {
		return nil, err
	}
	s.Logf = logf
	return s, s.Place(context.Background())
}

// check refuses what no scenario says.
func (o Options) check() error {
	if o.Driver != "" && o.Driver != "process" && o.Driver != "docker" && o.Driver != soak.Simulated {
		return fmt.Errorf("unknown driver %q: want process or docker, or sim for Run", o.Driver)
	}
	if known := history.LibraryNames(); o.Client != "" && !slices.Contains(known, o.Client) {
		return fmt.Errorf("unknown client %q: want %s", o.Client, strings.Join(known, " or "))
	}
	if !hooked.Load() {
		return errors.New("the cluster's nodes are processes of this test binary, which needs a TestMain for that: " +
			"add `func TestMain(m *testing.M) { soaktest.Main(m) }` to the package's tests")
	}
	if _, err := bugs.Parse(o.Bugs); err != nil {
		return fmt.Errorf("%w; soak bugs lists them", err)
	}
	return nil
}

func (o Options) seed() uint64 {
	if o.Seed != 0 {
		return o.Seed
	}
	var b [8]byte
	rand.Read(b[:])                                 // never fails, as crypto/rand documents
	return binary.LittleEndian.Uint64(b[:])>>11 + 1 // below 2^53, which every reader of JSON gives back as it is
}
