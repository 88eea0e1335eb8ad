package cli

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/term"

	"soak/cmd/soak/internal/show"
	"soak/drivers/attached"
	"soak/internal/input/consent"
	"soak/run"
)

// mostLines is how many of the topics that suffer get a line of their own.
const mostLines = 20

// agree shows who will suffer, and makes the plan's run once it has consent.
func (e *env) agree(p *run.Plan) (*run.Run, attached.Topic, error) {
	if p.AtOnce > 0 {
		e.sayHarm(p)
	}
	r, topic, err := p.Attach(e.stop.ctx)
	missing, is := errors.AsType[*run.ConsentError](err)
	if !is {
		return r, topic, err
	}
	if err := e.askConsent(missing); err != nil {
		return nil, topic, err
	}
	p.Consent(p.ClusterID)
	return p.Attach(e.stop.ctx)
}

func (e *env) sayHarm(p *run.Plan) {
	at, away := "one", "one broker is unavailable"
	if p.AtOnce > 1 {
		at, away = strconv.Itoa(p.AtOnce), fmt.Sprintf("%d brokers are unavailable", p.AtOnce)
	}
	e.say("cluster %s: %s, broken %s at a time", p.ClusterID, show.Plural(int64(len(p.Cluster.Brokers())), "broker"), at)
	all := p.Topics.Sufferers(p.AtOnce)
	if len(all) == 0 {
		e.say("no topic that soak sees loses more than its leaders while %s", away)
	} else {
		e.say("while %s, these topics suffer:", away)
	}
	for i, topic := range all {
		if i == mostLines { // no fault is healed for their sake, so all are named
			var names []string
			for _, more := range all[i:] {
				names = append(names, more.Name)
			}
			e.say("  and %d more: %s", len(names), strings.Join(names, ", "))
			break
		}
		e.say("  %s, %s: %s", topic.Name, show.Plural(int64(topic.Replicas()), "replica"), topic.Suffers(p.AtOnce))
	}
	e.say("producers with acks=1 or acks=0 can lose acknowledged records, in any topic")
	if n, first := p.Topics.Lagging(); n > 0 {
		e.say("%s lacks a replica in sync (%s in all): nothing is broken before that is over", first, show.Plural(int64(n), "partition"))
	}
	for _, warning := range p.Warnings {
		e.say("warning: %s", warning)
	}
}

// askConsent returns nil if a person at a terminal agrees.
func (e *env) askConsent(missing *run.ConsentError) error {
	id := missing.ClusterID
	switch {
	case missing.Given != "":
		return usage(missing.Error(), "check that it is the cluster that you mean; nothing was broken")
	case e.quiet:
		return usage("--quiet hides what would be broken, and nobody has agreed to it", "leave it out, or add --yes "+id)
	case !term.IsTerminal(int(os.Stdin.Fd())):
		return usage(missing.Error()+", and there is no terminal to ask", "add --yes "+id)
	}
	if e.typesYes("Break these brokers?") {
		return nil
	}
	return usage("nothing was broken", "type yes next time, or add --yes "+id)
}

// mayStart is the consent.Asker of all commands.
func (e *env) mayStart(r consent.Request) consent.UserAnswer {
	style := show.StyleOf(e.stderr, e.getenv)
	fmt.Fprintln(e.stderr, style.Text("Soak is about to start commands with your rights, and "+r.Source+" may come from somebody else:"))
	for _, line := range r.Lines {
		fmt.Fprintln(e.stderr, "  | "+style.Text(line))
	}
	switch {
	case e.yes:
		return consent.Agreed
	case !term.IsTerminal(int(os.Stdin.Fd())):
		return consent.NobodyToAsk
	case e.typesYes("Start them?"):
		return consent.Agreed
	}
	return consent.Declined
}

// typesYes asks the person at the terminal.
func (e *env) typesYes(question string) bool {
	fmt.Fprint(e.stderr, question+" Type yes: ")
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(os.Stdin).ReadString('\n') // an error is no yes
		answer <- strings.TrimSpace(line)
	}()
	select {
	case word := <-answer:
		return word == "yes"
	case <-e.stop.ctx.Done():
		return false
	}
}
