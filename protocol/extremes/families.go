package extremes

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/extreme"
	"soak/internal/kafka/request"
	"soak/protocol/internal/families"
)

const (
	// exploring is how long the families draw on a healthy cluster.
	exploring = 20 * time.Second
	// downtime outlasts the session of a broker that is away, so that others take over.
	downtime = 5 * time.Second
)

// FamilyValues reads the steps of a trial of request families. Without steps, it gives the seed to
// every family.
func FamilyValues(steps []string, seed uint64) ([]extreme.Value, error) {
	values, err := extreme.ParseAll(steps)
	if err != nil {
		return nil, err
	}
	for i, v := range values {
		_, isNumber := v.Number()
		isKnown := v.Scope == extreme.Family && slices.Contains(families.Names(), v.Key)
		if !isKnown || !isNumber {
			return nil, fmt.Errorf("%q: want family NAME=SEED, with one of %s", v, strings.Join(families.Names(), ", "))
		}
		if slices.ContainsFunc(values[:i], func(earlier extreme.Value) bool { return earlier.Key == v.Key }) {
			return nil, fmt.Errorf("%q: the family has a step already", v)
		}
	}
	if len(values) == 0 {
		for _, name := range families.Names() {
			values = append(values, extreme.Value{Scope: extreme.Family, Key: name, Text: fmt.Sprint(int64(seed))})
		}
	}
	return values, nil
}

func areFamilies(values []extreme.Value) bool { return len(withScope(values, extreme.Family)) > 0 }

// drawnFamily is a family's session in one attempt.
type drawnFamily struct {
	*families.Session
	value  extreme.Value
	client *loadClient
	topic  *writtenTopic // an ordinary writer uses its first partition
}

// runFamilies draws the families beside the ordinary load, and then while a broker is away. They
// and the server's background work are checked after that, and again after all nodes have
// restarted. It reports whether it has come to its end.
func (a *attempt) runFamilies(ctx context.Context) bool {
	var background []loadPart
	var load sync.WaitGroup
	if a.Restarts {
		load.Go(func() { background = a.workingBackground(ctx) })
	}
	all := a.openFamilies(ctx)
	defer a.closeFamilies(ctx, all)
	stopWriters := a.startWriters(ctx, all)
	defer stopWriters()
	load.Wait() // a family that ends background work must not pass for a server that lacks it

	parts := slices.DeleteFunc(a.offeredParts(), func(p loadPart) bool { return p.name == partCleanups })
	load.Go(func() { a.runParts(ctx, parts, false) }) // the server may lack a part; only its symptoms count
	eachFamily(all, func(f *drawnFamily) {
		if !f.MovesController() {
			f.Explore(ctx, exploring)
		}
	})
	load.Wait()
	for _, f := range all {
		if f.MovesController() {
			f.Explore(ctx, exploring/2)
		}
	}

	seed, _ := a.values[0].Number()
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	brokers := a.nodes.Brokers()
	check := func() {
		load.Go(func() { a.expectBackground(ctx, background) })
		a.checkFamilies(ctx, all)
		load.Wait()
	}
	if a.Restarts {
		if !a.disturbUnderFamilies(ctx, all, brokers[random.IntN(len(brokers))], brokerOutageOf(seed)) {
			return false
		}
		check()
	}
	stopWriters()
	if a.Restarts {
		if a.nodes.Stop(ctx, random.IntN(2) == 0) != nil || !a.startAgain(ctx) {
			return false
		}
		check()
	}
	for _, f := range all {
		a.promises = append(a.promises, loadPart{name: "old records", own: &f.value, run: func(c *loadClient, ctx context.Context) error {
			return c.verify(ctx, f.topic)
		}})
	}
	a.expectService(ctx, slices.Clone(a.promises), afterRestart)
	return true
}

func eachFamily(all []*drawnFamily, do func(*drawnFamily)) {
	var running sync.WaitGroup
	for _, f := range all {
		running.Go(func() { do(f) })
	}
	running.Wait()
}

// openFamilies returns those that the server has.
func (a *attempt) openFamilies(ctx context.Context) []*drawnFamily {
	a.unopened = map[extreme.Value]error{}
	var all []*drawnFamily
	for _, v := range a.values {
		all = append(all, &drawnFamily{value: v, client: a.newClient()})
	}
	eachFamily(all, func(f *drawnFamily) {
		if err := f.open(ctx); err != nil {
			f.client.close()
			a.mu.Lock()
			defer a.mu.Unlock()
			if errors.Is(err, families.ErrNotOffered) || isRefusal(err) {
				a.refused[f.value] = err
			} else {
				a.unopened[f.value] = err
			}
		}
	})
	return slices.DeleteFunc(all, func(f *drawnFamily) bool { return f.Session == nil })
}

func (f *drawnFamily) open(ctx context.Context) (err error) {
	c := f.client
	c.own = &f.value
	name, brokers := "soak-"+f.value.Key, c.nodes.Brokers()
	for _, replicas := range []int{len(brokers), 1} { // some servers keep only one copy
		f.topic, err = c.create(ctx, request.NewTopic(name, families.Partitions, int16(replicas)))
		if !isRefusal(err) {
			break
		}
	}
	if err != nil {
		return err
	}
	seed, _ := f.value.Number()
	f.Session, err = families.Open(ctx, families.Options{
		Client: familyClient{c}, Name: f.value.Key, Seed: uint64(seed), Topic: name, Patience: c.patience,
	})
	return err
}

