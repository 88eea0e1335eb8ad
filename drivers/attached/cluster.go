package attached

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/drivers/owner"
	"soak/history"
	"soak/internal/concurrent"
	"soak/servers"
	"soak/servers/outside"
	"soak/workloads/connect"
	"soak/workloads/workload"
)

// Driver is the name under which runs on an attached cluster are recorded.
const Driver = "attached"

// TopicPrefix begins the name of every topic that Soak makes in an attached cluster. A run's id follows.
const TopicPrefix = "soak-"

// What follows a run's id in the names of its topics.
const (
	records = "records"
	scratch = "meta-" // and a number
)

// ErrRefused says that the run's topic could not be created, or not removed later: it exists, or the cluster does not allow it.
var ErrRefused = errors.New("nothing was written")

// Topic is what the run's topic is made like.
type Topic struct {
	Name       string
	Run        string // the id of the run that it is for
	Partitions int32
	Replicas   int16             // -1: the cluster's default
	Configs    map[string]string // of the topic; what is missing is the cluster's default
	Keep       bool              // leave it in the cluster at the end, and those of Uses
	Uses       Uses              // what else the load makes; PlanUses gives it

	prefix string // Rules.Prefix
}

func (t *Topic) naming() naming { return Rules{Prefix: t.prefix}.naming() }

// Scratch begins the names of the topics that the run creates and deletes all the time, where it is
// asked to.
func (t *Topic) Scratch() string { return t.naming().of(t.Run) + scratch }

// Hand breaks brokers, and mends them. The methods are those of chaos.Cluster.
type Hand interface {
	Inject(ctx context.Context, f chaos.Spec) ([]history.Evidence, error)
	Probe(ctx context.Context, id int) ([]history.Evidence, error)
	Heal(ctx context.Context, id int) ([]history.Evidence, error)
	HealAll(ctx context.Context) error
	Close(ctx context.Context) error
}

// Permit is the leave to break the cluster.
type Permit struct {
	Hand
	Before *State  // of all topics, when it was given
	AtOnce int     // brokers that may be away: the topics that suffer then are known
	Breaks *Breaks // as Assess allowed them; the guards check them again before each fault
}

// Cluster is the driver. It creates the topic at Start, watches every broker, and removes the topic at Close.
type Cluster struct {
	to      *connect.Cluster
	topic   Topic
	sink    servers.Sink
	permit  *Permit       // nil: nothing is broken
	stopper chaos.Stopper // nil: the brokers have no grace periods

	differs atomic.Pointer[[]string] // from the state before the run; nil: nobody could look. Set by Close
	added   atomic.Pointer[[]string] // internal topics that Kafka has created for the run

	admin  *kgo.Client
	polls  sync.WaitGroup
	broken atomic.Pointer[[]int32] // brokers of the present fault; nil: there is none

	mu      sync.Mutex // held by Start and Close: a topic that is being created cannot be removed yet
	created bool
	before  *State // what Close restores
	stop    context.CancelFunc
	closed  bool
	left    error // of Close
}

// inHaste is a time for Close in which a broker may not start again. The topic is removed beside
// that, and nothing is compared.
const inHaste = 30 * time.Second

// createWithin bounds the creation of the topic. A cluster without a controller answers after 30 s.
const createWithin = 40 * time.Second

// New prepares the driver. It connects to nothing yet. Without a permit it breaks nothing.
func New(to *connect.Cluster, topic Topic, permit *Permit, sink servers.Sink) (*Cluster, error) {
	admin, err := to.Client()
	if err != nil {
		return nil, fmt.Errorf("making an admin client: %w", err)
	}
	c := &Cluster{to: to, topic: topic, permit: permit, sink: sink, admin: admin}
	if permit != nil {
		c.stopper, _ = permit.Hand.(chaos.Stopper)
		c.before = permit.Before
	}
	return c, nil
}

// Capabilities is empty: the loop of this package knows what each broker bears.
func (c *Cluster) Capabilities() chaos.Capabilities { return chaos.Capabilities{} }

