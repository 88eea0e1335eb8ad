package run

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/chaos/scenario"
	"soak/drivers/attached"
	"soak/history"
	"soak/internal/text/shell"
	"soak/results"
	"soak/run/platform"
	"soak/workloads/connect"
)

// Target is an attached cluster, and what a run may do to it. Flags, gate files and Go
// callers fill it. Errors call its fields by the flags of `soak run`.
type Target struct {
	Bootstrap     []string // HOST:PORT; none: found by Compose or Kubernetes, or in CommandConfig
	CommandConfig string   // client.properties, for TLS and SASL
	Map           []string // ID=HOST:PORT: where to dial a broker

	// One of these says how brokers are broken. With none, the cluster is only loaded and watched.
	Compose     string // --attach: a project, or containers with commas between them
	NodesFile   string // --commands: shell commands that stop and start brokers
	Kubernetes  string // --kubernetes: NAMESPACE/NAME of a StatefulSet or a Strimzi cluster
	KubeContext string // --context; "": kubectl's current one

	Consent        string           // --yes: the id of the cluster that may be broken
	Majority       bool             // break most brokers at once, even if the controllers lose their majority
	Unguarded      []attached.Guard // guards that may be blind
	SessionTimeout time.Duration    // of the brokers; 0: the cluster is asked
	Seed           uint64

	// Scenario gives the workloads, client, duration and minimums; nil: a small default load. The
	// fields below override it where they are not zero. Its topics are left out, and so are its
	// faults, but for those of requests.
	Scenario  *scenario.Scenario
	Duration  time.Duration   // 0: five minutes with faults, else until Hooks.Inputs end the run
	Rate      int             // records a second; 0: DefaultRate
	Like      string          // topic whose replicas and settings the run's topic takes
	Metadata  bool            // create and delete small topics, too
	KeepTopic bool            // leave the run's topic in the cluster
	Client    history.Library // of the plain producers

	Rules attached.Rules // --prefix, --topic-config, --partitions and --replication-factor

	ClientProtocol string // a release of Kafka, whose requests are the newest that clients send

	Packed  bool                             // compress the records
	Command []string                         // that asked for the run
	Program []string                         // how the user calls soak, for commands to paste; none: "soak"
	Logf    func(format string, args ...any) // gets what Prepare finds; may be nil
}

// Records a second on an attached cluster.
const (
	DefaultRate = 100 // enough to see each second of an outage, too little to be felt
	MaxRate     = 10_000
)

const breakingLasts = 5 * time.Minute

// Given reports whether t names a cluster.
func (t Target) Given() bool { return len(t.Bootstrap) > 0 || t.found() || t.CommandConfig != "" }

// found reports whether a platform finds the brokers' addresses.
func (t Target) found() bool { return t.Compose != "" || t.Kubernetes != "" }

// Breaks reports whether brokers are broken.
func (t Target) Breaks() bool { return t.found() || t.NodesFile != "" }

// Resolve refuses options that do not go together, and fills in addresses and duration. It contacts
// nothing. Prepare calls it; call it yourself to fail early.
func (t Target) Resolve() (_ Target, err error) {
	t.Bootstrap = connect.Addresses(t.Bootstrap)
	if err := cmp.Or(t.checkKubernetes(), t.checkBreaking(), t.checkGiven(), t.checkLoad()); err != nil {
		return t, err
	}
	load, _, err := t.load()
	if err != nil {
		return t, err
	}
	if t.Duration = load.Duration; t.Breaks() {
		t.Duration = cmp.Or(t.Duration, breakingLasts)
	}
	if len(t.Bootstrap) > 0 || t.found() || t.CommandConfig == "" {
		return t, nil
	}
	if t.Bootstrap, err = connect.BootstrapServers(t.CommandConfig); err != nil || len(t.Bootstrap) > 0 {
		return t, err
	}
	return t, problem("--command-config is for an attached cluster, and "+t.CommandConfig+" has no bootstrap.servers", addBootstrap)
}

const (
	addBootstrap = "add --bootstrap HOST:PORT, or leave it out"
	addPlatform  = "add --attach PROJECT, --kubernetes NAMESPACE/NAME, or --commands FILE"
	leaveOneOut  = "leave out one of them"
)

func problem(msg, hint string) error { return &results.Problem{Msg: msg, Hint: hint} }

func (t Target) checkKubernetes() error {
	switch {
	case t.Kubernetes == "" && t.KubeContext != "":
		return problem("--context is for a cluster on Kubernetes", "add --kubernetes NAMESPACE/NAME, or leave it out")
	case t.Kubernetes == "":
		return nil
	case t.Compose != "" || t.NodesFile != "":
		return problem("--kubernetes excludes --attach and --commands FILE: each says who breaks brokers", leaveOneOut)
	}
	_, _, err := platform.SplitKubernetes(t.Kubernetes)
	return err
}

