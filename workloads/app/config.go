package app

import (
	"cmp"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/internal/input/secret"
	"soak/internal/text/hinted"
	"soak/workloads/app/internal/token"
	"soak/workloads/app/internal/traffic"
)

// Config says what to test. Errors call its fields by the flags of `soak app`.
//
// Command gets the brokers' addresses in SOAK_BOOTSTRAP, and for {bootstrap} in its words. So do
// Read, Write and Kill, which are shell commands. The same goes for {port} and {instance}, and for
// the names of the dependencies.
type Config struct {
	Command []string
	Expect  history.Promise // "": at least once

	Inputs []string // topics that it reads
	Sample string   // file with the value of an input record; "": {"id":"{token}"}
	Key    string   // of each input record, which may have {token} too; "": null
	Write  string   // instead of Inputs: hands it {token}, which is owed if the command succeeds

	Samples []string          // further files, which take turns; TOPIC=FILE is for one input
	Invalid []string          // the same for records that it cannot process: every fifth
	Headers map[string]string // of each input record, which may have {token} too
	Keys    int               // that repeat, each on one partition; 0: they do not
	Join    bool              // each token goes to every input

	Outputs     []string // topics that it writes
	Read        string   // prints all that it has written to a sink
	DeadLetters string   // the topic for the records that it gives up
	Ordered     bool     // the records of a key keep their order

	// Dependencies are the servers that it uses, as {"db": "localhost:5432"}. It reaches them through
	// a proxy, whose port may come first: "15432:localhost:5432".
	Dependencies map[string]string
	Outage       time.Duration // of a dependency; 0: 20 s
	Instances    int           // that run together; 0: one

	Topics     []string // others that it needs
	Partitions int      // of each topic; 0: 3
	Port       int      // of the first node; 0: any

	Faults   []string          // names from Faults; none: all that apply
	Errors   map[string]string // what the fault errors responds, as {"Produce": "NOT_ENOUGH_REPLICAS"}
	Kill     string            // kills it, where SIGKILL of its process group does not
	Patience time.Duration     // for its start, and for new output; 0: a minute

	// Count is the output's field that counts the records of each key, as "stats.orders", or "." for
	// a plain number. Counts are then judged instead of tokens.
	Count     string
	Preload   []string // TOPIC=FILE: records that are written before the start, a line each
	TimeScale int      // how many times faster than the clock the time in samples runs; 0: 1
	// Break has shell commands that make dependencies respond with errors, and Heal undoes that.
	Break         map[string]string
	Heal          map[string]string
	ErrorFor      time.Duration // the length of the fault errors; 0: 2 s
	LivenessProbe bool          // it may hang until it is restarted
}

const (
	defaultPartitions = 3
	maxPartitions     = 12 // each must be seen to flow after each fault
	maxTopics         = 16
	maxInstances      = 8
	maxTimeScale      = 1_000_000
	defaultErrorFor   = 2 * time.Second
	// defaultOutage outlasts five attempts whose pauses double from a second.
	defaultOutage = 20 * time.Second
)

// Test is a Config that has been checked.
type Test struct {
	c        Config
	input    input
	preloads []preload
	servers  []server
	errors   map[history.Request]*kerr.Error
	secrets  *secret.Set // known from Describe on
}

func problem(hint, format string, args ...any) error {
	return &hinted.Problem{Msg: fmt.Sprintf(format, args...), Hint: hint}
}

// New checks the configuration, and reads its sample. It starts nothing.
func New(c Config) (*Test, error) {
	c.Expect, c.Partitions, c.Patience = cmp.Or(c.Expect, history.AtLeastOnce), cmp.Or(c.Partitions, defaultPartitions), cmp.Or(c.Patience, time.Minute)
	c.Outage, c.Instances = cmp.Or(c.Outage, defaultOutage), cmp.Or(c.Instances, 1)
	if c.DeadLetters != "" && !slices.Contains(c.Outputs, c.DeadLetters) {
		c.Outputs = append(slices.Clip(c.Outputs), c.DeadLetters)
	}
	c.TimeScale, c.ErrorFor = cmp.Or(c.TimeScale, 1), cmp.Or(c.ErrorFor, defaultErrorFor)
	t := &Test{c: c}
	for _, check := range []func() error{
		c.checkEnds, c.checkCount, t.readPreloads, t.c.checkTopics, c.checkFaults, t.readErrors, t.readInput, t.readServers, c.checkBreaks, c.checkCommand,
	} {
		if err := check(); err != nil {
			return nil, t.hideError(err)
		}
	}
	return t, nil
}

