package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"soak/drivers/attached"
	"soak/drivers/owner"
	"soak/run"
)

// cleanTopics removes the topics, groups and open transactions that killed runs left in an
// attached cluster, and says why others stay.
func (e *env) cleanTopics(of run.Target) error {
	e.stoppable("stopping")
	of.Logf = e.say
	c, err := run.Connect(e.stop.ctx, of)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(e.stop.ctx, time.Minute)
	defer cancel()
	found, unlisted := leftoversOf(ctx, c, of.Rules.Prefix)
	if unlisted != nil && !errors.Is(unlisted, attached.ErrUnlisted) {
		return harness("looking for topics of killed runs", unlisted, "try again")
	}
	var failed error
	for _, l := range found {
		verb, ended, why := "removed", "aborted", ""
		if l.Keep != "" {
			verb, ended, why = "left", "left", ": "+l.Keep
		} else if err := l.Remove(ctx, c.Cluster); err != nil {
			failed = errors.Join(failed, fmt.Errorf("run %s: %w", l.Run, err))
			continue
		} else if err := owner.ForgetTopic(l.Run); err != nil {
			e.note("%v", err)
		}
		for _, topic := range l.Topics {
			e.print("%s topic %s%s\n", verb, topic, why)
		}
		for _, group := range l.Groups { // any text may follow the prefix
			e.print("%s group %s%s\n", verb, e.style().Text(group), why)
		}
		for _, id := range l.Transactions {
			e.print("%s the open transaction of %s%s\n", ended, e.style().Text(id), why)
		}
	}
	if failed != nil {
		return harness("removing what killed runs left", failed, "the user needs the permissions of a run (docs/your-cluster.md), and the brokers need delete.topic.enable=true")
	}
	if unlisted != nil {
		return harness("looking for groups and transactions of killed runs", unlisted, "try again once all brokers are up")
	}
	if len(found) == 0 {
		e.print("nothing was left behind\n")
	}
	return nil
}

// leftoversOf looks under no prefix, the user's, and those that runs of this machine had.
func leftoversOf(ctx context.Context, c *run.Connection, prefix string) (found []attached.Leftover, unlisted error) {
	seen := map[string]bool{} // two prefixes may give the same names
	for _, prefix := range append([]string{"", prefix}, owner.Prefixes()...) {
		rules := attached.Rules{Prefix: prefix}
		if seen[rules.Names("")] {
			continue
		}
		seen[rules.Names("")] = true
		some, err := rules.Leftovers(ctx, c.Cluster)
		if err != nil && !errors.Is(err, attached.ErrUnlisted) {
			return nil, err
		}
		if found = append(found, some...); err != nil {
			unlisted = err
		}
	}
	return found, unlisted
}
