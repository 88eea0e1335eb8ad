package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/term"

	"soak/chaos/attached"
	"soak/cmd/soak/internal/show"
	"soak/run"
	"soak/workloads/connect"
)

// mostLines is how many of the topics that suffer get a line of their own.
const mostLines = 20

// unplanned is the error of a run that could not be planned, with a guard's own hint if it has one.
func unplanned(doing string, err error) error {
	if refusal, is := errors.AsType[*attached.Refusal](err); is {
		return usage(refusal.Why, refusal.Hint)
	}
	return &failure{code: exitUsage, msg: doing, err: err, hint: "soak inspect shows what the cluster has, and what is wrong with it"}
}

// agree shows who will suffer, and asks whether that is meant.
func (t *task) agree(b *run.Breaking, to *connect.Cluster) error {
	f := &t.flags.attach
	ctx, cancel := context.WithTimeout(t.stop.ctx, inspectWithin)
	defer cancel()
	allowed, err := attached.Assess(ctx, to, b.Breaks)
	if err != nil {
		return unplanned("looking at the cluster's topics", err)
	}
	b.Breaks, b.Before = allowed.Breaks, allowed.State
	if b.Session, b.SessionKnown = t.flags.shape.SessionTimeout, true; b.Session == 0 {
		b.Session, b.SessionKnown = attached.Session(ctx, to)
	}
	id := cmp.Or(to.ID(), "none")
	at, away := "one", "one broker is away"
	if b.AtOnce > 1 {
		at, away = strconv.Itoa(b.AtOnce), fmt.Sprintf("%d brokers are away", b.AtOnce)
	}
	t.say("cluster %s: %s, broken %s at a time", id, show.Plural(int64(len(to.Brokers())), "broker"), at)
	all := b.Before.Sufferers(b.AtOnce)
	if len(all) == 0 {
		t.say("no topic that soak sees loses more than its leaders while %s", away)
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
	for _, warning := range slices.Concat(allowed.Warnings, b.Warnings) {
		t.say("warning: %s", warning)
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
