package attached

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/workloads/connect"
)

// sweep removes what one run has made. It touches only names with that run's prefix. It works on
// all groups and transactions at once: an interrupted run has two seconds.
type sweep struct {
	client               *kgo.Client
	names                naming
	run                  string
	groups, transactions bool // look for them
	mayStay              bool // groups that the user may not delete are accepted
}

// newSweep looks for what the brokers can list. Before Kafka 3.0 they list no transactions: there
// an open one ends by its time-out.
func newSweep(to *connect.Cluster, client *kgo.Client, names naming, run string) sweep {
	return sweep{client: client, names: names, run: run, groups: knows(to, kmsg.ListGroups), transactions: knows(to, kmsg.ListTransactions)}
}

// then ends transactions and groups, and then calls removeTopics. It waits with that for half of
// the time at most: a coordinator that is away must not keep the topics in the cluster.
func (s sweep) then(ctx context.Context, removeTopics func(context.Context) error) error {
	half := ctx
	if deadline, bounded := ctx.Deadline(); bounded {
		var cancel context.CancelFunc
		half, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	var left error
	done := make(chan struct{})
	go func() {
		defer close(done)
		left = s.coordinated(ctx)
	}()
	select {
	case <-done:
	case <-half.Done():
	}
	err := removeTopics(ctx)
	<-done
	return errors.Join(left, err)
}

// coordinated ends transactions and groups side by side, as one coordinator may be away.
func (s sweep) coordinated(ctx context.Context) error {
	var open, groups error
	var both sync.WaitGroup
	if s.transactions {
		both.Go(func() { open = untilGone(ctx, s.abortOpen) })
	}
	if s.groups {
		both.Go(func() { groups = untilGone(ctx, s.removeGroups) })
	}
	both.Wait()
	if s.groups && s.transactions && groups == nil { // offsets of a last commit bring a group back
		groups = untilGone(ctx, s.removeGroups)
	}
	if s.mayStay && errors.Is(groups, kerr.GroupAuthorizationFailed) {
		groups = nil
	}
	return errors.Join(open, groups)
}

// untilGone repeats a round until it returns nil, ctx ends, or a permission is missing.
func untilGone(ctx context.Context, round func(context.Context) error) error {
	return concurrent.Retry(ctx, removePause, func() error { return round(ctx) },
		kerr.GroupAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed, kerr.ClusterAuthorizationFailed)
}

// abortOpen returns nil once no transaction is listed as open.
func (s sweep) abortOpen(ctx context.Context) error {
	all, unlisted := s.names.listOpen(ctx, s.client)
	return errors.Join(unlisted, concurrent.Each(all[s.run], func(t kmsg.ListTransactionsResponseTransactionState) error {
		if t.TransactionState == ongoing {
			if err := fence(ctx, s.client, t.TransactionalID); err != nil {
				return err
			}
		}
		return fmt.Errorf("the transaction of %s has not ended", t.TransactionalID)
	}))
}

func (s sweep) removeGroups(ctx context.Context) error {
	all, unlisted := s.names.listGroups(ctx, s.client)
	return errors.Join(unlisted, concurrent.Each(all[s.run], func(g kmsg.ListGroupsResponseGroup) error {
		if strings.EqualFold(g.GroupType, "share") {
			return removeShareGroup(ctx, s.client, g.Group)
		}
		return removeGroup(ctx, s.client, g.Group)
	}))
}
