package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soak/history"
	"soak/internal/kafka/request"
)

// This file has what is made before the first change, and is changed after the last fault.

const (
	// marker is the config that is set last. A broker that shows it has all others.
	marker, firstMark, lastMark = "retention.bytes", "1000000000", "2000000000"

	agedPartition, openPartition = 0, 1

	ofLogStart    = "the log start of a topic whose record is within its retention"
	ofOffset      = "the old group's offset"
	ofTransaction = "the old transaction"

	// carryWithin ends the tries where a coordinator cannot be had.
	carryWithin = 30 * time.Second
)

// oldState is what was made beside the topic.
type oldState struct {
	offset bool
	commit *kmsg.EndTxnRequest // nil without a transaction
	at     int64               // the offset of its record
	until  time.Time           // when that may be about to time out
}

func (a *actor) makeState(ctx context.Context) error {
	var configs request.Configs
	_, err := a.insist(ctx, func(ctx context.Context) error {
		_, err := a.admin.CreateTopic(ctx, 2, int16(min(3, len(a.addrs))), nil, a.topic)
		if err == nil || errors.Is(err, kerr.TopicAlreadyExists) {
			configs, err = a.describe(ctx, kmsg.ConfigResourceTypeTopic, a.topic)
		}
		return err
	})
	if err == nil {
		err = a.writeAged(ctx, configs)
	}
	if err != nil {
		return err
	}
	if a.Carry {
		a.carry(ctx, configs)
	}
	_, err = a.insist(ctx, a.configure(marker, firstMark))
	return err
}

func (a *actor) describe(ctx context.Context, kind kmsg.ConfigResourceType, name string) (request.Configs, error) {
	resp, err := a.client.Request(ctx, request.DescribeConfigs(kind, nil, name))
	if err = request.Err(resp, err); err != nil {
		return nil, err
	}
	return request.ConfigsOf(resp), nil
}

// timeOf is a setting in milliseconds, but no more than most. So is one that has no limit.
func timeOf(configs request.Configs, key string, most time.Duration) time.Duration {
	ms, err := strconv.ParseInt(configs.Value(key), 10, 64)
	if err == nil && ms >= 0 && ms < most.Milliseconds() {
		return time.Duration(ms) * time.Millisecond
	}
	return most
}

func (a *actor) configure(key, value string) func(context.Context) error {
	return func(ctx context.Context) error {
		return altered(a.admin.AlterTopicConfigs(ctx, setting(key, value), a.topic))
	}
}

// writeAged writes a record that has used up two thirds of its retention. It shows a shorter one
// even if the brokers go on reporting the longer.
func (a *actor) writeAged(ctx context.Context, configs request.Configs) error {
	stamp := time.Now().Add(-timeOf(configs, "retention.ms", 365*24*time.Hour) / 3 * 2)
	_, err := a.insist(ctx, func(ctx context.Context) error {
		client, err := a.open(kgo.DisableIdempotentWrite(), kgo.WithContext(ctx))
		if err != nil {
			return err
		}
		defer client.Close()
		return client.ProduceSync(ctx, &kgo.Record{Topic: a.topic, Partition: agedPartition, Key: []byte("aged"), Timestamp: stamp}).FirstErr()
	})
	if errors.Is(err, kerr.InvalidTimestamp) {
		a.env.Note("the operator cannot watch retention: the brokers refuse old timestamps")
		return nil
	}
	return err
}

// carry gives the topic every config of this release as its own, so that the next release finds
// those too that it has dropped.
func (a *actor) carry(ctx context.Context, configs request.Configs) {
	for _, c := range configs {
		if c.Value != nil && *c.Value != "" && c.Name != marker {
			_, _ = a.insist(ctx, a.configure(c.Name, *c.Value)) // the first look shows which it took
		}
	}
	ctx, cancel := context.WithTimeout(ctx, carryWithin)
	defer cancel()
	_, noGroup := a.insist(ctx, a.commitOffset(0))
	_, noTransaction := a.insist(ctx, a.begin)
	if a.old.offset = noGroup == nil; noGroup != nil || noTransaction != nil {
		a.env.LeaveOut("carry", "the operator carries no offset or no transaction: %v", cmp.Or(noGroup, noTransaction))
	}
}

func (a *actor) commitOffset(at int64) func(context.Context) error {
	var offsets kadm.Offsets
	offsets.AddOffset(a.topic, agedPartition, at, -1)
	return func(ctx context.Context) error { return a.admin.CommitAllOffsets(ctx, a.topic, offsets) }
}

