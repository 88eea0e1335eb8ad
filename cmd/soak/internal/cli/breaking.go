package cli

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"soak/chaos"
	"soak/chaos/attached"
	"soak/chaos/commands"
	"soak/chaos/docker"
	"soak/chaos/undo"
	"soak/internal/shell"
	"soak/run"
	"soak/workloads/connect"
)

// breakingFlags say how a run breaks a cluster that runs already, and who has agreed to that.
type breakingFlags struct {
	project  string // whose containers hold the brokers
	nodes    string // file with the commands that kill and start them
	yes      string // id of the cluster that may be broken
	named    bool   // the user has said where the brokers are
	majority bool

	guardNames []string // of --unguarded
	unguarded  []attached.Guard
}

func (b *breakingFlags) add(fs *pflag.FlagSet) {
	fs.StringVar(&b.project, "attach", "", "break the Kafka cluster that runs in the containers of this Compose project; or name its containers, with commas between them")
	fs.StringVar(&b.yes, "yes", "", "with --attach or --nodes FILE: the id of the cluster that may be broken; without it you are asked")
	fs.BoolVar(&b.majority, "majority", false, "with --attach or --nodes FILE: break most of the brokers at once, and not one at a time")
	fs.StringSliceVar(&b.guardNames, "unguarded", nil, "with --attach or --nodes FILE: break brokers even if these guards cannot see: quorum, topics, catch-up")
}

func (b *breakingFlags) parseGuards() error {
	for _, name := range b.guardNames {
		g, err := attached.ParseGuard(strings.TrimSpace(name))
		if err != nil {
			return usage("--unguarded: "+err.Error(), "docs/your-cluster.md says what each one protects")
		}
		b.unguarded = append(b.unguarded, g)
	}
	return nil
}

// given reports whether the run breaks something.
func (b *breakingFlags) given() bool { return b.project != "" || b.nodes != "" }

func (b *breakingFlags) check(fs *pflag.FlagSet, bootstrap bool) error {
	switch {
	case fs.Changed("attach") && b.project == "":
		return noProject()
	case b.nodes != "" && b.project != "":
		return usage("--nodes FILE and --attach exclude each other: one says who kills brokers, and so does the other", "leave out one of them")
	case b.nodes != "" && !bootstrap:
		return usage(fmt.Sprintf("--nodes %q is no number", b.nodes), "--nodes 5; or, for commands that kill and start the brokers of a cluster that runs already, --bootstrap HOST:PORT --nodes FILE")
	case !b.given() && len(b.guardNames) > 0:
		return usage("--unguarded is for runs that break a cluster that runs already", "add --attach PROJECT, or --nodes FILE")
	case !b.given() && (fs.Changed("yes") || b.majority):
		return usage("--yes and --majority are for runs that break a cluster that runs already", "add --attach PROJECT, or --nodes FILE")
	}
	return b.parseGuards()
}

func noProject() error {
	return usage("--attach names no project", "add its name; a variable that is not set gives nothing")
}

