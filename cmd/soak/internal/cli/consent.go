package cli

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/term"

	"soak/chaos/attached"
	"soak/chaos/inspect"
	"soak/cmd/soak/internal/show"
	"soak/run"
	"soak/workloads/connect"
)

// mostLines is how many of the topics that suffer get a line of their own.
const mostLines = 20

// keepQuorum spares brokers without which the KRaft controllers have no majority. No leader would be
// elected, and the brokers could not even tell which topics suffer. Who asks for most brokers at once
// is warned instead.
func keepQuorum(b *attached.Breaks, found *inspect.Report, say func(string, ...any)) error {
	voters := slices.DeleteFunc(slices.Clone(found.Voters), func(id int32) bool { return len(b.Can[id]) == 0 })
	if len(voters) == 0 || min(b.AtOnce, len(voters)) <= found.SpareControllers() {
		return nil
	}
	if 2*b.AtOnce > len(found.Brokers) {
		say("the controllers can lose their majority: then no leader is elected, and every topic can stop")
		return nil
	}
	for _, id := range voters {
		say("broker %d is left alone: without it, the controllers have no majority", id)
		delete(b.Can, id)
	}
	if b.MostAtOnce() == 0 {
		return usage("no broker can be broken without stopping all elections", "run three controllers; --majority accepts that the cluster stops")
	}
	return nil
}

// agree shows who will suffer, and asks whether that is meant.
func (t *task) agree(b *run.Breaking, to *connect.Cluster) error {
	f := &t.flags.attach
	ctx, cancel := context.WithTimeout(t.stop.ctx, inspectWithin)
	defer cancel()
	var err error
	if b.Before, err = attached.Look(ctx, to); err != nil {
		return &failure{code: exitUsage, msg: "looking at the cluster's topics", err: err, hint: "soak inspect shows what is wrong with the cluster"}
	}
	if b.Session, b.SessionKnown = t.flags.shape.SessionTimeout, true; b.Session == 0 {
		b.Session, b.SessionKnown = attached.Session(ctx, to)
	}
	if most := b.MostAtOnce(); most < b.AtOnce {
		return usage(fmt.Sprintf("--majority breaks %d brokers at once, and soak can break %d", b.AtOnce, most), "leave it out")
	}
	id := cmp.Or(to.ID(), "none")
	at, away := "one", "one broker is away"
	if b.AtOnce > 1 {
		at, away = strconv.Itoa(b.AtOnce), fmt.Sprintf("%d brokers are away", b.AtOnce)
	}
	t.say("cluster %s: %s, broken %s at a time", id, show.Plural(int64(len(to.Brokers())), "broker"), at)
	all := b.Before.Sufferers(b.AtOnce)
	if len(all) == 0 {
		t.say("no topic loses more than its leaders while %s", away)
	} else {
		t.say("while %s, these topics suffer:", away)
	}
	for i, topic := range all {
		if i == mostLines { // no fault is healed for their sake, so all are named
			var names []string
			for _, more := range all[i:] {
				names = append(names, more.Name)
			}
			t.say("  and %d more: %s", len(names), strings.Join(names, ", "))
			break
		}
		t.say("  %s, %s: %s", topic.Name, show.Plural(int64(topic.Replicas()), "replica"), topic.Suffers(b.AtOnce))
	}
	t.say("producers with acks=1 or acks=0 can lose acknowledged records, in any topic")
	if n, first := b.Before.Lagging(); n > 0 {
		t.say("%s lacks a replica in sync (%s in all): nothing is broken before that is over", first, show.Plural(int64(n), "partition"))
	}
	switch {
	case f.yes == id:
		return nil
	case t.quiet && f.yes == "":
		return usage("--quiet hides what would be broken, and nobody has agreed to it", "leave it out, or add --yes "+id)
	case f.yes != "":
		return usage(fmt.Sprintf("--yes %s: the cluster's id is %s", f.yes, id), "check that it is the cluster that you mean; nothing was broken")
	case !term.IsTerminal(int(os.Stdin.Fd())):
		return usage("nobody has agreed that cluster "+id+" may be broken, and there is no terminal to ask", "add --yes "+id)
	}
	fmt.Fprint(t.stderr, "Break these brokers? Type yes: ")
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(os.Stdin).ReadString('\n') // an error is no yes
		answer <- strings.TrimSpace(line)
	}()
	select {
	case word := <-answer:
		if word == "yes" {
			return nil
		}
	case <-t.stop.ctx.Done():
	}
	return usage("nothing was broken", "type yes next time, or add --yes "+id)
}
