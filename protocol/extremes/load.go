package extremes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/kafka/extreme"
)

// loadScript sends requests until it is done, or one has failed.
type loadScript func(*loadClient, context.Context) error

// loadPart uses one feature of the server. It makes its own topics, groups and ids.
type loadPart struct {
	name string
	// basic parts reach most settings. If one does not work, the other values were hardly tried.
	basic   bool
	offered func(*attempt) bool
	run     loadScript
	own     *extreme.Value // of the topic or group that it works on; nil if it has none
	number  int            // gives the parts of one name different draws
}

const (
	partRecords           = "records"
	partCleanups          = "cleanups"
	partDrawnWrites       = "drawn writes"
	partIdempotence       = "idempotence"
	partTransactions      = "transactions"
	partNewerTransactions = "newer transactions"
)

var loadParts = []loadPart{
	basicPart(partRecords, serves(kmsg.Produce), (*loadClient).useRecords),
	basicPart("offsets", serves(kmsg.OffsetCommit), (*loadClient).useOffsets),
	basicPart(partTransactions, serves(kmsg.EndTxn), (*loadClient).useOlderTransactions),
	part(partNewerTransactions, hasNewerTransactions, (*loadClient).useNewerTransactions),
	part(partIdempotence, serves(kmsg.InitProducerID), (*loadClient).useIdempotence),
	part("batch sizes", serves(kmsg.Produce), (*loadClient).useBatchSizes),
	part("compaction", serves(kmsg.Produce), (*loadClient).useCompaction),
	part(partCleanups, serves(kmsg.Produce), (*loadClient).useCleaner),
	part("topic changes", serves(kmsg.DeleteRecords), (*loadClient).useTopicChanges),
	part("classic groups", serves(kmsg.JoinGroup), inNewGroup((*loadClient).useClassicGroup)),
	part("consumer groups", hasConsumerGroups, inNewGroup((*loadClient).useConsumerGroup)),
	part("share groups", hasShareGroups, inNewGroup((*loadClient).useShareGroup)),
	part("tiered storage", func(a *attempt) bool { return a.Tiered }, (*loadClient).useTieredStorage),

	drawnWrites(0), drawnWrites(1), drawnWrites(2), drawnWrites(3),
	part("drawn consumer groups", hasConsumerGroups, withDrawnMembers((*loadClient).useConsumerGroup)),
	part("drawn share groups", hasShareGroups, withDrawnMembers((*loadClient).useShareGroup)),
}

var (
	hasConsumerGroups    = hasLevel("group.version", 1)
	hasShareGroups       = hasLevel("share.version", 1)
	hasNewerTransactions = hasLevel("transaction.version", 2)
)

// plainTwins name the part that uses the same feature in the plainest way. A server that refuses a
// part lacks its feature only if it refuses the twin too.
var plainTwins = map[string]string{
	partDrawnWrites:         partRecords,
	"batch sizes":           partRecords,
	partNewerTransactions:   partTransactions,
	"drawn consumer groups": "consumer groups",
	"drawn share groups":    "share groups",
}

// drawnTopics is the number of parts with drawn writes.
const drawnTopics = 4

func drawnWrites(number int) loadPart {
	p := part(partDrawnWrites, serves(kmsg.Produce), (*loadClient).useDrawnWrites)
	p.number = number
	return p
}

func part(name string, offered func(*attempt) bool, run loadScript) loadPart {
	return loadPart{name: name, offered: offered, run: run}
}

func basicPart(name string, offered func(*attempt) bool, run loadScript) loadPart {
	p := part(name, offered, run)
	p.basic = true
	return p
}

func serves(key kmsg.Key) func(*attempt) bool {
	return func(a *attempt) bool {
		_, served := a.versions[key]
		return served
	}
}

func hasLevel(feature string, level int16) func(*attempt) bool {
	return func(a *attempt) bool { return a.levels[feature] >= level }
}

func inNewGroup(use func(*loadClient, context.Context, string) error) loadScript {
	return func(c *loadClient, ctx context.Context) error {
		return c.asNewMembers(ctx, func() error { return use(c, ctx, c.newName("g")) })
	}
}

// partFailure is a part of the load that did not work.
type partFailure struct {
	loadPart
	err  error
	last kmsg.Request // that it has sent; may be nil
}