// breaking plans how to break the cluster, and asks whether that is meant. nil: nothing is broken.
func (t *task) breaking(project *docker.Project, to *connect.Cluster) (b *run.Breaking, err error) {
	switch file := t.flags.attach.nodes; {
	case project != nil:
		b, err = t.containers(project, to)
	case file != "":
		b, err = t.commands(file, to)
	default:
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	b.Undo.Clean = shell.Command(slices.Concat(t.program(), []string{"clean"}, t.flags.attach.where())...)
	b.AtOnce = t.flags.attach.atOnce(len(to.Brokers()))
	b.Majority, b.Unguarded = t.flags.attach.majority, t.flags.attach.unguarded
	return b, t.agree(b, to)
}

// atOnce is how many of the brokers a fault hits.
func (b *breakingFlags) atOnce(brokers int) int {
	if b.majority {
		return brokers/2 + 1
	}
	return 1
}

// containers says how to break brokers by their containers. Those in which no broker answers are
// left alone.
func (t *task) containers(p *docker.Project, to *connect.Cluster) (*run.Breaking, error) {
	of := map[int32]*docker.Container{}
	lookup := docker.Lookup(lookup)
	if t.passage != nil {
		lookup = nil // the brokers are reached on the project's networks
	}
	b := &run.Breaking{By: "containers of " + p.Name, Breaks: attached.Breaks{Can: map[int32][]string{}}}
	for _, broker := range to.Brokers() {
		c := p.At(broker.Address, lookup)
		if c == nil {
			t.say("broker %d answers at %s, which does not lead to one container of %s: it is left alone", broker.ID, broker.Address, p.Name)
			continue
		}
		for id, other := range of {
			if other == c {
				return nil, usage(fmt.Sprintf("brokers %d and %d both answer through the container %s: soak cannot tell who runs in which", id, broker.ID, c.Name), "use --nodes FILE, with commands that kill and start each broker")
			}
		}
		of[broker.ID] = c
		b.Undo.Brokers = append(b.Undo.Brokers, undo.Broker{ID: broker.ID, Container: c.ID, Name: c.Name})
	}
	if len(of) == 0 {
		return nil, usage("no broker of the cluster answers in a container of "+p.Name+", as far as their settings say", "name the brokers' containers: --attach kafka-1,kafka-2,kafka-3; docker ps shows what runs")
	}
	uncut := t.uncut(len(of), len(to.Brokers()))
	for _, broker := range to.Brokers() {
		if c := of[broker.ID]; c != nil {
			kinds, why := c.Kinds(broker.Advertised, uncut)
			b.Can[broker.ID] = kinds
			if why != "" {
				why = " (" + why + ")"
			}
			t.say("broker %d runs in the container %s: %s%s", broker.ID, c.Name, strings.Join(kinds, ", "), why)
		}
	}
	var alone []string
	for _, c := range p.Containers {
		if !slices.Contains(slices.Collect(maps.Values(of)), c) {
			alone = append(alone, c.Name)
		}
	}
	if len(alone) > 0 {
		t.say("left alone: %s", strings.Join(alone, ", "))
	}
	b.Undo.Engine = p.Choice
	b.Hand = func(ctx context.Context, id string, answers func(context.Context, int32) error, logf func(string, ...any)) (attached.Hand, error) {
		return docker.Borrow(ctx, docker.Loan{Run: id, Project: p, Brokers: of, Answers: answers, Seed: b.Seed, Logf: logf})
	}
	return b, nil
}

// uncut says why no broker can be cut off, "" if nothing speaks against it.
func (t *task) uncut(containers, brokers int) string {
	if containers <= t.flags.attach.atOnce(brokers) {
		return "no broker would be on the other side"
	}
	can, err := docker.Try(t.stop.ctx, t.say)
	if err != nil {
		return "packet filters could not be tried: " + err.Error()
	}
	return can[chaos.Partition]
}

// commands says how to break brokers by the user's own commands.
func (t *task) commands(file string, to *connect.Cluster) (*run.Breaking, error) {
	f, err := commands.Read(file)
	if err != nil {
		return nil, err
	}
	var ids []int32
	addresses := map[int32]string{}
	for _, b := range to.Brokers() {
		ids, addresses[b.ID] = append(ids, b.ID), b.Address
	}
	brokers, err := f.For(ids)
	if err != nil {
		return nil, err
	}
	b := &run.Breaking{By: "commands of " + filepath.Base(file), Breaks: attached.Breaks{Can: map[int32][]string{}}}
	b.Warnings = commands.Warnings(brokers)
	if b.Undo.Dir, err = os.Getwd(); err != nil {
		return nil, fmt.Errorf("finding the folder in which the commands run: %w", err)
	}
	for _, broker := range brokers {
		b.Can[broker.ID] = broker.Kinds()
		t.say("broker %d has commands of %s: %s", broker.ID, file, strings.Join(broker.Kinds(), ", "))
		b.Undo.Brokers = append(b.Undo.Brokers, undo.Broker{ID: broker.ID, Resume: broker.Resume, Start: broker.Start, Address: addresses[broker.ID]})
	}
	b.Hand = func(_ context.Context, _ string, answers func(context.Context, int32) error, _ func(string, ...any)) (attached.Hand, error) {
		return commands.New(commands.Config{Brokers: brokers, Answers: answers}), nil
	}
	return b, nil
}

// lookup is a docker.Lookup.
func lookup(host string) (found []netip.Addr, own bool) {
	ips, err := net.LookupIP(host)
	if err != nil {
		return nil, false
	}
	of, _ := net.InterfaceAddrs() // without them, loopback counts alone
	for _, ip := range ips {
		if addr, is := netip.AddrFromSlice(ip); is {
			found = append(found, addr.Unmap())
		}
		own = own || ip.IsLoopback() || slices.ContainsFunc(of, func(a net.Addr) bool {
			n, is := a.(*net.IPNet)
			return is && n.IP.Equal(ip)
		})
	}
	return found, own
}