// Start creates the topic and begins to watch the brokers. It refuses a name that exists: the topic may be somebody else's.
func (c *Cluster) Start(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return errors.New("the run has ended")
	}
	topics, err := c.topic.naming().listTopics(ctx, c.admin)
	if err != nil {
		return fmt.Errorf("listing the topics: %w", err)
	}
	if slices.Contains(topics[c.topic.Run].names, c.topic.Name) {
		return c.topic.refusal(c.topic.Name, kerr.TopicAlreadyExists)
	}
	if err := c.removable(ctx, deletionEnabled); err != nil {
		return err
	}
	if err := c.awaitCoordinators(ctx); err != nil {
		return err
	}
	if err := owner.NoteTopic(c.topic.Run); err != nil {
		return err
	}
	if c.topic.prefix != "" {
		if err := owner.NotePrefix(c.topic.Run, c.topic.prefix); err != nil {
			return err
		}
	}
	// A request that is given up may still be carried out, after Close has found no topic to remove.
	whole, cancel := context.WithTimeout(context.WithoutCancel(ctx), createWithin)
	defer cancel()
	err = c.create(whole)
	if refused, answered := errors.AsType[*kerr.Error](err); err != nil && answered && refused != kerr.RequestTimedOut {
		return errors.Join(c.topic.refusal(c.topic.Name, err), owner.ForgetTopic(c.topic.Run))
	}
	c.created = true // or it may still be
	if err != nil {
		return fmt.Errorf("creating %s: %w", c.topic.Name, err)
	}
	if err := c.removable(whole, mayRemove); err != nil {
		return err
	}
	if err := allowed(whole, c.admin, c.topic.Name, kmsg.ACLOperationWrite, kmsg.ACLOperationRead); errors.Is(err, kerr.TopicAuthorizationFailed) {
		return c.topic.refusal(c.topic.Name, errUnusable) // each write would fail, as if the cluster did
	}
	watch, stop := context.WithCancel(context.Background())
	c.stop = stop
	outside.Follow(watch, &c.polls, c.to.Client, c.to.Brokers(), c.topic.Name, c.sink)
	if c.permit == nil {
		return nil
	}
	c.before = c.baseline(whole)
	return c.guard(watch)
}

// removable refuses a topic that fails a check of its removal, unless it is to be kept.
func (c *Cluster) removable(ctx context.Context, check func(context.Context, *kgo.Client, string) error) error {
	if c.topic.Keep {
		return nil
	}
	if err := check(ctx, c.admin, c.topic.Name); err != nil {
		return c.topic.refusal(c.topic.Name, fmt.Errorf("%w: %w", ErrUndeletable, err))
	}
	return nil
}

// guard starts the watches by which the loop begins and ends faults.
func (c *Cluster) guard(ctx context.Context) error {
	w := &topicsWatch{
		client: c.admin, brokers: c.to.Brokers(), broken: &c.broken, sink: c.sink, breaks: cmp.Or(c.permit.Breaks, &Breaks{}),
		sight: newTopicsSight(), harm: harmWatch{expected: names(c.permit.Before.Sufferers(c.permit.AtOnce))},
	}
	for _, name := range c.Added() { // the plan has announced them
		w.harm.expected[name] = true
	}
	if knows(c.to, kmsg.DescribeQuorum) {
		client, err := c.to.Client()
		if err != nil {
			return fmt.Errorf("making a client to watch the controllers: %w", err)
		}
		w.quorum = &quorumWatch{to: c.to, breaks: w.breaks, broken: &c.broken}
		c.polls.Go(func() { w.quorum.run(ctx, client) })
	}
	c.polls.Go(func() { w.run(ctx) })
	return nil
}

func names(topics []*TopicState) map[string]bool {
	of := map[string]bool{}
	for _, t := range topics {
		of[t.Name] = true
	}
	return of
}

func (t *Topic) configs() map[string]*string {
	configs := map[string]*string{}
	for name, value := range t.Configs {
		configs[name] = &value
	}
	return configs
}

// validate refuses a topic that the cluster says it would not create. Other errors are left to the
// creation.
func (c *Cluster) validate(ctx context.Context) error {
	answers, _ := kadm.NewClient(c.admin).ValidateCreateTopics(ctx, c.topic.Partitions, c.topic.Replicas, c.topic.configs(), c.topic.Name)
	if a := answers[c.topic.Name]; a.Err != nil && !kerr.IsRetriable(a.Err) {
		return c.topic.refusal(c.topic.Name, fmt.Errorf("%w: %s", a.Err, cmp.Or(a.ErrMessage, "it would not be created")))
	}
	return nil
}

func (c *Cluster) create(ctx context.Context) error {
	admin := kadm.NewClient(c.admin)
	admin.SetTimeoutMillis(30_000)
	made, err := admin.CreateTopic(ctx, c.topic.Partitions, c.topic.Replicas, c.topic.configs(), c.topic.Name)
	// Validations count against controller_mutation_rate too. The client waits as it is asked to.
	for errors.Is(err, kerr.ThrottlingQuotaExceeded) && concurrent.Sleep(ctx, time.Second) == nil {
		made, err = admin.CreateTopic(ctx, c.topic.Partitions, c.topic.Replicas, c.topic.configs(), c.topic.Name)
	}
	switch {
	case errors.Is(err, kerr.TopicAlreadyExists): // the client has asked again, because the first answer was lost
		return nil
	case made.ErrMessage != "":
		return fmt.Errorf("%w: %s", err, made.ErrMessage)
	}
	return err
}

