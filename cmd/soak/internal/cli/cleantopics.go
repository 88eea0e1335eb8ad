package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"soak/chaos/attached"
	"soak/chaos/owner"
	"soak/run"
)

// cleanTopics removes the topics that killed runs left in a cluster that runs already, and says why
// others stay.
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
	found, err := attached.Leftovers(ctx, c.Cluster)
	if err != nil {
		return harness("looking for topics of killed runs", err, "try again")
	}
	admin, err := c.Cluster.Client()
	if err != nil {
		return err
	}
	defer admin.Close()
	var failed error
	for _, l := range found {
		verb, why := "removed", ""
		if l.Keep != "" {
			verb, why = "left", ": "+l.Keep
		} else if err := attached.Remove(ctx, admin, l.Topics...); err != nil {
			failed = errors.Join(failed, fmt.Errorf("run %s: %w", l.Run, err))
			continue
		} else if err := owner.ForgetTopic(l.Run); err != nil {
			e.note("%v", err)
		}
		for _, topic := range l.Topics {
			e.print("%s topic %s%s\n", verb, topic, why)
		}
	}
	if failed != nil {
		return harness("removing topics of killed runs", failed, "the user needs the permission to delete them, and the brokers need delete.topic.enable=true")
	}
	if len(found) == 0 {
		e.print("nothing was left behind\n")
	}
	return nil
}