func (c *Config) checkEnds() error {
	switch {
	case !slices.Contains([]history.Promise{history.AtLeastOnce, history.ExactlyOnce, history.AtMostOnce}, c.Expect):
		return problem("one of at-least-once, exactly-once, at-most-once", "--expect: unknown promise %q", c.Expect)
	case len(c.Inputs) == 0 && c.Write == "":
		return problem("--input TOPIC; or --write 'COMMAND {token}' if it only produces", "the application has no input")
	case !slices.ContainsFunc(c.Outputs, func(topic string) bool { return topic != c.DeadLetters }) && c.Read == "":
		return problem("--output TOPIC; or --read COMMAND, which prints a file or a table", "the application has no output")
	case c.Write != "" && (len(c.Inputs) > 0 || c.Sample != "" || c.Key != ""):
		return problem("leave out one or the other; --topic creates other topics", "--write makes the input, so it excludes --input, --sample and --key")
	case c.Write != "" && (len(c.Samples)+len(c.Invalid)+len(c.Headers) > 0 || c.Join):
		return problem("leave out one or the other", "--write makes the input, so it excludes --sample, --invalid, --header and --join")
	case c.Write != "" && !token.Text(c.Write).HasToken():
		return problem("--write './emit {token}'", "--write has no {token}")
	case c.Patience < time.Second || c.Patience > time.Hour:
		return problem("leave it out for 1m", "--patience %s: want 1s to 1h", c.Patience)
	case c.Outage < time.Second || c.Outage > time.Hour:
		return problem("leave it out for 20s", "--outage %s: want 1s to 1h", c.Outage)
	case c.ErrorFor < time.Second || c.ErrorFor > time.Hour:
		return problem("leave it out for 2s", "--error-for %s: want 1s to 1h", c.ErrorFor)
	case c.TimeScale < 1 || c.TimeScale > maxTimeScale:
		return problem("with 60, a minute passes in a second", "--time-scale %d: want 1 to %d", c.TimeScale, maxTimeScale)
	case c.Instances < 1 || c.Instances > maxInstances:
		return problem("two are enough for most bugs", "--instances %d: want 1 to %d", c.Instances, maxInstances)
	}
	return nil
}

var topicName = regexp.MustCompile(`^[A-Za-z0-9._-]{1,249}$`)

func (c *Config) checkTopics() error {
	all := slices.Concat(c.Inputs, c.Outputs, c.Topics)
	for i, name := range all {
		switch {
		case !topicName.MatchString(name) || name == "." || name == ".." || strings.HasPrefix(name, "__"):
			return problem("a name has letters, digits, dots, dashes and underscores", "%q is no name for a topic", name)
		case slices.Contains(all[:i], name):
			return problem("a topic is an --input, an --output or another --topic", "the topic %s is named twice", name)
		}
	}
	switch {
	case len(all) > maxTopics:
		return problem("name fewer", "%d topics: want at most %d", len(all), maxTopics)
	case c.Partitions < 1 || c.Partitions > maxPartitions:
		return problem("leave it out for 3", "--partitions %d: want 1 to %d", c.Partitions, maxPartitions)
	case c.Port < 0 || c.Port > 65535-2:
		return problem("--port 9092, as Kafka has it", "--port %d: want a port from 1 to 65533", c.Port)
	}
	return nil
}

func (c *Config) checkFaults() error {
	var known []string
	for _, f := range faults {
		known = append(known, f.Name)
	}
	for _, name := range c.Faults {
		if !slices.Contains(known, name) {
			return problem("one of "+strings.Join(known, ", "), "--faults: unknown fault %q", name)
		}
	}
	if len(c.Errors) > 0 && len(c.Faults) > 0 && !slices.Contains(c.Faults, faultErrors) {
		return problem("add errors to --faults", "--error belongs to the fault errors")
	}
	return nil
}

