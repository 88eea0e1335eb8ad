package app

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/internal/hinted"
	"soak/internal/secret"
	"soak/workloads/app/internal/token"
	"soak/workloads/app/internal/traffic"
)

// Config says what to test. Errors call its fields by the flags of `soak app`.
//
// Command gets the brokers' addresses in SOAK_BOOTSTRAP, and for {bootstrap} in its words. So do
// Read, Write and Kill, which are shell commands.
type Config struct {
	Command []string
	Expect  history.Promise // "": at least once

	Inputs []string // topics that it reads
	Sample string   // file with the value of an input record; "": {"id":"{token}"}
	Key    string   // of each input record, which may have {token} too; "": null
	Write  string   // instead of Inputs: hands it {token}, which is owed if the command succeeds

	Outputs []string // topics that it writes
	Read    string   // prints all that it has written to a sink

	Topics     []string // others that it needs
	Partitions int      // of each topic; 0: 3
	Port       int      // of the first node; 0: any

	Faults   []string          // names from Faults; none: all that apply
	Errors   map[string]string // what the fault errors responds, as {"Produce": "NOT_ENOUGH_REPLICAS"}
	Kill     string            // kills it, where SIGKILL of its process group does not
	Patience time.Duration     // for its start, and for new output; 0: a minute
}

const (
	defaultPartitions = 3
	maxPartitions     = 12 // each must be seen to flow after each fault
	maxTopics         = 16
	maxSample         = 512 << 10
	defaultSample     = `{"id":"` + token.Short + `"}`
)

// Test is a Config that has been checked.
type Test struct {
	c          Config
	key, value token.Sample
	sample     []byte // as its file has it
	errors     map[history.Request]*kerr.Error
	secrets    *secret.Set // known from Describe on
}

func problem(hint, format string, args ...any) error {
	return &hinted.Problem{Msg: fmt.Sprintf(format, args...), Hint: hint}
}

// New checks the configuration, and reads its sample. It starts nothing.
func New(c Config) (*Test, error) {
	c.Expect, c.Partitions, c.Patience = cmp.Or(c.Expect, history.AtLeastOnce), cmp.Or(c.Partitions, defaultPartitions), cmp.Or(c.Patience, time.Minute)
	t := &Test{c: c}
	if err := cmp.Or(c.checkEnds(), c.checkTopics(), c.checkFaults(), t.readErrors(), t.readSample(), c.checkCommand()); err != nil {
		return nil, t.hideError(err)
	}
	return t, nil
}

func (c *Config) checkEnds() error {
	switch {
	case !slices.Contains([]history.Promise{history.AtLeastOnce, history.ExactlyOnce, history.AtMostOnce}, c.Expect):
		return problem("one of at-least-once, exactly-once, at-most-once", "--expect: unknown promise %q", c.Expect)
	case len(c.Inputs) == 0 && c.Write == "":
		return problem("--input TOPIC; or --write 'COMMAND {token}' if it only produces", "the application has no input")
	case len(c.Outputs) == 0 && c.Read == "":
		return problem("--output TOPIC; or --read COMMAND, which prints a file or a table", "the application has no output")
	case c.Write != "" && (len(c.Inputs) > 0 || c.Sample != "" || c.Key != ""):
		return problem("leave out one or the other; --topic creates other topics", "--write makes the input, so it excludes --input, --sample and --key")
	case c.Write != "" && !strings.Contains(c.Write, token.Short):
		return problem("--write './emit {token}'", "--write has no {token}")
	case c.Patience < time.Second || c.Patience > time.Hour:
		return problem("leave it out for 1m", "--patience %s: want 1s to 1h", c.Patience)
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
	return nil
}

func (t *Test) readErrors() error {
	t.errors = map[history.Request]*kerr.Error{}
	for _, request := range slices.Sorted(maps.Keys(t.c.Errors)) {
		name := t.c.Errors[request]
		if !slices.Contains(traffic.Refusable, history.Request(request)) {
			return problem(fmt.Sprint("one of ", traffic.Refusable), "--error: Soak cannot refuse a request %q", request)
		}
		for code := range int16(256) {
			if e := kerr.TypedErrorForCode(code); e != nil && e.Message == name && e.Retriable {
				t.errors[history.Request(request)] = e
			}
		}
		if t.errors[history.Request(request)] == nil {
			return problem("as in --error Produce=NOT_LEADER_OR_FOLLOWER or OffsetCommit=NOT_COORDINATOR", "--error: %q is no retriable error code", name)
		}
	}
	return nil
}

func (t *Test) readSample() (err error) {
	if t.c.Key != "" {
		t.key = token.Sample(strings.ReplaceAll(t.c.Key, token.Short, token.Fixed))
	}
	src := []byte(defaultSample)
	if t.c.Sample != "" {
		if src, err = readAtMost(t.c.Sample, maxSample); err != nil {
			return &hinted.Problem{Msg: "reading --sample", Err: err, Hint: "name a file with the value of one input record"}
		}
		t.sample = src
	}
	t.value, err = token.ParseSample(src)
	if errors.Is(err, token.ErrNoPlaceholder) && strings.Contains(string(t.key), token.Fixed) {
		t.value, err = src, nil
	}
	if err != nil {
		return problem("write {token} into a field that reaches the output; in Avro or Protobuf, write "+token.Fixed, "--sample %s: %v", t.c.Sample, err)
	}
	return nil
}

func readAtMost(path string, most int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, most+1))
	if int64(len(data)) > most {
		err = fmt.Errorf("%s is larger than %d KiB", path, most>>10)
	}
	return data, err
}

// Sample is the content of the sample's file; nil without one, or if it holds a secret.
func (t *Test) Sample() []byte { return t.shareable(t.sample) }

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
		TokenPrefix: string(token.PrefixOf(run.ID)),
	}
	if t.c.Read != "" {
		a.Outputs = append(a.Outputs, history.AppSink)
	}
	run.App = a
	t.hideSecrets(run)
	for _, kind := range []history.PayloadKind{history.KindAppInput, history.KindAppOutput, history.KindAppRequest, history.KindAppEvent} {
		run.Payloads = append(run.Payloads, history.PayloadUse{Kind: kind})
	}
}
