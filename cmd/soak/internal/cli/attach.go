package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"

	"soak/chaos/attached"
	"soak/chaos/runloop"
	"soak/cmd/soak/internal/show"
	"soak/internal/shell"
	"soak/results/gate"
	"soak/run"
)

// attachFlags are what `soak run --bootstrap` is asked for beside what other runs are.
type attachFlags struct {
	bootstrapFlags
	breakingFlags
	run.Guest
}

// given reports whether the run is on a cluster that runs already.
func (a *attachFlags) given() bool { return a.bootstrapFlags.given() || a.project != "" }

// breakingLasts is how long a run goes on that breaks such a cluster, unless somebody says
// otherwise.
const breakingLasts = 5 * time.Minute

// The load of a guest is small: enough to see each second of an outage, too little to be felt.
const (
	guestRate   = 100 // records a second
	guestRecord = 330 // bytes that such a record takes in a log, as one of a batch
)

// attach loads and watches a cluster that runs already, until Ctrl-C or --duration, and judges what its clients saw.
// The first signal ends its load, the second its reading, the third the program.
func (e *env) attach(f *runFlags) (int, error) {
	if e.getenv(ofCommand) != "" {
		endInOrder(os.Stdin)
	}
	e.stoppable("stopping: nothing was written to the cluster")
	t := &task{env: e, flags: f, driver: attached.Driver}
	if err := e.serve(&t.metrics, f.metrics); err != nil {
		return 0, err
	}
	defer t.metrics.Close()
	defer func() { t.passage.Close() }()
	r, topic, err := t.planAttached()
	if e.stop.asked() { // then err only says that questions were cut off
		return e.stop.code(), nil
	}
	if err != nil {
		return 0, err
	}
	e.stop.calm("ending: the load stops once the cluster is whole, then every record is read back (a second signal leaves that out)")
	t.sayPlan(r, topic)
	if len(r.WayBack()) > 0 {
		e.stop.leaving("stopped at once; the run's guard heals the cluster now. If a broker stays away: " + t.heals(r))
	}
	inputs := make(chan runloop.Input, 1)
	ctx, giveUp := context.WithCancel(context.Background())
	defer giveUp()
	defer context.AfterFunc(e.stop.ctx, func() { inputs <- runloop.Conclude{} })()
	o, err := t.carry(ctx, r, run.Hooks{Inputs: inputs}, giveUp)
	return o.exit, err
}

// planAttached looks at the cluster, and changes nothing in it.
func (t *task) planAttached() (*run.Run, attached.Topic, error) {
	f := t.flags
	to, project, err := t.reach()
	if err != nil {
		return nil, attached.Topic{}, err
	}
	g := f.attach.Guest
	g.Client = f.shape.Client
	found, err := t.inspected(to)
	if err != nil {
		return nil, attached.Topic{}, err
	}
	g.To, g.Duration, g.Seed, g.Risks, g.Command, g.Packed = to, f.shape.Duration, f.seed, found.Risks(), t.args, t.packed()
	if !f.seedSet {
		g.Seed = newSeed()
	}
	if g.Breaking, err = t.breaking(project, to); err != nil {
		return nil, attached.Topic{}, err
	}
	r, topic, err := run.Attach(t.stop.ctx, g)
	if err != nil {
		err = unplanned("planning the run's topic", err)
	}
	return r, topic, err
}

