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

// clusterName is what a gate's results call an attached cluster.
func clusterName(r runspec.Cluster) string {
	switch {
	case r.Compose != "":
		return r.Compose
	case r.Kubernetes != "":
		return r.Kubernetes
	case len(r.Bootstrap) == 0: // the addresses are in this file
		return filepath.Base(r.CommandConfig)
	case r.NodesFile != "":
		return strings.Join(r.Bootstrap, ",") + " by " + filepath.Base(r.NodesFile)
	}
	return strings.Join(r.Bootstrap, ",")
}

// splitCommas reads a list as the flags do.
func splitCommas(list []string) []string {
	return strings.FieldsFunc(strings.Join(list, ","), func(c rune) bool { return c == ',' })
}

func readCluster(o *yamlfile.Object, r *runspec.Cluster) {
	o.Text("attach", &r.Compose, "")
	o.Text("kubernetes", &r.Kubernetes, "")
	o.Text("context", &r.KubeContext, "")
	text := func(text string) (string, error) { return text, nil }
	yamlfile.Values(o, "bootstrap", &r.Bootstrap, text)
	o.Text("nodes", &r.NodesFile, "")
	o.Text("yes", &r.Consent, "")
	o.Flag("majority", &r.Majority)
	o.Text("command_config", &r.CommandConfig, "")
	yamlfile.Values(o, "map", &r.Map, text)
	o.Text("like", &r.Like, "")
	yamlfile.Number(o, "rate", &r.Rate, 0, 1, math.MaxInt)
	o.Flag("metadata", &r.Metadata)
	o.Flag("keep_topic", &r.KeepTopic)
	yamlfile.Values(o, "unguarded", &r.Unguarded, text)
	o.Text("prefix", &r.Prefix, "")
	o.Texts("topic_config", &r.TopicConfigs)
	yamlfile.Number(o, "partitions", &r.Partitions, 0, 1, math.MaxInt32)
	yamlfile.Number(o, "replication_factor", &r.Replicas, 0, 1, math.MaxInt16)
	isNamed := r.Given()
	r.Bootstrap, r.Unguarded = splitCommas(r.Bootstrap), splitCommas(r.Unguarded)
	if isNamed && !r.Given() { // or the entry would test a cluster that Soak starts
		o.Fail("bootstrap", "bootstrap: HOST:PORT", "bootstrap names no address")
	}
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
	r := e.Cluster
	e.Load, e.Scenario, e.Drivers = e.Scenario, clusterName(r), []string{attached}
	if e.Load != "" {
		e.Scenario += " with " + e.Load
	}
	for _, name := range ofOwnNodes {
		if o.Has(name) {
			o.Fail(name, "leave it out, or make two entries", "%s is for clusters that soak starts, and this one is attached", name)
		}
	}
	switch {
	case r.Breaks() && r.Consent == "":
		o.Fail("", "yes: the cluster's id, which soak inspect --json prints as cluster", "yes is missing: a gate has nobody to ask whether the cluster may be broken")
	case !r.Breaks() && e.Shape.Duration == 0 && e.Load == "":
		o.Fail("", "duration: 10m, in which somebody restarts a broker", "duration is missing: where nothing is broken, a run would not end by itself")
	case !r.Breaks() && o.Has("seeds"):
		o.Fail("seeds", "leave them out, or add attach or nodes", "seeds choose faults, and nothing is broken here")
	}
	if !r.Breaks() {
		e.Seeds = nil
	}
}

// outside reports whether the nodes run somebody else's server, which reports nothing.
func (e *Entry) outside() bool { return e.Cluster.Given() || e.Profile != "" }

// countable refuses thresholds and minimums of an entry on another server that nobody could judge.
func (e *Entry) countable(o *yamlfile.Object) {
	for _, t := range e.Thresholds {
		name := t.Measure.Name
		started := !e.Cluster.Given() && (name == measure.MetadataPerSecond || name == measure.MetadataErrors || measure.OfProfiles(name))
		if !measure.FromOutside(name) && !started {
			o.Fail("", "give it to scenarios of the reference broker alone", "threshold on %s: it is not measured on another server", name)
		}
	}
	counted := e.Minimums
	counted.Faults, counted.AckedRecords = 0, 0
	if !e.Cluster.Given() { // the gate raises the scenario's own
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
