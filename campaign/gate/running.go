package gate

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/internal/input/runspec"
	"soak/internal/input/yamlfile"
	"soak/results/measure"
)

// attached is the driver of runs on an attached cluster, as run.json names it.
const attached = "attached"

// Running is a cluster that soak did not start, as the flags of `soak run` say it. The zero value
// is none.
type Running struct {
	Attach    string   // a Compose project, or containers with commas between them: their brokers are broken
	Bootstrap []string // addresses of brokers
	Nodes     string   // file of the commands that break the brokers
	Yes       string   // id of the cluster that may be broken
	Majority  bool     // break most of the brokers at once
	Config    string   // client.properties, for encryption and login
	Map       []string // ID=HOST:PORT: where to dial a broker
	Like      string   // topic that the run's topic is made like
	Rate      int      // records a second, 0: the default
	Metadata  bool     // create and delete topics, too
	KeepTopic bool     // leave the run's topic in the cluster
	Unguarded []string // guards that may be blind
	Scenario  string   // name or file of the scenario that gives the load; "": the default load

	Kubernetes string // NAMESPACE/NAME of pods: their brokers are broken
	Context    string // of the kubeconfig; "": the current one

	// What the cluster's owner demands of names and topics.
	Prefix      string
	TopicConfig map[string]string
	Partitions  int32
	Replicas    int16
}

// Given reports whether there is such a cluster.
func (r *Running) Given() bool {
	return r.Attach != "" || r.Kubernetes != "" || len(r.Bootstrap) > 0 || r.Config != ""
}

// Breaks reports whether soak breaks the cluster, or only loads and watches it.
func (r *Running) Breaks() bool { return r.Attach != "" || r.Kubernetes != "" || r.Nodes != "" }

// name is what a gate's results call the cluster.
func (r *Running) name() string {
	switch {
	case r.Attach != "":
		return r.Attach
	case r.Kubernetes != "":
		return r.Kubernetes
	case len(r.Bootstrap) == 0: // the addresses are in this file
		return filepath.Base(r.Config)
	case r.Nodes != "":
		return strings.Join(r.Bootstrap, ",") + " by " + filepath.Base(r.Nodes)
	}
	return strings.Join(r.Bootstrap, ",")
}

func (r *Running) spec() runspec.Cluster {
	split := func(list []string) []string { // as the flags do
		return strings.FieldsFunc(strings.Join(list, ","), func(c rune) bool { return c == ',' })
	}
	return runspec.Cluster{
		Compose: r.Attach, Bootstrap: split(r.Bootstrap), NodesFile: r.Nodes, Consent: r.Yes, CommandConfig: r.Config, Map: r.Map, Like: r.Like,
		Unguarded: split(r.Unguarded), Kubernetes: r.Kubernetes, KubeContext: r.Context, Prefix: r.Prefix, Rate: r.Rate,
		TopicConfigs: r.TopicConfig, Partitions: r.Partitions, Replicas: r.Replicas, Metadata: r.Metadata, KeepTopic: r.KeepTopic, Majority: r.Majority,
	}
}

// Flags are those of `soak run`.
func (r *Running) Flags() []string { return runspec.Spec{Cluster: r.spec()}.Flags() }

func (r *Running) read(o *yamlfile.Object) {
	o.Text("attach", &r.Attach, "")
	o.Text("kubernetes", &r.Kubernetes, "")
	o.Text("context", &r.Context, "")
	text := func(text string) (string, error) { return text, nil }
	yamlfile.Values(o, "bootstrap", &r.Bootstrap, text)
	o.Text("nodes", &r.Nodes, "")
	o.Text("yes", &r.Yes, "")
	o.Flag("majority", &r.Majority)
	o.Text("command_config", &r.Config, "")
	yamlfile.Values(o, "map", &r.Map, text)
	o.Text("like", &r.Like, "")
	yamlfile.Number(o, "rate", &r.Rate, 0, 1, math.MaxInt)
	o.Flag("metadata", &r.Metadata)
	o.Flag("keep_topic", &r.KeepTopic)
	yamlfile.Values(o, "unguarded", &r.Unguarded, text)
	o.Text("prefix", &r.Prefix, "")
	o.Texts("topic_config", &r.TopicConfig)
	yamlfile.Number(o, "partitions", &r.Partitions, 0, 1, math.MaxInt32)
	yamlfile.Number(o, "replication_factor", &r.Replicas, 0, 1, math.MaxInt16)
	for _, name := range []string{
		"nodes", "yes", "majority", "map", "like", "rate", "metadata", "keep_topic", "unguarded", "context",
		"prefix", "topic_config", "partitions", "replication_factor",
	} {
		if o.Has(name) && !r.Given() {
			o.Fail(name, "add bootstrap: HOST:PORT or attach: PROJECT, or leave it out", "%s is for an attached cluster, and the entry names none", name)
		}
	}
}

