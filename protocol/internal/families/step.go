package families

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/english"
	"soak/internal/kafka/request"
	"soak/protocol/internal/show"
	"soak/protocol/search"
)

// step draws one request, sends it once, and records what its response promises.
func (s *Session) step(ctx context.Context, brokers []int32, isDisturbed bool) {
	r := pick(s.random, s.family.rows)
	d := &drawing{Rand: rand.New(rand.NewPCG(s.random.Uint64(), 0))}
	d.roles = []roles{r.roles, s.family.roles, s.commonRoles()}
	d.broker, d.partition, d.group = pick(d.Rand, brokers), d.Int32N(Partitions), pick(d.Rand, s.names)
	if r.groups != nil {
		d.group = pick(d.Rand, r.groups)
	}
	version, isListed := s.drawVersion(d, r)
	if !isListed {
		return
	}
	if err := s.prepare(ctx, d, r); err != nil {
		s.firstRefusal = cmp.Or(s.firstRefusal, err)
		return
	}
	if !slices.Contains(brokers, d.broker) {
		return
	}
	x := exchange{broker: d.broker, group: d.group, req: d.request(r.key, version)}
	resp, err := s.Exchange(ctx, x.broker, x.req)
	if ctx.Err() != nil {
		return
	}
	if d.oddFields != nil { // the server may close the connection after its response
		s.Disconnect(x.broker)
	}
	// A server may close the connection of a client that breaks the protocol.
	isTurnedAway := d.oddFields != nil && errors.Is(err, search.ErrClosed)
	switch {
	case err != nil && !isDisturbed && !isTurnedAway:
		s.accuse(Unanswered, x.req, d.oddFields, "is not answered ("+err.Error()+")")
	case err == nil && slices.Contains(request.Codes(resp), kerr.UnknownServerError.Code):
		s.accuse(UnknownError, x.req, d.oddFields, "gets UNKNOWN_SERVER_ERROR")
	}
	x.resp = resp
	came := outcomeOf(resp)
	s.count(x.req, came)
	if r.effects == nil {
		return
	}
	switch {
	case came == accepted:
		x.ack = resp
	case came == refused && isDisturbed: // see MovesController
		came = unclear
	case came != unanswered && d.oddFields == nil && s.firstRefusal == nil:
		s.firstRefusal = fmt.Errorf("%s gets %s", r.key.Name(), show.Code(request.Code(resp)))
	}
	s.record(r.effects(x), came, show.Request(x.req))
}

func (s *Session) record(effects []effect, came outcome, shown string) {
	s.ledger.record(effects, came, shown)
	if came != refused && len(effects) > 0 {
		s.lastChange = shown
		s.hasChanged = s.hasChanged || came == accepted
	}
}

// accuse keeps odd requests apart, so that whoever accepts their failure still sees that of an
// ordinary one.
func (s *Session) accuse(rule Rule, req kmsg.Request, oddFields []string, what string) {
	const mostNamed = 3
	name := kmsg.NameForKey(req.Key())
	breach := Breach{Rule: rule, Subject: name, Sentence: name + " " + what, Request: show.Request(req)}
	if oddFields != nil {
		fields := slices.Compact(slices.Sorted(slices.Values(oddFields)))
		breach.Subject = "odd " + name
		breach.Sentence = fmt.Sprintf("%s with odd %s %s", name, english.Some(fields, mostNamed), what)
		breach.OddFields = len(fields)
	}
	s.breaches = append(s.breaches, breach)
}

// Tallies count the drawn requests.
func (s *Session) Tallies() []search.Tally { return s.tallies }

func (s *Session) count(req kmsg.Request, came outcome) {
	one := search.Tally{Request: kmsg.NameForKey(req.Key()), Version: req.GetVersion(), Sent: 1, Compared: 1}
	switch came {
	case accepted:
		one.Succeeded = 1
	case unanswered:
		one.Unanswered, one.Compared = 1, 0
	default:
		one.Refused = 1
	}
	s.tallies = AddTallies(s.tallies, one)
}

// AddTallies sums them up by request and version, in that order.
func AddTallies(sums []search.Tally, more ...search.Tally) []search.Tally {
	for _, t := range more {
		at, isKnown := slices.BinarySearchFunc(sums, t, func(a, b search.Tally) int {
			return cmp.Or(cmp.Compare(a.Request, b.Request), cmp.Compare(a.Version, b.Version))
		})
		if !isKnown {
			sums = slices.Insert(sums, at, t)
			continue
		}
		sums[at].Sent += t.Sent
		sums[at].Succeeded += t.Succeeded
		sums[at].Refused += t.Refused
		sums[at].Unanswered += t.Unanswered
		sums[at].Compared += t.Compared
	}
	return sums
}

// drawVersion prefers the newest, which has the most fields.
func (s *Session) drawVersion(d *drawing, r row) (version int16, isListed bool) {
	oldest, newest, isListed := s.Versions(r.key)
	oldest, newest = max(oldest, r.oldest), min(newest, r.key.Request().MaxVersion())
	if r.newest > 0 {
		newest = min(newest, r.newest)
	}
	if !isListed || oldest > newest {
		return 0, false
	}
	if d.oneIn(2) {
		return newest, true
	}
	return oldest + int16(d.IntN(int(newest-oldest)+1)), true
}

// prepare makes what a row's request needs, and finds its broker.
func (s *Session) prepare(ctx context.Context, d *drawing, r row) (err error) {
	if r.before != nil {
		if err := r.before(ctx); err != nil {
			return err
		}
	}
	switch r.to {
	case toLeader:
		d.broker, err = s.Leader(ctx, s.partition(d.partition))
	case toOwnLeader:
		d.broker, err = s.Leader(ctx, s.partition(ownPartition))
	case toOddLeader:
		d.broker, err = s.Leader(ctx, s.partition(oddPartition))
	case toTransaction:
		d.broker, err = s.Coordinator(ctx, request.OfTransaction, d.group)
	case toFirstGroup:
		d.broker, err = s.Coordinator(ctx, request.OfGroup, s.names[0])
	case toGroup:
		d.broker, err = s.Coordinator(ctx, request.OfGroup, d.group)
	}
	return err
}

func (s *Session) partition(number int32) history.TopicPartition {
	return history.TopicPartition{Topic: s.Topic, Partition: number}
}

func (s *Session) sendToLeader(ctx context.Context, partition int32, req kmsg.Request) (kmsg.Response, error) {
	leader, err := s.Leader(ctx, s.partition(partition))
	if err != nil {
		return nil, err
	}
	return s.Send(ctx, leader, req)
}

func (s *Session) sendToCoordinator(ctx context.Context, keyType int8, key string, req kmsg.Request) (kmsg.Response, error) {
	coordinator, err := s.Coordinator(ctx, keyType, key)
	if err != nil {
		return nil, err
	}
	return s.Send(ctx, coordinator, req)
}