// Addr implements chaos.Cluster.
func (c *Cluster) Addr(node int32) string {
	for _, b := range c.to.Brokers() {
		if b.ID == node {
			return b.Address
		}
	}
	return ""
}

var errGuest = errors.New("soak was not asked to break this cluster")

// Inject implements chaos.Cluster.
func (c *Cluster) Inject(ctx context.Context, f chaos.Spec) ([]history.Evidence, error) {
	if c.permit == nil {
		return nil, errGuest
	}
	c.broken.Store(&f.Nodes)
	return c.permit.Inject(ctx, f)
}

// GracePeriod implements chaos.Stopper.
func (c *Cluster) GracePeriod(f chaos.Spec) time.Duration {
	if c.stopper == nil {
		return 0
	}
	return c.stopper.GracePeriod(f)
}

// Forced implements chaos.Stopper.
func (c *Cluster) Forced(f chaos.Spec) bool { return c.stopper != nil && c.stopper.Forced(f) }

// Probe implements chaos.Cluster.
func (c *Cluster) Probe(ctx context.Context, id int) ([]history.Evidence, error) {
	if c.permit == nil {
		return nil, errGuest
	}
	return c.permit.Probe(ctx, id)
}

// Heal implements chaos.Cluster.
func (c *Cluster) Heal(ctx context.Context, id int) ([]history.Evidence, error) {
	if c.permit == nil {
		return nil, nil
	}
	evidence, err := c.permit.Heal(ctx, id)
	if err == nil {
		c.broken.Store(nil)
	}
	return evidence, err
}

// HealAll implements chaos.Cluster.
func (c *Cluster) HealAll(ctx context.Context) error {
	if c.permit == nil {
		return nil
	}
	return c.permit.HealAll(ctx)
}

// Differs says in what the cluster is not as it was before the run, and whether anybody could look.
// It is for after Close, also after one that was not waited for.
func (c *Cluster) Differs() (in []string, compared bool) {
	if found := c.differs.Load(); found != nil {
		return *found, true
	}
	return nil, false
}

// Close ends the watching, waits until a broken cluster is as it was, and removes what the run
// made.
func (c *Cluster) Close(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return c.left
	}
	c.closed = true
	if c.stop != nil {
		c.stop()
	}
	var mended error
	var removed chan error
	if c.permit != nil {
		if deadline, bounded := ctx.Deadline(); c.created && bounded && time.Until(deadline) < inHaste {
			removed = make(chan error, 1)
			go func() { removed <- c.remove(ctx) }()
		}
		mended = c.permit.Close(ctx)
		if c.created && removed == nil {
			if in, compared := restore(ctx, c.admin, c.before); compared {
				c.differs.Store(&in)
			}
		}
	}
	if c.created {
		err := error(nil)
		if removed != nil {
			err = <-removed
		} else {
			err = c.remove(ctx)
		}
		if err != nil {
			c.left = err
		} else if !c.topic.Keep { // of a kept topic the note stays, for soak clean
			c.left = owner.ForgetTopic(c.topic.Run)
		}
	}
	c.left = errors.Join(mended, c.left)
	c.admin.Close()
	c.polls.Wait()
	return c.left
}

// remove ends the run's transactions, and removes its groups and topics.
func (c *Cluster) remove(ctx context.Context) error {
	s, needs := newSweep(c.to, c.admin, c.topic.naming(), c.topic.Run), c.topic.Uses.needs
	s.groups = s.groups && slices.Contains(needs, workload.Groups)
	s.transactions = s.transactions && slices.Contains(needs, workload.Transactions)
	s.mayStay = c.topic.Keep
	if err := s.then(ctx, c.removeTopics); err != nil {
		what := "topics"
		if len(needs) > 0 {
			what = "topics, groups or transactions"
		}
		return fmt.Errorf("%s of this run are left in the cluster: %w", what, err)
	}
	return nil
}

// removeTopics removes the run's topic, and what is left of those that its load created.
func (c *Cluster) removeTopics(ctx context.Context) error {
	if c.topic.Keep {
		return nil
	}
	topics, err := c.topic.naming().listTopics(ctx, c.admin)
	if err != nil {
		return fmt.Errorf("listing the topics: %w", err)
	}
	names := topics[c.topic.Run].names
	for _, name := range append([]string{c.topic.Name}, c.topic.Uses.Topics...) {
		if !slices.Contains(names, name) { // it may just have been created
			names = append(names, name)
		}
	}
	return Remove(ctx, c.admin, names...)
}