func (c *Config) checkCommand() error {
	if len(c.Command) == 0 {
		return problem("put it last, behind --: soak app --input orders --output invoices -- python billing.py", "the application's command is missing")
	}
	if _, err := exec.LookPath(c.Command[0]); err != nil {
		return &hinted.Problem{Msg: "the application cannot start", Err: err, Hint: "name a program; for pipes or variables, write -- sh -c 'COMMAND'"}
	}
	engine := filepath.Base(c.Command[0])
	if c.Kill == "" && slices.Contains([]string{"docker", "podman", "nerdctl", "docker-compose"}, engine) {
		return problem("give the container a name, and add --kill '"+strings.TrimSuffix(engine, "-compose")+" rm -f NAME'", "SIGKILL of %s leaves its container running", engine)
	}
	if c.Kill != "" && c.Instances > 1 && !strings.Contains(c.Kill, instancePlaceholder) && !strings.Contains(c.Kill, "SOAK_INSTANCE") {
		return problem("name each container billing-{instance}, in the command and in --kill", "--kill must kill one instance, and has no {instance}")
	}
	return nil
}

// renamedErrors has the older names, which franz-go uses, by those of Kafka's documentation.
var renamedErrors = map[string]string{"NOT_LEADER_OR_FOLLOWER": kerr.NotLeaderForPartition.Message}

func (t *Test) readErrors() error {
	t.errors = map[history.Request]*kerr.Error{}
	for _, request := range slices.Sorted(maps.Keys(t.c.Errors)) {
		name := t.c.Errors[request]
		if !slices.Contains(traffic.Refusable, history.Request(request)) {
			return problem(fmt.Sprint("one of ", traffic.Refusable), "--error: Soak cannot refuse a request %q", request)
		}
		for code := range int16(256) {
			if e := kerr.TypedErrorForCode(code); e != nil && e.Message == cmp.Or(renamedErrors[name], name) && e.Retriable {
				t.errors[history.Request(request)] = e
			}
		}
		if t.errors[history.Request(request)] == nil {
			return problem("as in --error Produce=NOT_LEADER_OR_FOLLOWER or OffsetCommit=NOT_COORDINATOR", "--error: %q is no retriable error code", name)
		}
	}
	return nil
}

// Cluster says what the test needs of its cluster: the topics, the partitions of each, and the
// first node's port or 0.
func (t *Test) Cluster() (topics []string, partitions, port int) {
	return slices.Concat(t.c.Inputs, t.c.Outputs, t.c.Topics), t.c.Partitions, t.c.Port
}

// Describe writes into a run's description what is known before the test, and hides the passwords
// in its command line.
func (t *Test) Describe(run *history.Run) {
	a := &history.App{
		Promise: t.c.Expect, Inputs: t.c.Inputs, Outputs: slices.Clone(t.c.Outputs),
		TokenPrefix: string(token.PrefixOf(run.ID)), DeadLetters: t.c.DeadLetters, Ordered: t.c.Ordered, Chosen: len(t.c.Faults) > 0,
		Dependencies: slices.Sorted(maps.Keys(t.c.Dependencies)), Count: t.c.Count,
	}
	if t.input.onlyUUIDs {
		a.UUIDPrefix = token.PrefixOf(run.ID).UUID()
	}
	if t.c.Instances > 1 {
		a.Instances = t.c.Instances
	}
	if t.c.Read != "" {
		a.Outputs = append(a.Outputs, history.AppSink)
	}
	run.App = a
	t.hideSecrets(run)
	for _, kind := range []history.PayloadKind{history.KindAppInput, history.KindAppOutput, history.KindAppRequest, history.KindAppEvent} {
		run.Payloads = append(run.Payloads, history.PayloadUse{Kind: kind})
	}
	if len(t.servers) > 0 {
		run.Payloads = append(run.Payloads, history.PayloadUse{Kind: history.KindAppWrite})
	}
}