// older keeps a transaction to one protocol, whatever an upgrade brings.
func older() kgo.Opt { return kgo.MaxVersions(kversion.V2_8_0()) }

func (a *actor) begin(ctx context.Context) error {
	configs, err := a.describe(ctx, kmsg.ConfigResourceTypeBroker, fmt.Sprint(a.watchers[0].node))
	if err != nil {
		return err
	}
	timeout := timeOf(configs, "transaction.max.timeout.ms", time.Hour)
	client, err := a.open(older(), kgo.TransactionalID(a.topic), kgo.TransactionTimeout(timeout), kgo.WithContext(ctx))
	if err != nil {
		return err
	}
	defer client.Close()
	a.old.until = time.Now().Add(timeout - 2*finishWithin)
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	record, err := client.ProduceSync(ctx, &kgo.Record{Topic: a.topic, Partition: openPartition, Key: []byte("open")}).First()
	if err == nil {
		producer := history.ProducerEpoch{ID: record.ProducerID, Epoch: record.ProducerEpoch}
		a.old.at, a.old.commit = record.Offset, request.EndTxn(a.topic, producer, true)
	}
	return err
}

// touchTopic has each release change the topic, as the run may end on the first again. The value is
// always the same, so a late try does no harm.
func (a *actor) touchTopic(ctx context.Context) {
	const key, value = "file.delete.delay.ms", "60001"
	c := history.ChangeOp{What: "change " + configOf(key), Sets: states{configOf(key): value}.list(), Due: true}
	if a.change(ctx, c, a.configure(key, value)) {
		delete(a.closed, c.What)
	}
}

func (a *actor) changeState(ctx context.Context) {
	due := func(what, of, value string, try func(context.Context) error) {
		a.change(ctx, history.ChangeOp{What: what + of, Sets: states{of: value}.list(), Due: true}, try)
	}
	due("change ", configOf(marker), lastMark, a.configure(marker, lastMark))
	if a.old.offset {
		due("move ", ofOffset, "1", a.commitOffset(1))
	}
	switch {
	case a.old.commit == nil:
	case time.Until(a.old.until) < settleWithin:
		a.env.Note("the operator's transaction is not committed: the run was too long for transaction.max.timeout.ms")
	default:
		due("commit ", ofTransaction, "committed", func(ctx context.Context) error {
			client, err := a.open(older())
			if err != nil {
				return err
			}
			defer client.Close()
			return request.Err(client.Request(ctx, a.old.commit))
		})
	}
}

func (w *watcher) readState(ctx context.Context, into states) error {
	start, err := w.offset(ctx, w.admin.ListStartOffsets, agedPartition)
	if into[ofLogStart] = fmt.Sprint(start); err != nil {
		return err
	}
	if w.old.offset {
		offsets, err := w.admin.FetchOffsets(ctx, w.topic)
		if err = errors.Join(err, offsets.Error()); err != nil {
			return err
		}
		// A coordinator of Kafka 3 that is resigning may have none for a moment.
		if o, has := offsets.Lookup(w.topic, agedPartition); has {
			into[ofOffset], w.missed = fmt.Sprint(o.At), 0
		} else if into[ofOffset], w.missed = "gone", w.missed+1; w.missed == 1 {
			return errors.New("the group has no offset")
		}
	}
	if into[ofTransaction] = cmp.Or(w.last[ofTransaction], "none"); w.old.commit != nil && time.Now().Before(w.old.until) {
		into[ofTransaction], err = w.transaction(ctx)
	}
	return err
}

func (w *watcher) offset(ctx context.Context, list func(context.Context, ...string) (kadm.ListedOffsets, error), partition int32) (int64, error) {
	offsets, err := list(ctx, w.topic)
	o, has := offsets.Lookup(w.topic, partition)
	if !has {
		return 0, errors.Join(errors.New("no offset is listed"), err)
	}
	return o.Offset, o.Err
}

func (w *watcher) transaction(ctx context.Context) (string, error) {
	if stable, err := w.offset(ctx, w.admin.ListCommittedOffsets, openPartition); err != nil || stable <= w.old.at {
		return "open", err
	}
	from := map[string]map[int32]kgo.Offset{w.topic: {openPartition: kgo.NewOffset().At(w.old.at)}}
	client, err := w.open(kgo.ConsumePartitions(from), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	if err != nil {
		return "", err
	}
	defer client.Close()
	switch records := client.PollRecords(ctx, 1).Records(); {
	case len(records) == 0:
		return "", errors.New("its partition cannot be read")
	case records[0].Attrs.IsControl():
		return "aborted", nil
	}
	return "committed", nil
}
