package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// writer is a transactional producer. With a session it copies a group's records, and commits
// their offsets when the transaction ends.
type writer struct {
	client  *kgo.Client
	session *kgo.GroupTransactSession
}

// writers obey the commands of transactions.
type writers struct {
	*franz
	byName map[string]*writer
}

func (ws *writers) do(ctx context.Context, w []string) ([]string, error) {
	switch w[0] {
	case "init":
		return ok, ws.init(ctx, w)
	case "read":
		return ws.readAll(ctx, w[1], w[2] == "read_committed")
	case "describe-transaction":
		return ws.describe(ctx, w[1])
	case "list-transactions":
		all, err := ws.admin.ListTransactions(ctx, nil, w[1:])
		return all.TransactionalIDs(), err
	}
	switch p := ws.byName[w[1]]; w[0] {
	case "begin":
		return ok, p.begin()
	case "send":
		return ok, p.client.ProduceSync(ctx, &kgo.Record{Topic: w[2], Partition: int32(number(w[3])), Value: []byte(w[4])}).FirstErr()
	case "copy":
		return ok, p.copy(ctx, w[2], number(w[3]))
	case "commit", "abort":
		return ok, p.end(ctx, w[0] == "commit")
	case "close":
		p.client.Close()
		return ok, nil
	}
	return nil, fmt.Errorf("no command %s", w[0])
}

func (ws *writers) init(ctx context.Context, w []string) (err error) {
	p, options := new(writer), ws.options(kgo.TransactionalID(w[2]), kgo.TransactionTimeout(millis(w[3])))
	if len(w) == 4 {
		p.client, err = kgo.NewClient(options...)
	} else if p.session, err = kgo.NewGroupTransactSession(append(options, kgo.ConsumerGroup(w[4]), kgo.ConsumeTopics(w[5]),
		kgo.InstanceID("copier"), kgo.Balancers(kgo.RangeBalancer()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...); err == nil {
		p.client = p.session.Client()
	}
	if err != nil {
		return err
	}
	if _, _, err := p.client.ProducerID(ctx); err != nil {
		p.client.Close()
		return err
	}
	ws.byName[w[1]] = p
	return nil
}

func (p *writer) begin() error {
	if p.session != nil {
		return p.session.Begin()
	}
	return p.client.BeginTransaction()
}

func (p *writer) copy(ctx context.Context, topic string, n int) error {
	var copies []*kgo.Record
	for len(copies) < n {
		fetches := p.session.PollRecords(ctx, n-len(copies))
		if err := fetches.Err(); err != nil {
			return err
		}
		fetches.EachRecord(func(r *kgo.Record) {
			copies = append(copies, &kgo.Record{Topic: topic, Partition: r.Partition, Value: r.Value})
		})
	}
	return p.client.ProduceSync(ctx, copies...).FirstErr()
}

func (p *writer) end(ctx context.Context, commit bool) error {
	if p.session == nil {
		return p.client.EndTransaction(ctx, kgo.TransactionEndTry(commit))
	}
	committed, err := p.session.End(ctx, kgo.TransactionEndTry(commit))
	if err == nil && committed != commit {
		return errors.New("the session aborted instead")
	}
	return err
}

func (ws *writers) describe(ctx context.Context, id string) ([]string, error) {
	all, err := ws.admin.DescribeTransactions(ctx, id)
	d, partitions := all[id], 0
	d.Topics.Each(func(string, int32) { partitions++ })
	return []string{fmt.Sprintf("state=%s epoch=%d timeout=%d partitions=%d", d.State, d.ProducerEpoch, d.TimeoutMillis, partitions)},
		errors.Join(err, d.Err)
}

func (ws *writers) readAll(ctx context.Context, topic string, committed bool) (list []string, err error) {
	listEnds, level := ws.admin.ListEndOffsets, kgo.ReadUncommitted()
	if committed {
		listEnds, level = ws.admin.ListCommittedOffsets, kgo.ReadCommitted()
	}
	ends, err := listEnds(ctx, topic)
	if err := errors.Join(err, ends.Error()); err != nil {
		return nil, err
	}
	unread := map[int32]int64{}
	ends.Each(func(o kadm.ListedOffset) {
		if o.Offset > 0 {
			unread[o.Partition] = o.Offset
		}
	})
	// Markers are kept, or nothing would show that the end is reached.
	c, err := kgo.NewClient(ws.options(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(level), kgo.KeepControlRecords())...)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	for len(unread) > 0 {
		fetches := c.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, err
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if !r.Attrs.IsControl() {
				list = append(list, fmt.Sprintf("%d@%d=%s", r.Partition, r.Offset, r.Value))
			}
			if r.Offset+1 >= unread[r.Partition] {
				delete(unread, r.Partition)
			}
		})
	}
	return list, nil
}
