package cli

import (
	"context"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"soak/chaos/runloop"
	"soak/cmd/soak/internal/show"
	"soak/drivers/attached"
	"soak/internal/text/shell"
	"soak/results/words"
	"soak/run"
	"soak/workloads/workload"
)

// recordOverhead is how many bytes a record takes in a log beside its value.
const recordOverhead = 74

// attach loads and watches a cluster that runs already, until Ctrl-C or --duration, and judges what its clients saw.
// The first signal ends its load, the second its reading, the third the program.
func (e *env) attach(f *runFlags) (int, error) {
	e.endWithParent()
	e.stoppable("stopping: nothing was written to the cluster")
	t := &task{env: e, flags: f, driver: attached.Driver}
	if err := e.serve(&t.metrics, f.metrics); err != nil {
		return 0, err
	}
	defer t.metrics.Close()
	var r *run.Run
	var topic attached.Topic
	plan, err := run.Prepare(e.stop.ctx, t.target())
	if err == nil {
		defer plan.Close()
		for _, note := range plan.Notes {
			e.note("%s", note)
		}
		r, topic, err = e.agree(plan)
	}
	if e.stop.asked() { // then err only says that questions were cut off
		return e.stop.code(), nil
	}
	if err != nil {
		return 0, err
	}
	e.stop.calm("ending: the load stops once the cluster is healthy, then every record is read back (a second signal leaves that out)")
	t.sayPlan(r, topic)
	if len(r.WayBack()) > 0 {
		e.stop.leaving("stopped at once; the run's guard heals the cluster now. If a broker stays unavailable: " + t.heals(r))
	}
	inputs := make(chan runloop.Input, 1)
	ctx, giveUp := context.WithCancel(context.Background())
	defer giveUp()
	defer context.AfterFunc(e.stop.ctx, func() { inputs <- runloop.Conclude{} })()
	o, err := t.carry(ctx, r, run.Hooks{Inputs: inputs}, giveUp)
	return o.exit, err
}

// target adds to the flags what the command knows of itself.
func (t *task) target() run.Target {
	target := t.flags.attach.Target
	target.Seed, target.Packed, target.Command, target.Program, target.Logf = t.seed(), t.packed(), t.args, t.program(), t.say
	return target
}

// sayPlan says what the run will do to the cluster before it does anything.
func (t *task) sayPlan(r *run.Run, topic attached.Topic) {
	desc := r.Desc
	load, length := r.Load()
	rate := load.Produce.Rate
	until := "until Ctrl-C, for " + words.Duration(attached.LongestRun) + " at most"
	if length > 0 {
		until = "for " + words.Duration(length)
	}
	most := int64(rate) * int64(load.Produce.ValueBytes+recordOverhead)
	t.say("%s, %s: %s records a second to the topic %s, %s", desc.Attached.Software, show.Plural(int64(desc.Nodes), "broker"), show.Count(int64(rate)), topic.Name, until)
	if desc.ClientProtocol != "" {
		t.say("%s", limitedClients(desc.ClientProtocol))
	}
	if desc.Attached.Metadata {
		t.say("topics with one partition are created and deleted, two a second: %s...", topic.Scratch())
	}
	if like := t.flags.attach.Like; like != "" {
		t.say("the topic is made like %s, with %s", like, show.Plural(int64(topic.Replicas), "replica"))
	}
	fate := "is removed at the end"
	if topic.Keep {
		fate = "stays in the cluster"
	}
	more := usesLines(topic)
	if len(more) == 0 {
		fate += ", and nothing else is changed"
	}
	t.say("each replica takes %s an hour, and at most %s in all; the topic %s",
		humanize.Bytes(uint64(most)*3600), humanize.Bytes(uint64(most)*uint64(attached.LongestLoad(length)/time.Second)), fate)
	for _, c := range load.Active() {
		if writer, ok := c.Settings.(workload.Writing); ok {
			records, bytes := writer.MostPerSecond()
			t.say("the producers of %s add up to %s an hour to each replica", c.Name, humanize.Bytes(uint64(bytes+records*recordOverhead)*3600))
		}
	}
	for _, line := range more {
		t.say("%s", line)
	}
	if way := r.WayBack(); len(way) > 0 {
		t.say("faults are undone even if soak is killed, seed %d; by hand: %s; or", desc.Seed, t.heals(r))
		t.sayCommands(way)
	}
}

// usesLines name what the workloads make beside the run's topic, and what becomes of it.
func usesLines(topic attached.Topic) (lines []string) {
	topics, groups := "removed at the end", "removed at the end"
	if topic.Keep {
		topics, groups = "which stay", "removed at the end if the user may"
	}
	for _, kind := range []struct {
		what  string
		names []string
	}{
		{"further topics, " + topics, topic.Uses.Topics},
		{"consumer groups, " + groups, topic.Uses.Groups},
		{"transactional ids, whose open transactions are aborted at the end", topic.Uses.TransactionalIDs},
	} {
		if len(kind.names) > 0 {
			lines = append(lines, kind.what+": "+strings.Join(kind.names, ", "))
		}
	}
	return append(lines, topic.Uses.Lasting()...)
}

// heals is the command that undoes what a run has broken.
func (t *task) heals(r *run.Run) string {
	words := append(t.program(), "heal", r.Desc.ID[:8])
	if t.out != defaultOut {
		words = append(words, "--out", t.out)
	}
	return shell.Command(words...)
}

// sayCommands shows commands to paste. One of a user's file may have several lines.
func (e *env) sayCommands(commands []string) {
	for _, command := range commands {
		for line := range strings.Lines(command) {
			e.say("  %s", strings.TrimRight(line, "\n"))
		}
	}
}
