package inspect

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/text/english"
	"soak/workloads/connect"
)

// Bounds of one request. Brokers forward some of them to the controller. While they reach none, they do
// not answer.
const (
	answerWithin  = 8 * time.Second
	forwardWithin = 3 * time.Second
	forwardedBy   = 2 // brokers that are asked at most
)

func forwarded(key int16) bool {
	return key == int16(kmsg.DescribeQuorum) || key == int16(kmsg.ListPartitionReassignments) || key == int16(kmsg.CreateTopics)
}

// Look asks the cluster's brokers, and judges their answers. It fails only if no broker lists the
// topics: everything else that is missing becomes a gap in the report.
func Look(ctx context.Context, cluster *connect.Cluster) (*Report, error) {
	k := &kafka{Cluster: cluster}
	for _, client := range []**kgo.Client{&k.client, &k.forward} {
		c, err := cluster.Client(kgo.RequestRetries(2))
		if err != nil {
			return nil, fmt.Errorf("preparing questions to the cluster: %w", err)
		}
		defer c.Close()
		*client = c
	}
	l := &looker{asker: k}
	l.c.certificates = map[int32]*x509.Certificate{}
	for _, b := range cluster.Brokers() {
		if err := cluster.Unreached()[b.ID]; err != nil {
			l.c.silent = append(l.c.silent, silent{b.ID, err})
			continue
		}
		l.c.certificates[b.ID] = cluster.FirstToExpire(b)
		l.c.brokers = append(l.c.brokers, Broker{ID: b.ID, Address: b.Advertised, Rack: b.Rack, Release: cluster.Release(b.ID)})
	}
	r, err := l.look(ctx)
	if err != nil {
		return nil, err
	}
	r.Cluster = cluster.ID()
	return r, nil
}

// asker sends requests to brokers. Tests answer them themselves.
type asker interface {
	ask(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error)
	// Version returns the newest version of a request that a broker knows.
	Version(broker int32, key kmsg.Key) (newest int16, ok bool)
}

type kafka struct {
	*connect.Cluster
	client  *kgo.Client
	forward *kgo.Client // for requests that are forwarded: a broker answers each connection in order
}

func (k *kafka) ask(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	client, within := k.client, answerWithin
	if forwarded(req.Key()) {
		client, within = k.forward, forwardWithin
	}
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	return client.Broker(int(broker)).RetriableRequest(ctx, req)
}

// looker collects the answers. Its parts run at the same time.
type looker struct {
	asker
	controller int32 // as Metadata names it; -1 with KRaft
	mu         sync.Mutex
	c          cluster
	gaps       []Gap
	open       opened
}

func (l *looker) look(ctx context.Context) (*Report, error) {
	if err := l.askTopics(ctx); err != nil {
		return nil, err
	}
	var asked sync.WaitGroup
	for _, part := range []func(context.Context){l.askHidden, l.askQuorum, l.askMoving, l.askDefaults, l.askTopicSettings, l.askDisks, l.askFeatures} {
		asked.Go(func() { part(ctx) })
	}
	asked.Wait()
	l.askOpen(ctx) // reads the topics, which the parts above fill in
	l.askHanging(ctx)
	l.askRetention(ctx)
	l.askSharedAddresses(ctx)
	l.askController(ctx)
	l.noteRelease()
	l.c.noteTargets()
	l.askPlaces(ctx)
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("inspecting the cluster: %w", err)
	}
	if l.c.redpanda {
		l.adaptToRedpanda()
	}
	return l.report(), nil
}

func (l *looker) noteRelease() {
	c := &l.c
	for i, b := range c.brokers { // during an upgrade the oldest counts
		var r release
		if _, err := fmt.Sscanf(b.Release, "%d.%d", &r.major, &r.minor); err == nil && (i == 0 || r.before(c.release.major, c.release.minor)) {
			c.release = r
		}
	}
}

func (l *looker) report() *Report {
	c := &l.c
	r := &Report{Redpanda: c.redpanda, Release: c.release.String(), Brokers: c.brokers, Away: append([]int32{}, c.away()...), Controller: l.controller, Topics: len(c.topics), Voters: []int32{}}
	for _, t := range c.topics {
		r.Partitions += len(t.partitions)
	}
	if c.quorum != nil {
		r.Controller, r.Voters = c.quorum.Leader, c.quorum.Voters
		l.separateControllers()
	}
	l.unknownRacks()
	if unlisted := c.where(func(t *topic) bool { return t.replicas() == 0 }); len(unlisted) > 0 {
		l.gap("the replicas of "+english.Count(len(unlisted), "topic"), "the server lists none, so it alone knows how safe their records are", "")
	}
	r.Findings, r.Moves, r.Domains = c.judge(), c.moves(), c.domains()
	slices.SortFunc(l.gaps, func(a, b Gap) int { return cmp.Compare(a.What, b.What) })
	r.Gaps = append([]Gap{}, l.gaps...)
	r.Rules = l.rules(r.Findings)
	r.Unjudged = l.unjudged(r.Rules)
	r.ACLWarning = c.aclWarning(r.Gaps)
	return r
}

func (l *looker) gap(what, why, needs string) { l.addGap(Gap{What: what, Why: why, Needs: needs}) }

func (l *looker) addGap(g Gap) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Contains(l.gaps, g) {
		l.gaps = append(l.gaps, g)
	}
}

// gapOf notes why a question has no answer.
func (l *looker) gapOf(what string, err error, needs string) {
	switch {
	case errors.Is(err, kerr.ClusterAuthorizationFailed), errors.Is(err, kerr.TopicAuthorizationFailed), errors.Is(err, kerr.TransactionalIDAuthorizationFailed),
		errors.Is(err, kerr.GroupAuthorizationFailed):
		l.gap(what, "permission is missing", needs)
	case errors.Is(err, context.DeadlineExceeded):
		l.addGap(Gap{What: what, Why: "no answer in time", failed: true})
	default:
		l.addGap(Gap{What: what, Why: err.Error(), failed: true})
	}
}

// known reports whether any broker knows a request.
func (l *looker) known(key kmsg.Key) bool {
	return slices.ContainsFunc(l.c.brokers, func(b Broker) bool { _, ok := l.Version(b.ID, key); return ok })
}

// requestFunc makes a function a kmsg.Requestor.
type requestFunc func(context.Context, kmsg.Request) (kmsg.Response, error)

func (f requestFunc) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	return f(ctx, req)
}

// broker sends requests to one broker.
func (l *looker) broker(id int32) kmsg.Requestor {
	return requestFunc(func(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
		return l.ask(ctx, id, req)
	})
}

// anyBroker sends requests to one broker after the other, until one responds.
func (l *looker) anyBroker() kmsg.Requestor { return requestFunc(l.askInTurn) }

func (l *looker) askInTurn(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	err, asked := errors.New("no broker knows this request"), 0
	for _, b := range l.c.brokers {
		if _, ok := l.Version(b.ID, kmsg.Key(req.Key())); !ok || asked == forwardedBy && forwarded(req.Key()) {
			continue
		}
		asked++
		var resp kmsg.Response
		if resp, err = l.ask(ctx, b.ID, req); err == nil || ctx.Err() != nil {
			return resp, err
		}
	}
	return nil, err
}

// eachBroker asks all brokers that know a request at the same time.
func (l *looker) eachBroker(key kmsg.Key, ask func(broker int32)) {
	var asked sync.WaitGroup
	for _, b := range l.c.brokers {
		if _, ok := l.Version(b.ID, key); ok {
			asked.Go(func() { ask(b.ID) })
		}
	}
	asked.Wait()
}
