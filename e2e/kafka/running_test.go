package kafka_test

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"

	"soakkafka/cluster"
)

var kills = flag.String("kills", "kill", "kinds of fault during which the runner is killed, with commas between them")

// shortSession is about half as long as Kafka's own, and makes faults shorter that are measured by it.
var shortSession = map[string]string{"broker.session.timeout.ms": "5000", "broker.heartbeat.interval.ms": "1000"}

// wholeAgain ends the record of a fault.
const wholeAgain = "all replicas of the cluster are in sync"

// running is a cluster that soak did not start. What is promised of it is the same, whether soak
// breaks containers or runs commands.
type running struct {
	*cluster.Cluster
	where, by []string                                // flags that reach it, and further ones that break it
	kinds     []string                                // the first faults by the seed that begins with kinds[0]
	first     map[string]string                       // seeds, by the kind of their first fault
	around    func(*testing.T) string                 // what must stay as it is beside the topics
	unhealed  func(t *testing.T, run string) []string // what is still broken

	client *kgo.Client
	admin  *kadm.Client
	before string
}

func (p *running) try(t *testing.T) {
	client, err := p.Client("")
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	p.client, p.admin = client, kadm.NewClient(client)
	p.create(t, "orders", 3, 3, 2)
	p.create(t, "audit", 1, 1, 1)
	fill(t, p.Cluster, "orders")
	fill(t, p.Cluster, "audit")
	if !within(time.Minute, func() bool { // brokers hear of new topics with a delay
		p.before = p.state(t)
		return strings.Count(p.before, ": leader ") == 4
	}) {
		t.Fatalf("topics are missing:\n%s", p.before)
	}
	records := topics(t, p.Cluster)

	t.Run("only if somebody agrees", p.isSpared)
	t.Run("until a topic suffers", p.isBrokenWithCare)
	for seed := 2; seed <= *runs; seed++ {
		t.Run(fmt.Sprint("by seed ", seed), func(t *testing.T) { p.isBroken(t, seed) })
	}
	same(t, records, topics(t, p.Cluster))
	for kind := range strings.SplitSeq(*kills, ",") {
		if p.first[kind] != "" {
			t.Run("and is killed during a "+kind, func(t *testing.T) { p.isHealed(t, kind) })
		}
	}
}

func (p *running) state(t *testing.T) string { return p.described(t) + p.around(t) }

func (p *running) isAsBefore(t *testing.T) {
	t.Helper()
	var now string
	within(10*time.Second, func() bool { now = p.state(t); return now == p.before }) // brokers hear of changes with a delay
	same(t, p.before, now)
}

func (p *running) create(t *testing.T, name string, partitions int32, replicas int16, minISR int) {
	t.Helper()
	least := strconv.Itoa(minISR)
	_, err := p.admin.CreateTopic(t.Context(), partitions, replicas, map[string]*string{"min.insync.replicas": &least}, name)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) { // the client asks again after a slow response
		t.Fatal(err)
	}
}

func (p *running) run(t *testing.T, flags ...string) *soakRun {
	t.Helper()
	return soakIn(t, folder(t), slices.Concat([]string{"run", "--records", "plain"}, p.where, p.by, flags)...)
}

func (p *running) isSpared(t *testing.T) {
	nobody, other := p.run(t), p.run(t, "--yes", "other")
	if code := nobody.end(t); code != 2 || !strings.Contains(nobody.err.String(), "  audit, 1 replica: ") || !strings.Contains(nobody.err.String(), "nobody has agreed") {
		t.Errorf("without --yes: exit code %d", code)
	}
	if code := other.end(t); code != 2 || !strings.Contains(other.err.String(), "--yes other: the cluster's id is "+p.ID()) {
		t.Errorf("with another cluster's id: exit code %d", code)
	}
	p.isAsBefore(t)
}

// breaks starts a run, and returns once it has had a fault that the checker progress can judge. On
// a busy machine a healthy broker may answer late, which spoils that fault.
func (p *running) breaks(t *testing.T, seed string) *soakRun {
	t.Helper()
	run := p.run(t, "--yes", p.ID(), "--seed", seed, "--duration", "10m")
	run.until(t, "a long fault is over that nothing else disturbed", func() bool { return hasLongFault(run.faults(t)) })
	return run
}

// hasLongFault reports whether a long fault has overlapped no other. With shortSession, ordinary
// faults last 15 s at most, and long ones 35 s.
func hasLongFault(faults []history.Fault) bool {
	return slices.ContainsFunc(faults, func(f history.Fault) bool {
		overlaps := func(other history.Fault) bool {
			return other.ID != f.ID && other.Asked < f.HealAsked && other.Healed > f.Asked
		}
		return !f.Observed && f.Lasted() > int64(30*time.Second) && !slices.ContainsFunc(faults, overlaps)
	})
}

func (p *running) isBroken(t *testing.T, seed int) {
	run := p.breaks(t, strconv.Itoa(seed))
	for _, kind := range p.kinds {
		run.await(t, "faults.jsonl", `"kind":"`+kind+`"`, 1)
	}
	p.holds(t, run)
	p.isAsBefore(t)
}

func (p *running) isBrokenWithCare(t *testing.T) {
	run := p.breaks(t, p.first[p.kinds[0]])
	run.await(t, "faults.jsonl", wholeAgain, len(p.kinds)-1)
	p.create(t, "strict", 1, 3, 3) // nobody was told that it would suffer
	run.await(t, "faults.jsonl", "strict-0 takes no writes: healed at once", 1)
	p.holds(t, run)
	if !strings.Contains(run.read("run.json"), "was healed at once: strict-0 took no writes") {
		t.Error("the run's notes do not say that a fault was healed for the topic strict")
	}
	if _, err := p.admin.DeleteTopic(t.Context(), "strict"); err != nil {
		t.Fatal(err)
	}
	p.isAsBefore(t)
}