// sayPlan says what the run will do to the cluster before it does anything.
func (t *task) sayPlan(r *run.Run, topic attached.Topic) {
	desc := r.Desc
	rate := t.flags.attach.Rate
	until := "until Ctrl-C, for " + show.Seconds(attached.LongestRun) + " at most"
	length := t.flags.shape.Duration
	if length > 0 {
		until = "for " + show.Seconds(length)
	}
	most := int64(rate) * guestRecord
	t.say("%s, %s: %s records a second to the topic %s, %s", desc.Attached.Software, show.Plural(int64(desc.Nodes), "broker"), show.Count(int64(rate)), topic.Name, until)
	if t.flags.attach.Metadata {
		t.say("topics with one partition are created and deleted, two a second: %s...", attached.Others(desc.ID))
	}
	if like := t.flags.attach.Like; like != "" {
		t.say("the topic is made like %s, with %s", like, show.Plural(int64(topic.Replicas), "replica"))
	}
	fate := "is removed at the end"
	if topic.Keep {
		fate = "stays in the cluster"
	}
	t.say("each replica takes %s an hour, and at most %s in all; the topic %s, and nothing else is changed",
		show.Bytes(most*3600), show.Bytes(most*int64(attached.LongestLoad(length)/time.Second)), fate)
	if way := r.WayBack(); len(way) > 0 {
		t.say("faults are undone even if soak is killed, seed %d; by hand: %s; or", desc.Seed, t.heals(r))
		t.sayCommands(way)
	}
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

// refusedHint says what may help. Nothing was written to the cluster.
func refusedHint(err error) string {
	switch {
	case errors.Is(err, attached.ErrUndeletable) && errors.Is(err, kerr.TopicAuthorizationFailed):
		return "allow Delete on topics with the prefix soak- (docs/connecting.md); or --keep-topic accepts that the topic stays"
	case errors.Is(err, attached.ErrUndeletable):
		return "--keep-topic accepts that the topic stays; its records expire after a day"
	case errors.Is(err, kerr.TopicAuthorizationFailed), errors.Is(err, kerr.ClusterAuthorizationFailed):
		return "docs/connecting.md lists the permissions that Soak needs"
	}
	return "soak inspect shows what is wrong with the cluster; try again once all brokers are up"
}

// where are the flags by which other commands reach the same cluster.
func (a *attachFlags) where() []string {
	r := gate.Running{Attach: a.project, Config: a.config, Map: a.maps}
	if a.project == "" || a.named {
		r.Bootstrap = a.addrs
	}
	return r.Flags()
}

func (a *attachFlags) add(fs *pflag.FlagSet) {
	a.bootstrapFlags.add(fs, "load and watch")
	a.breakingFlags.add(fs)
	fs.IntVar(&a.Rate, "rate", guestRate, "with --bootstrap: records a second")
	fs.BoolVar(&a.Metadata, "metadata", false, "with --bootstrap: create and delete small topics all the time, too")
	fs.BoolVar(&a.KeepTopic, "keep-topic", false, "with --bootstrap: leave the run's topic in the cluster, for clusters that delete none")
	fs.StringVar(&a.Like, "like", "", "with --bootstrap: make the run's topic like this one, with its replicas and settings")
}

// ownCluster are the flags that say something of a cluster that Soak starts.
var ownCluster = []string{"driver", "intervals", "election-interval", "session-timeout", "nodes", "seed", "bug", "fail-fast", "repeat", "image", "profile", "set", "config", "to", "back"}

func (a *attachFlags) check(fs *pflag.FlagSet) error {
	if err := a.breakingFlags.check(fs, a.bootstrapFlags.given() || a.config != ""); err != nil {
		return err
	}
	switch {
	case a.KeepTopic && !a.given():
		return usage("--keep-topic is for a cluster that runs already", "add --bootstrap HOST:PORT, or leave it out")
	case a.KeepTopic && a.Metadata:
		return usage("--keep-topic and --metadata exclude each other: that load deletes topics", "leave out one of them")
	}
	if a.project == "" || fs.Changed("bootstrap") {
		if err := a.bootstrapFlags.check(fs); err != nil || !a.given() {
			return err
		}
	}
	with := "--bootstrap"
	if a.project != "" {
		with = "--attach"
	}
	for _, n := range ownCluster {
		breaks := a.breakingFlags.given() && (n == "seed" || n == "session-timeout")
		if fs.Changed(n) && !(n == "nodes" && a.nodes != "") && !breaks {
			return usage("--"+n+" and "+with+" exclude each other: it is for clusters that soak starts itself", "leave out one of them")
		}
	}
	if fs.NArg() > 0 {
		hint := "leave it out"
		if !a.breakingFlags.given() {
			hint += ", and restart a broker yourself while soak watches; --attach PROJECT or --nodes FILE has soak break brokers"
		}
		return usage(fmt.Sprintf("%q and %s exclude each other: scenarios are for clusters that soak starts", fs.Arg(0), with), hint)
	}
	if d, err := fs.GetDuration("duration"); err == nil && fs.Changed("duration") && (d <= 0 || d > attached.LongestRun) {
		return usage(fmt.Sprintf("--duration %s: want more than nothing, and at most %s: the topic keeps its records for a day", d, show.Seconds(attached.LongestRun)), "leave it out to end the run with Ctrl-C")
	}
	if d, err := fs.GetDuration("session-timeout"); err == nil && fs.Changed("session-timeout") && d < time.Second {
		return usage(fmt.Sprintf("--session-timeout %s: no Kafka has a session below a second", d), "it is broker.session.timeout.ms of the controllers")
	}
	if a.Rate < 1 || a.Rate > mostRate {
		return usage(fmt.Sprintf("--rate %d: want 1 to %d", a.Rate, mostRate), "leave it out for "+fmt.Sprint(guestRate))
	}
	return nil
}

// mostRate bounds the load on somebody else's cluster.
const mostRate = 10_000
