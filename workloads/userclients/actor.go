package userclients

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/kafka/clientlib"
	"soak/internal/node/machine"
	"soak/workloads/internal/groupinfo"
	"soak/workloads/workload"
)

const (
	partitions = 6
	lookEvery  = 200 * time.Millisecond
	// startLimit is how long faults wait for each client's first record. warmUp follows it.
	startLimit = 60 * time.Second
	warmUp     = 5 * time.Second
	// calmTime follows the warm-up without faults, so that there are latencies to compare with.
	calmTime = 15 * time.Second
	// createTry ends franz-go's own retries, which would hide a request that hangs.
	createTry = 15 * time.Second
	// finishLimit bounds each of three steps. They must fit into a workload's two minutes.
	finishLimit = 35 * time.Second
	// mostSending bounds the memory of the ledger, which has every record.
	mostSending = 2 * time.Hour
)

// actor runs one program for each library. They outlive Run, because Finish needs them.
type actor struct {
	*Settings
	env      *workload.Env
	admin    *kgo.Client
	topic    string
	ledger   *ledger
	programs map[string]*program // by library
	started  chan struct{}
}

// Actor implements workload.Acting.
func (s *Settings) Actor(env *workload.Env) (workload.Actor, error) {
	if len(env.Topics) == 0 {
		return nil, errors.New("it needs a test topic, whose replicas its own topic takes")
	}
	admin, err := env.NewClient()
	if err != nil {
		return nil, err
	}
	return &actor{
		Settings: s, env: env, admin: admin, topic: env.Prefix + "user-clients",
		ledger: newLedger(), programs: map[string]*program{}, started: make(chan struct{}),
	}, nil
}

// Started implements workload.Starting.
func (a *actor) Started() <-chan struct{} { return a.started }

// Run implements workload.Actor.
func (a *actor) Run(ctx context.Context) error {
	err := a.start(ctx)
	if err == nil && await(ctx, startLimit, func() bool { return a.ledger.all(func(c *client) bool { return c.hasWorked }) }) {
		workload.Sleep(ctx, warmUp)
	}
	a.ledger.endWarmUp(a.env.Now())
	if err == nil {
		workload.Sleep(ctx, calmTime)
	}
	close(a.started)
	if err == nil && workload.Sleep(ctx, mostSending) {
		a.env.LeaveOut("", "the user's clients have stopped after %s", mostSending)
		a.stopProducers()
	}
	return err
}

func await(ctx context.Context, limit time.Duration, isSo func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, machine.Stretch(limit))
	defer cancel()
	for !isSo() {
		if !workload.Sleep(ctx, lookEvery) {
			return false
		}
	}
	return true
}

func (a *actor) start(ctx context.Context) error {
	if err := a.createTopic(ctx); err != nil {
		a.env.LeaveOut("", "the user's clients have no topic: %v", err)
		return nil
	}
	// The proxy at a node's address encrypts and logs in for every client.
	addrs, _ := a.env.Access()
	bootstrap := strings.Join(slices.Compact(slices.Sorted(maps.Values(addrs))), ",")
	for _, name := range a.libraries() {
		library := a.Find(ctx, name, func(string, ...any) {})
		if library.Missing != "" {
			a.env.LeaveOut(name, "the library %s is left out: %s", name, library.Absence().Why)
			continue
		}
		arguments := []string{bootstrap, a.topic, fmt.Sprint(a.sendEvery().Microseconds()), fmt.Sprint(a.Smallest), fmt.Sprint(a.Largest)}
		arguments = slices.Concat(arguments, a.addClients(library, Producer, a.Producers), a.addClients(library, Consumer, a.Consumers))
		p, err := startProgram(library, arguments, func(report []string) { a.ledger.take(a.env.Now(), report) })
		if err != nil {
			return err
		}
		a.programs[name] = p
	}
	return nil
}