func (f partFailure) String() string { return fmt.Sprintf("%s (%v)", f.name, f.err) }

// offeredParts are those that the server can do with ordinary settings.
func (a *attempt) offeredParts() []loadPart {
	return slices.DeleteFunc(slices.Clone(loadParts), func(p loadPart) bool {
		return !p.offered(a) || slices.Contains(a.Without, p.name)
	})
}

// runParts runs parts of the load side by side. It notes their symptoms, and returns their other
// failures. With mayGiveUp, it does not wait for the others once a basic part has failed.
func (a *attempt) runParts(parent context.Context, parts []loadPart, mayGiveUp bool) []partFailure {
	ctx, giveUp := context.WithCancel(parent)
	defer giveUp()
	results := make([]partFailure, len(parts))
	var all sync.WaitGroup
	for i, p := range parts {
		all.Go(func() {
			c := a.newClient()
			defer c.close()
			c.own, c.random = p.own, a.randomFor(p.name, p.number)
			err := c.noteSymptom(ctx, p.run(c, ctx))
			if wasGivenUp := ctx.Err() != nil && parent.Err() == nil; !wasGivenUp {
				results[i] = partFailure{p, err, c.last}
			}
			if err != nil && p.basic && mayGiveUp {
				giveUp()
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(results, func(f partFailure) bool { return f.err == nil })
}

// noteSymptom records an error that is a symptom. It returns any other.
func (c *loadClient) noteSymptom(ctx context.Context, err error) error {
	s, isSymptom := errors.AsType[*symptom](err)
	if !isSymptom {
		return err
	}
	s.suspect = c.own
	c.note(ctx, s.shownBy(c.last))
	return nil
}

// mayFail is for requests that a limit may rightly refuse. It passes on only a symptom.
func mayFail(err error) error {
	if _, isSymptom := errors.AsType[*symptom](err); isSymptom {
		return err
	}
	return nil
}

// keep checks something that the server has acknowledged: now, and again after each restart.
func (c *loadClient) keep(ctx context.Context, name string, check loadScript) error {
	c.mu.Lock()
	c.promises = append(c.promises, loadPart{name: name, run: check, own: c.own})
	c.mu.Unlock()
	return check(c, ctx)
}

func (c *loadClient) keepRecords(ctx context.Context, l *writtenTopic) error {
	return c.keep(ctx, "old records", func(c *loadClient, ctx context.Context) error { return c.verify(ctx, l) })
}

// givesUp reports whether a value that applies to this client gives up a guarantee.
func (c *loadClient) givesUp(guarantee extreme.Guarantee) bool {
	return extreme.GivesUp(guarantee, c.applying()...)
}

// applying are the values of the nodes, and that of the client's own topic or group.
func (c *loadClient) applying() []extreme.Value {
	values := withScope(c.values, extreme.Broker, extreme.Cluster)
	if c.own != nil {
		values = append(values, *c.own)
	}
	return values
}

func withScope(values []extreme.Value, scopes ...extreme.Scope) []extreme.Value {
	return slices.DeleteFunc(slices.Clone(values), func(v extreme.Value) bool {
		return !slices.Contains(scopes, v.Scope)
	})
}

const (
	// shortPeriod is the small value of a period. A pause of the load outlasts it twice.
	shortPeriod = 500 * time.Millisecond
	// mostBatch bounds what the load writes at once. It is above Kafka's default limit.
	mostBatch = 2 << 20
)

// pause lets the server's short periods pass between two steps.
func pause(ctx context.Context) {
	_ = concurrent.Sleep(ctx, 2*shortPeriod+retryPause) // the next request sees the end of ctx
}

// sizesAroundLimits are just below, at and just above each value that counts bytes. For a huge
// limit it is the largest size of the load.
func (c *loadClient) sizesAroundLimits() []int {
	var sizes []int
	for _, v := range slices.Concat(c.applying(), c.Limits) {
		n, _ := v.Number()
		switch {
		case !v.IsSize() || n < 1:
		case n < mostBatch:
			sizes = append(sizes, int(n-1), int(n), int(n+1))
		default:
			sizes = append(sizes, mostBatch)
		}
	}
	slices.Sort(sizes)
	return slices.Compact(sizes)
}
