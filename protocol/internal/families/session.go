package families

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/internal/concurrent"
	"soak/protocol/search"
)

// Partitions is how many the topic of a session has. The caller may write to the first one.
const Partitions = 3

const (
	// mostBursts ends an exploration of a quick family before its time.
	mostBursts = 60
	// longestBurst is how many requests may come between two checks. They meet unfinished changes.
	longestBurst = 3
	// waitMillis is the timeout in each request that has one.
	waitMillis = 3000
)

// Options say what a session draws.
type Options struct {
	Client
	Name  string // one of Names
	Seed  uint64
	Topic string // only this session uses it
	// Patience is how long a healthy server may take to describe a change.
	Patience time.Duration
}

// Session is one family on one set of nodes.
type Session struct {
	Options
	family family
	names  []string // of its groups, users and other objects
	random *rand.Rand

	ledger      ledger
	lastChanges []*sentRequest // at most a burst
	breaches    []Breach
	notes       []string
	tallies     []search.Tally
	hasEnded    bool // its ledger is wrong, so nothing further can be judged

	// oddChanges has the odd requests that may have changed each object, in their order.
	oddChanges map[string][]*sentRequest
	// A response clears them for the failure of a request. A wrong description also needs a check.
	clearedByResponse, clearedByCheck cleared

	hasChanged   bool
	firstRefusal error // of an ordinary change
}

// Open returns a session whose brokers agree on all of its facts.
func Open(ctx context.Context, o Options) (*Session, error) {
	s := &Session{Options: o, ledger: ledger{}}
	s.oddChanges = map[string][]*sentRequest{}
	s.clearedByResponse, s.clearedByCheck = cleared{}, cleared{}
	s.reseed("names")
	style := pick(s.random, nameStyles)
	s.names = []string{o.Topic + "-a" + style, o.Topic + "-b" + style}
	s.family = table[o.Name](s)
	if _, _, listed := o.Versions(s.family.needs); !listed {
		return nil, fmt.Errorf("%w: the server does not list %s", ErrNotOffered, s.family.needs.Name())
	}
	deadline := time.Now().Add(o.Patience)
	for {
		err := s.openOnce(ctx)
		code, hasCode := errors.AsType[*kerr.Error](err)
		switch {
		case err == nil:
			return s, nil
		case errors.Is(err, ErrNotOffered):
			return nil, err
		case hasCode && !code.Retriable:
			return nil, fmt.Errorf("%w: %w", ErrNotOffered, err)
		case time.Now().After(deadline) || concurrent.Sleep(ctx, retryPause) != nil:
			return nil, err
		}
	}
}

func (s *Session) openOnce(ctx context.Context) error {
	if s.family.open != nil {
		if err := s.family.open(ctx); err != nil {
			return err
		}
	}
	var first facts
	for i, broker := range s.describers() {
		described, err := s.family.describe(ctx, broker)
		if err != nil {
			return err
		}
		if i > 0 && !maps.Equal(first, described) {
			return errors.New("the brokers disagree before the first change")
		}
		first = described
	}
	s.ledger = ledgerOf(first)
	return nil
}

// reseed makes the draws of a stage independent of how far the one before has come.
func (s *Session) reseed(stage string) {
	s.random = rand.New(rand.NewPCG(s.Seed, uint64(crc32.ChecksumIEEE([]byte(s.Name+stage)))))
}

// MovesController says that no other session may explore beside this one. A broker forwards a
// request again after an election, and the refusal of that copy does not undo the first.
func (s *Session) MovesController() bool { return s.family.movesController }

// Breaches are those so far. The failure of an odd request is left out if its repeat shows that it
// needs no odd field.
func (s *Session) Breaches() []Breach {
	breaches := slices.Clone(s.breaches)
	needlesslyOdd := map[*sentRequest]bool{}
	for i := range breaches {
		b := &breaches[i]
		if b.failed != nil {
			s.findHiddenOddity(b)
		}
		if b.repeats != nil && !b.AfterOdd {
			needlesslyOdd[b.repeats] = true
		}
	}
	return slices.DeleteFunc(breaches, func(b Breach) bool { return needlesslyOdd[b.failed] })
}

// Notes say what the session has left out.
func (s *Session) Notes() []string { return s.notes }

// Refusal is why the family has tested nothing. It is nil if the server has accepted a change, or
// has responded to a family that only reads.
func (s *Session) Refusal() error {
	changes := slices.ContainsFunc(s.family.rows, func(r row) bool { return r.effects != nil || r.before != nil })
	if s.hasChanged || !changes && len(s.tallies) > 0 {
		return nil
	}
	return cmp.Or(s.firstRefusal, errors.New("the server has accepted none of its requests"))
}

// Explore sends bursts of requests to a healthy cluster, and checks after each.
func (s *Session) Explore(ctx context.Context, length time.Duration) {
	s.reseed("explore")
	deadline := time.Now().Add(length)
	for range mostBursts {
		if s.hasEnded || ctx.Err() != nil || time.Now().After(deadline) {
			return
		}
		for range 1 + s.random.IntN(longestBurst) {
			s.step(ctx, s.Brokers(), false)
		}
		s.Check(ctx, s.Patience)
	}
}

// Disturb sends requests to the other brokers while one is down or restarts, until stop is closed.
// Check judges them afterwards.
func (s *Session) Disturb(ctx context.Context, down int32, stop <-chan struct{}) {
	const pause = 300 * time.Millisecond
	s.reseed("disturb")
	running := slices.DeleteFunc(slices.Clone(s.Brokers()), func(b int32) bool { return b == down })
	for !s.hasEnded && len(running) > 0 && concurrent.Sleep(ctx, pause) == nil {
		select {
		case <-stop:
			return
		default:
			s.step(ctx, running, true)
		}
	}
}