func (t Target) checkBreaking() error {
	switch {
	case t.NodesFile != "" && t.Compose != "":
		return problem("--commands FILE and --attach exclude each other: one says who kills brokers, and so does the other", leaveOneOut)
	case t.NodesFile != "" && !t.Given():
		return problem("--commands is for an attached cluster", addBootstrap)
	case !t.Breaks() && len(t.Unguarded) > 0:
		return problem("--unguarded is for runs that break an attached cluster", addPlatform)
	case !t.Breaks() && (t.Consent != "" || t.Majority):
		return problem("--yes and --majority are for runs that break an attached cluster", addPlatform)
	case !t.Breaks() && t.SessionTimeout != 0:
		return problem("--session-timeout and --bootstrap exclude each other: it is for clusters that soak starts itself", leaveOneOut)
	case t.SessionTimeout != 0 && t.SessionTimeout < time.Second:
		return problem(fmt.Sprintf("--session-timeout %s: no Kafka has a session below a second", t.SessionTimeout), "it is broker.session.timeout.ms of the controllers")
	}
	for _, g := range t.Unguarded {
		if _, err := attached.ParseGuard(string(g)); err != nil {
			return problem("--unguarded: "+err.Error(), "docs/your-cluster.md says what each one protects")
		}
	}
	return nil
}

// checkGiven refuses options that have no effect without a cluster.
func (t Target) checkGiven() error {
	for _, option := range []struct {
		flag string
		set  bool
	}{
		{"keep-topic", t.KeepTopic}, {"map", len(t.Map) > 0}, {"rate", t.Rate != 0}, {"like", t.Like != ""}, {"metadata", t.Metadata},
		{"prefix", t.Rules.Prefix != ""}, {"topic-config", len(t.Rules.Configs) > 0}, {"partitions", t.Rules.Partitions != 0}, {"replication-factor", t.Rules.Replicas != 0},
	} {
		if option.set && !t.Given() {
			return problem("--"+option.flag+" is for an attached cluster", addBootstrap)
		}
	}
	return nil
}

func (t Target) checkLoad() error {
	switch {
	case t.KeepTopic && t.Metadata:
		return problem("--keep-topic and --metadata exclude each other: that load deletes topics", leaveOneOut)
	case t.Duration < 0 || t.Duration > attached.LongestRun:
		return problem(fmt.Sprintf("--duration %s: want more than nothing, and at most %d h: the topic keeps its records for a day", t.Duration, attached.LongestRun/time.Hour), "leave it out to end the run with Ctrl-C")
	case t.Client != "" && !slices.Contains(history.LibraryNames(), string(t.Client)):
		return problem(fmt.Sprintf("unknown client %q", t.Client), "known: "+strings.Join(history.LibraryNames(), ", "))
	}
	return CheckRate(cmp.Or(t.Rate, DefaultRate))
}

// CheckRate refuses a number of records a second that an attached cluster is not given.
func CheckRate(rate int) error {
	if rate < 1 || rate > MaxRate {
		return problem(fmt.Sprintf("--rate %d: want 1 to %d", rate, MaxRate), fmt.Sprint("leave it out for ", DefaultRate))
	}
	return nil
}

// CleanCommand is the command that removes what a killed run left in the cluster.
func (t Target) CleanCommand() string {
	words := []string{"soak", "clean"}
	if len(t.Program) > 0 {
		words = append(slices.Clone(t.Program), "clean")
	}
	if t.Compose != "" {
		words = append(words, "--attach", t.Compose)
	}
	if t.Rules.Prefix != "" {
		words = append(words, "--prefix", t.Rules.Prefix)
	}
	return shell.Command(append(words, t.endpoint().Flags()...)...)
}

func (t Target) endpoint() platform.Endpoint {
	return platform.Endpoint{Fallback: strings.Fields(t.ClientProtocol), Bootstrap: t.Bootstrap, Config: t.CommandConfig, Map: t.Map, Kubernetes: t.Kubernetes, Context: t.KubeContext}
}

// platform is nil for a cluster that is only watched.
func (t Target) platform() platform.Platform {
	switch {
	case t.Compose != "":
		return platform.Compose(t.Compose, t.Consent, t.logf)
	case t.Kubernetes != "":
		return platform.Kubernetes(t.Kubernetes, t.KubeContext, t.logf)
	case t.NodesFile != "":
		return platform.Commands(t.NodesFile, t.logf)
	}
	return nil
}

// atOnce is how many of the brokers a fault hits.
func (t Target) atOnce(brokers int) int {
	if t.Majority {
		return brokers/2 + 1
	}
	return 1
}

func (t Target) logf(format string, args ...any) {
	if t.Logf != nil {
		t.Logf(format, args...)
	}
}