// holds ends a run that has had every kind of fault.
func (p *running) holds(t *testing.T, run *soakRun) {
	t.Helper()
	if code := run.interrupt(t); code != 0 {
		t.Errorf("exit code %d", code)
	}
	if outcome, of := run.verdict(t); outcome != "holds" || of["acked-records"] != "holds" || of["replica-agreement"] != "holds" || of["progress"] != "holds" {
		t.Errorf("%s: %v", outcome, of)
	}
	for _, kind := range p.kinds {
		if !run.healed(t, kind) {
			t.Errorf("no %s was confirmed and healed", kind)
		}
	}
}

func (p *running) isHealed(t *testing.T, kind string) {
	run := p.run(t, "--yes", p.ID(), "--seed", p.first[kind])
	broken := func() bool { return strings.Contains(run.read("undo.json"), "\"broken\": [\n") }
	run.until(t, "a fault begins", broken)
	const lagging = `"first":`
	run.await(t, "events.jsonl", lagging, strings.Count(run.read("events.jsonl"), lagging)+1)
	var about struct{ ID string }
	if err := json.Unmarshal([]byte(run.read("run.json")), &about); err != nil || len(p.unhealed(t, about.ID)) == 0 {
		t.Fatalf("nothing is seen to be broken: %v", err)
	}
	if err := run.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	killed := time.Now()
	if !within(15*time.Second, func() bool { return len(p.unhealed(t, about.ID)) == 0 }) {
		t.Errorf("15 s after the runner was killed, these are not healed: %v", p.unhealed(t, about.ID))
	}
	t.Logf("everything ran %v after the runner was killed", time.Since(killed))
	if !within(2*time.Minute, func() bool { return p.inSync(t.Context()) }) {
		t.Errorf("replicas stay out of sync:\n%s", p.described(t))
	}
	t.Logf("all replicas were in sync %v after the runner was killed", time.Since(killed))
	if run.end(t); !strings.Contains(run.err.String(), ": "+kind+" of ") {
		t.Errorf("the fault was no %s", kind)
	}
	if !within(3*time.Minute, func() bool { return !broken() }) {
		t.Errorf("the guard does not finish: %s", run.read("undo.txt"))
	}
	clean := soakIn(t, run.dir, append([]string{"clean"}, p.where...)...)
	if code := clean.end(t); code != 0 || !strings.Contains(clean.out.String(), "removed topic soak-"+about.ID) {
		t.Errorf("soak clean has not removed the run's topic: exit code %d", code)
	}
}

// inSync asks every broker: one that was away tells old news at first, or does not answer.
func (p *running) inSync(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for i := range p.Addrs() {
		resp, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, p.client.Broker(i+1))
		if err != nil || len(resp.Brokers) < len(p.Addrs()) {
			return false
		}
		for _, topic := range resp.Topics {
			if slices.ContainsFunc(topic.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return len(p.ISR) < len(p.Replicas) }) {
				return false
			}
		}
	}
	return true
}

// within reports whether a condition is met in time.
func within(limit time.Duration, met func() bool) bool {
	for end := time.Now().Add(limit); !met(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}

// described lists the topics with their settings, leaders and replicas in sync.
func (p *running) described(t *testing.T) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	found, err := p.admin.ListTopicsWithInternal(ctx)
	if err != nil {
		t.Fatal(err)
	}
	settings, err := p.admin.DescribeTopicConfigs(ctx, found.Names()...)
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, topic := range found {
		for _, d := range topic.Partitions {
			slices.Sort(d.ISR)
			lines = append(lines, fmt.Sprintf("%s-%d: leader %d, replicas %v, in sync %v", d.Topic, d.Partition, d.Leader, d.Replicas, d.ISR))
		}
	}
	for _, topic := range settings {
		for _, c := range topic.Configs {
			lines = append(lines, fmt.Sprintf("%s: %s=%s", topic.Name, c.Key, c.MaybeValue()))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n") + "\n"
}

// same names the lines that differ.
func same(t *testing.T, before, after string) {
	t.Helper()
	was, is := strings.Split(before, "\n"), strings.Split(after, "\n")
	for _, line := range was {
		if !slices.Contains(is, line) {
			t.Errorf("before, and not after: %s", line)
		}
	}
	for _, line := range is {
		if !slices.Contains(was, line) {
			t.Errorf("after, and not before: %s", line)
		}
	}
}

// healed reports whether a fault of a kind was confirmed, and over in the end.
func (r *soakRun) healed(t *testing.T, kind string) bool {
	t.Helper()
	return slices.ContainsFunc(r.faults(t), func(f history.Fault) bool {
		isOver := f.Healed > 0 && f.Error == ""
		return f.Kind == kind && f.Proven() && isOver
	})
}

// faults are those that the run has recorded so far.
func (r *soakRun) faults(t *testing.T) (faults []history.Fault) {
	t.Helper()
	for line := range strings.Lines(r.read("faults.jsonl")) {
		if !strings.HasSuffix(line, "\n") { // it is still being written
			break
		}
		var f history.Fault
		if err := json.Unmarshal([]byte(line), &f); err != nil {
			t.Fatal(err)
		}
		faults = append(faults, f)
	}
	return faults
}