// startWriters writes to the topic of each family. Whatever is acknowledged must stay.
func (a *attempt) startWriters(parent context.Context, all []*drawnFamily) (stop func()) {
	const every = 500 * time.Millisecond
	ctx, cancel := context.WithCancel(parent)
	var writers sync.WaitGroup
	writers.Go(func() {
		eachFamily(all, func(f *drawnFamily) {
			c := a.newClient()
			defer c.close()
			c.own = &f.value
			for concurrent.Sleep(ctx, every) == nil {
				_ = c.noteSymptom(ctx, c.write(ctx, f.topic, smallBatch)) // a fault or a change may refuse it
			}
		})
	})
	return func() {
		cancel()
		writers.Wait()
	}
}

// brokerOutage takes a broker away until the nodes are started again.
type brokerOutage func(a *attempt, ctx context.Context, broker int32) error

// brokerOutageOf lets the seeds take turns, so that a hunt's first two differ.
func brokerOutageOf(seed int64) brokerOutage {
	all := []brokerOutage{(*attempt).pauseBroker, (*attempt).killBroker, (*attempt).stopBroker}
	return all[uint64(seed)%uint64(len(all))]
}

func (a *attempt) killBroker(ctx context.Context, broker int32) error {
	return a.nodes.Stop(ctx, true, broker)
}

// stopBroker kills one that has no majority left to hand its work to.
func (a *attempt) stopBroker(ctx context.Context, broker int32) error {
	const majorityLeft = 3
	if len(a.nodes.Brokers()) < majorityLeft {
		return a.nodes.Stop(ctx, false, broker)
	}
	hasEnded, err := a.nodes.Shutdown(ctx, broker, max(a.strictPatience(), a.StopWithin))
	if err == nil && !hasEnded {
		a.note(ctx, hangingStop.seen("stop", "a node does not end after its stop signal"))
	}
	return err
}

// pauseBroker kills one that cannot be paused.
func (a *attempt) pauseBroker(ctx context.Context, broker int32) error {
	nodes, canPause := a.nodes.(interface {
		Pause(ctx context.Context, broker int32) error
	})
	if !canPause || len(a.nodes.Brokers()) == 1 {
		return a.killBroker(ctx, broker)
	}
	return nodes.Pause(ctx, broker)
}

// disturbUnderFamilies reports whether the broker runs again.
func (a *attempt) disturbUnderFamilies(ctx context.Context, all []*drawnFamily, broker int32, disturb brokerOutage) bool {
	restarted := make(chan struct{})
	var drawing sync.WaitGroup
	drawing.Go(func() { eachFamily(all, func(f *drawnFamily) { f.Disturb(ctx, broker, restarted) }) })
	pause(ctx)
	runs := disturb(a, ctx, broker) == nil && concurrent.Sleep(ctx, downtime) == nil && a.startAgain(ctx)
	close(restarted)
	drawing.Wait()
	return runs
}

// checkFamilies allows for the recovery after a restart.
func (a *attempt) checkFamilies(ctx context.Context, all []*drawnFamily) {
	eachFamily(all, func(f *drawnFamily) { f.Check(ctx, 2*a.strictPatience()) })
}

var rulesOfFamilies = map[families.Rule]*brokenRule{
	families.Undescribed:      undescribed,
	families.Impossible:       impossible,
	families.ChangedByRefusal: changedByRefusal,
	families.Unfinished:       unfinished,
	families.Unanswered:       noResponse,
	families.UnknownError:     unknownError,
}

// closeFamilies takes over what the sessions have seen. A crash does not void that.
func (a *attempt) closeFamilies(ctx context.Context, all []*drawnFamily) {
	for _, f := range all {
		f.client.close()
		a.tallies = families.AddTallies(a.tallies, f.Tallies()...)
		a.notes = append(a.notes, f.Notes()...)
		if refusal := f.Refusal(); refusal != nil && ctx.Err() == nil {
			a.refused[f.value] = refusal
		}
		for _, b := range f.Breaches() {
			s := rulesOfFamilies[b.Rule].seen(b.Subject, "%s", b.Sentence)
			s.suspect = &f.value
			s.facts, s.isDrawn = b.Facts, true
			s.culprit, s.oddities, s.sentAt, s.afterOdd = b.Culprit, b.Oddities, b.SentAt, b.AfterOdd
			a.note(context.WithoutCancel(ctx), s)
		}
	}
}

// familyClient implements families.Client.
type familyClient struct{ *loadClient }

func (c familyClient) Brokers() []int32 { return c.nodes.Brokers() }

func (c familyClient) Disconnect(broker int32) { c.disconnect(broker) }

func (c familyClient) Versions(key kmsg.Key) (oldest, newest int16, listed bool) {
	offered, listed := c.versions[key]
	return offered[0], offered[1], listed
}

func (c familyClient) Exchange(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	c.requests.Add(1)
	return c.exchange(ctx, broker, req)
}

func (c familyClient) Send(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if key := kmsg.Key(req.Key()); !serves(key)(c.attempt) {
		return nil, fmt.Errorf("%w: the server does not list %s", families.ErrNotOffered, key.Name())
	}
	resp, err := c.send(ctx, broker, req)
	if s, isSymptom := errors.AsType[*symptom](err); isSymptom {
		s.suspect = c.own
		c.note(ctx, s)
	}
	return resp, err
}

func (c familyClient) Leader(ctx context.Context, p history.TopicPartition) (int32, error) {
	return c.leaderOf(p)(ctx)
}

func (c familyClient) Coordinator(ctx context.Context, keyType int8, key string) (int32, error) {
	return c.coordinatorOf(keyType, key)(ctx)
}