// ofOwnNodes are the fields that say something of nodes that soak starts.
var ofOwnNodes = []string{"drivers", "profile", "release", "image", "set", "config", "to", "back", "finalize", "bugs", "intervals", "round"}

// runs makes an entry one for an attached cluster. What the file says of soak's own nodes
// is not for it. Only what a gate needs is checked here: run.Target says which options go together.
func (e *Entry) runs(o *yamlfile.Object) {
	r := &e.Running
	r.Scenario = e.Scenario
	e.Scenario, e.Drivers, e.Server = r.name(), []string{attached}, Server{}
	if r.Scenario != "" {
		e.Scenario += " with " + r.Scenario
	}
	for _, name := range ofOwnNodes {
		if o.Has(name) {
			o.Fail(name, "leave it out, or make two entries", "%s is for clusters that soak starts, and this one is attached", name)
		}
	}
	switch {
	case r.Breaks() && r.Yes == "":
		o.Fail("", "yes: the cluster's id, which soak inspect --json prints as cluster", "yes is missing: a gate has nobody to ask whether the cluster may be broken")
	case !r.Breaks() && e.Duration == 0 && r.Scenario == "":
		o.Fail("", "duration: 10m, in which somebody restarts a broker", "duration is missing: where nothing is broken, a run would not end by itself")
	case !r.Breaks() && o.Has("seeds"):
		o.Fail("seeds", "leave them out, or add attach or nodes", "seeds choose faults, and nothing is broken here")
	}
	if !r.Breaks() {
		e.Seeds = nil
	}
}

// outside reports whether the nodes run somebody else's server, which reports nothing.
func (e *Entry) outside() bool { return e.Running.Given() || e.Server.Profile != "" }

// countable refuses thresholds and minimums of an entry on another server that nobody could judge.
func (e *Entry) countable(o *yamlfile.Object) {
	for _, t := range e.Thresholds {
		name := t.Measure.Name
		started := !e.Running.Given() && (name == measure.MetadataPerSecond || name == measure.MetadataErrors || measure.OfProfiles(name))
		if !measure.FromOutside(name) && !started {
			o.Fail("", "give it to scenarios of the reference broker alone", "threshold on %s: it is not measured on another server", name)
		}
	}
	counted := e.Minimums
	counted.Faults, counted.AckedRecords = 0, 0
	if !e.Running.Given() { // the gate raises the scenario's own
		counted.Rebalances, counted.GroupFailovers, counted.Aborts, counted.TxnFailovers = 0, 0, 0, 0
		counted.SessionExpiries, counted.TxnTimeouts = 0, 0
	}
	if counted != (history.Minimums{}) {
		o.Fail("minimums", "known there: faults, acked_records; with a profile also rebalances, group_failovers, aborts, txn_failovers, session_expiries, txn_timeouts", "minimums: of another server, only faults and acknowledged records are counted")
	}
}

// short says what a run on another server has seen too little of, "" if nothing. Its coverage knows
// no minimums but its own.
func (e *Entry) short(rep *checkers.Report) string {
	if !e.outside() {
		return ""
	}
	for _, least := range []struct {
		of     string // as coverage calls it
		needed int
	}{{checkers.RowDisturbances, e.Minimums.Faults}, {checkers.RowAcked, e.Minimums.AckedRecords}} {
		var seen int64
		for _, v := range rep.Verdicts {
			if i := slices.IndexFunc(v.Measures, func(m checkers.Measure) bool { return m.Name == least.of }); v.Checker == checkers.Coverage && i >= 0 {
				seen = v.Measures[i].Seen
			}
		}
		if seen < int64(least.needed) {
			return fmt.Sprintf("the gate file's minimums: %s %d of %d", least.of, seen, least.needed)
		}
	}
	return ""
}