// addClients enters them into the ledger, and returns their arguments.
func (a *actor) addClients(library clientlib.Library, role Role, clients []Client) (arguments []string) {
	for i, c := range clients {
		tag := library.Name + "-" + string(role) + strconv.Itoa(i+1)
		described := history.UserClientOp{ClientGroup: history.ClientGroup{Library: library.Name, Version: library.Version}, Client: c.Name, Topic: a.topic}
		if role == Producer {
			described.Acks, described.Idempotent = c.acks(), c.isIdempotent(library.Name)
		}
		a.ledger.add(tag, described)
		arguments = append(arguments, clientArgument(role, tag, c.propertiesFor(library.Name, role, a.env.Prefix+tag)))
	}
	return arguments
}

// createTopic gives it the replicas of the first record topic, and the brokers' other defaults.
func (a *actor) createTopic(ctx context.Context) (err error) {
	replicas := cmp.Or(int16(len(a.env.Topics[0].ReplicasOf(0))), -1)
	await(ctx, startLimit, func() bool {
		try, cancel := context.WithTimeout(ctx, createTry)
		defer cancel()
		_, err = kadm.NewClient(a.admin).CreateTopic(try, partitions, replicas, nil, a.topic)
		if errors.Is(err, kerr.TopicAlreadyExists) { // an earlier try got no response
			err = nil
		}
		a.env.Retrying(err)
		return err == nil
	})
	return err
}

func (a *actor) stopProducers() {
	for _, p := range a.programs {
		p.stopProducers()
	}
}

// Finish implements workload.Actor.
func (a *actor) Finish(ctx context.Context) error {
	for name, p := range a.programs {
		if p.hasEnded() {
			a.env.LeaveOut(name, "the program of %s has ended by itself: %.300s", name, p.lastLine)
		}
	}
	a.stopProducers()
	await(ctx, finishLimit, func() bool { return a.ledger.all(func(c *client) bool { return c.isDone || !c.isProducer() }) })
	a.ledger.beginRead(a.env.Now())
	// A record with acks=1 counts as lost only if it has had the time to reach the high watermark.
	workload.Sleep(ctx, 2*time.Second)
	stored, err := a.readTopic(ctx)
	unread := ""
	if err != nil {
		unread = "the topic could not be read: " + err.Error()
	}
	await(ctx, finishLimit, func() bool { return a.ledger.all(func(c *client) bool { return c.lacks(stored) == 0 }) })
	for _, p := range a.ledger.operations(stored, unread) {
		now := a.env.Now()
		a.env.Record(&history.Operation{Client: p.Library, Node: -1, Invoke: now, Complete: now, Outcome: history.OK, Tagged: history.Tag(p)})
	}
	return nil
}

// readTopic counts each committed record.
func (a *actor) readTopic(ctx context.Context) (map[recordID]int, error) {
	ctx, cancel := context.WithTimeout(ctx, machine.Stretch(finishLimit))
	defer cancel()
	stored, unread := map[recordID]int{}, map[int32]int64{}
	if !await(ctx, finishLimit, func() bool {
		ends := groupinfo.Ends(ctx, kadm.NewClient(a.admin), history.TopicInfo{Name: a.topic, Partitions: partitions})
		for _, end := range ends {
			unread[end.Partition] = end.Offset
		}
		return ends != nil
	}) {
		return stored, errors.New("its high watermarks are unknown")
	}
	maps.DeleteFunc(unread, func(_ int32, end int64) bool { return end == 0 })
	reader, err := a.env.NewClient(
		kgo.ConsumeTopics(a.topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), kgo.FetchMaxWait(lookEvery),
	)
	if err != nil {
		return stored, err
	}
	defer reader.Close()
	for len(unread) > 0 && ctx.Err() == nil {
		reader.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			if r.Offset+1 >= unread[r.Partition] {
				delete(unread, r.Partition)
			}
			if words := bytes.SplitN(r.Value, []byte(" "), 3); len(words) == 3 && !r.Attrs.IsControl() {
				id, _ := parseRecordID(string(words[0]), string(words[1])) // a damaged record leaves the true one lost
				stored[id]++
			}
		})
	}
	if len(unread) > 0 {
		return stored, fmt.Errorf("%d partitions were not read to their ends within %s", len(unread), finishLimit)
	}
	return stored, nil
}

// Close implements workload.Actor.
func (a *actor) Close(context.Context) error {
	for _, p := range a.programs {
		p.close()
	}
	a.admin.Close()
	return nil
}
