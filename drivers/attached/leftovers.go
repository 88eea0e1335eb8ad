package attached

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/drivers/owner"
	"soak/internal/concurrent"
	"soak/workloads/connect"
)

// Nobody can ask a run on another machine whether it is alive, but a live one writes. It is silent only while it reads
// its records back, for eleven minutes at most, or while the cluster takes no records.
const (
	// idle is how long nobody has written to the topic of a dead run. Most of it is for clocks that differ, and for
	// machines that sleep.
	idle = time.Hour
	// listen is how long a topic is watched before it is removed: a run may write again after a long outage, or its
	// clock may be wrong by hours.
	listen = 5 * time.Second
)

// Leftover is what a run has made in a cluster. It may be removed only if the run is dead.
type Leftover struct {
	Run    string // its id
	Topics []string
	Keep   string // why all of it must stay, "" if the run is dead

	Groups       []string
	Transactions []string // the transactional ids of those that are open

	busy bool // a group has members, or a transaction is open

	prefix string // Rules.Prefix
}

// ErrUnlisted says that runs may have left more groups or transactions than were found.
var ErrUnlisted = errors.New("not all coordinators have answered")

// listWithin leaves time for the topics if a coordinator does not answer.
const listWithin = 15 * time.Second

// Remove aborts the transactions of a dead run, and removes its groups and topics.
func (l *Leftover) Remove(ctx context.Context, to *connect.Cluster) error {
	if l.Keep != "" {
		return errors.New("nothing was removed: " + l.Keep)
	}
	client, err := to.Client()
	if err != nil {
		return fmt.Errorf("making a client: %w", err)
	}
	defer client.Close()
	s := newSweep(to, client, Rules{Prefix: l.prefix}.naming(), l.Run)
	s.groups = s.groups && len(l.Groups)+len(l.Transactions) > 0
	s.transactions = s.transactions && len(l.Transactions) > 0
	return s.then(ctx, func(ctx context.Context) error {
		if len(l.Topics) == 0 {
			return nil
		}
		return Remove(ctx, client, l.Topics...)
	})
}

// Leftovers lists the topics, groups and open transactions of runs in a cluster, and finds out
// which runs are dead. It changes nothing, and takes a few seconds if there are topics of another
// machine's run. With ErrUnlisted it still returns what it has found.
// It looks for runs with the rules' prefix.
func (r Rules) Leftovers(ctx context.Context, to *connect.Cluster) ([]Leftover, error) {
	names := r.naming()
	client, err := to.Client()
	if err != nil {
		return nil, fmt.Errorf("making a client: %w", err)
	}
	defer client.Close()
	// The topics come second: a run that begins meanwhile has its topic before any group.
	runs, unlisted := listCoordinated(ctx, newSweep(to, client, names, ""))
	topics, err := names.listTopics(ctx, client)
	if err != nil {
		return nil, fmt.Errorf("listing the topics: %w", err)
	}
	for run, of := range topics {
		l := runs[run]
		l.Topics = of.names
		runs[run] = l
	}
	var found []Leftover
	firsts := map[string]sight{} // of runs that only a second look can tell from live ones
	for _, run := range slices.Sorted(maps.Keys(runs)) {
		l := runs[run]
		l.Run, l.prefix = run, r.Prefix
		switch {
		case owner.Alive(run):
			l.Keep = "its run is under way on this machine"
		case owner.LeftTopic(run):
		case topics[run].records != nil: // a live run has it from beginning to end
			s := look(ctx, client, topics[run].records)
			if l.Keep = s.alive(); l.Keep == "" {
				firsts[run] = s
			}
		case l.busy:
			l.Keep = "it is in use, or its members and transactions have not timed out yet"
		case len(l.Groups) > 0:
			l.Keep = unseen(ctx, client, names.of(run)+records)
		}
		found = append(found, l)
	}
	if len(firsts) > 0 {
		if found, err = lookAgain(ctx, client, names, found, firsts); err != nil {
			return nil, err
		}
	}
	return found, unlisted
}

// listCoordinated returns the groups and open transactions of runs, by the run's id.
func listCoordinated(ctx context.Context, s sweep) (map[string]Leftover, error) {
	ctx, cancel := context.WithTimeout(ctx, listWithin)
	defer cancel()
	runs := map[string]Leftover{}
	var failed error
	if s.groups {
		all, err := s.names.listGroups(ctx, s.client)
		for run, groups := range all {
			var l Leftover
			for _, g := range groups { // before Kafka 2.6 the state is not listed
				l.Groups, l.busy = append(l.Groups, g.Group), l.busy || !slices.Contains([]string{"Empty", "Dead", ""}, g.GroupState)
			}
			slices.Sort(l.Groups)
			runs[run] = l
		}
		failed = err
	}
	if s.transactions {
		all, err := s.names.listOpen(ctx, s.client)
		for run, open := range all {
			l := runs[run]
			for _, t := range open {
				l.Transactions, l.busy = append(l.Transactions, t.TransactionalID), true
			}
			slices.Sort(l.Transactions)
			runs[run] = l
		}
		failed = errors.Join(failed, err)
	}
	if failed != nil {
		return runs, fmt.Errorf("%w: %w", ErrUnlisted, failed)
	}
	return runs, nil
}

// unseen says why a run's topic that is not listed may still exist, "" if it does not. A listing
// silently leaves out what the user may not see.
func unseen(ctx context.Context, client *kgo.Client, topic string) string {
	found, err := kadm.NewClient(client).ListTopics(ctx, topic)
	switch err = cmp.Or(err, found[topic].Err); {
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		return ""
	case err != nil:
		return "its run's topic cannot be looked at: " + err.Error()
	}
	return "a run on another machine has just begun"
}

// lookAgain keeps what belongs to runs that have written since the first look.
func lookAgain(ctx context.Context, client *kgo.Client, names naming, found []Leftover, firsts map[string]sight) ([]Leftover, error) {
	if concurrent.Sleep(ctx, listen) != nil {
		return nil, fmt.Errorf("watching the topics: %w", ctx.Err())
	}
	topics, err := names.listTopics(ctx, client)
	if err != nil {
		return nil, fmt.Errorf("listing the topics again: %w", err)
	}
	var still []Leftover
	for _, l := range found {
		first, doubtful := firsts[l.Run]
		if doubtful {
			now := topics[l.Run]
			if now.records == nil { // the run has ended, and removes its topics itself
				continue
			}
			second := look(ctx, client, now.records)
			if l.Keep = second.alive(); l.Keep == "" && !slices.Equal(first.ends, second.ends) {
				l.Keep = "a run on another machine writes to it"
			}
		}
		still = append(still, l)
	}
	return still, nil
}
