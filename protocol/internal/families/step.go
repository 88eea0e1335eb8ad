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
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/request"
	"soak/internal/text/english"
	"soak/protocol/internal/show"
	"soak/protocol/search"
)

// step draws one request, and sends it. If it fails with odd fields, it is sent again without them.
func (s *Session) step(ctx context.Context, brokers []int32, isDisturbed bool) {
	r := pick(s.random, s.family.rows)
	source := rand.NewPCG(s.random.Uint64(), 0)
	d := &drawing{Rand: rand.New(source), source: source, fieldSeeds: map[string][]rand.PCG{}}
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
	failed := s.send(ctx, d, r, version, isDisturbed)
	// A change that hangs may hold up the next one on its object, so a repeat would prove nothing.
	if failed == nil || d.oddFields == nil || (failed.Rule == Unanswered && r.effects != nil) {
		return
	}
	if again := s.send(ctx, d.withoutOddFields(), r, version, isDisturbed); again != nil && again.Rule == failed.Rule {
		again.repeats = failed.failed
	}
}

// send draws a row's request, sends it once, and records what its response promises. It returns the
// breach if the request has failed.
func (s *Session) send(ctx context.Context, d *drawing, r row, version int16, isDisturbed bool) (failed *Breach) {
	x := exchange{broker: d.broker, group: d.group, req: d.request(r.key, version)}
	sent := d.sent(x.req)
	resp, err := s.Exchange(ctx, x.broker, x.req)
	if ctx.Err() != nil {
		return nil
	}
	if d.oddFields != nil { // the server may close the connection after its response
		s.Disconnect(x.broker)
	}
	// A server may close the connection of a client that breaks the protocol.
	isTurnedAway := d.oddFields != nil && errors.Is(err, search.ErrClosed)
	switch {
	case err != nil && !isDisturbed && !isTurnedAway:
		failed = s.accuse(sent, d.oddFields, err)
	case err == nil && slices.Contains(request.Codes(resp), kerr.UnknownServerError.Code):
		failed = s.accuse(sent, d.oddFields, nil)
	}
	x.resp = resp
	came := outcomeOf(resp)
	s.count(x.req, came)
	if resp != nil {
		sent.code = request.Code(resp)
	}
	if r.effects == nil {
		if came == accepted {
			s.noteSuccess(sent)
		}
		return failed
	}
	switch {
	case came == accepted:
		x.ack = resp
	case came == refused && isDisturbed: // see MovesController
		came = unclear
	case came != unanswered && d.oddFields == nil && s.firstRefusal == nil:
		s.firstRefusal = fmt.Errorf("%s gets %s", r.key.Name(), show.Code(sent.code))
	}
	s.record(r.effects(x), came, sent)
	return failed
}

func (s *Session) record(effects []effect, came outcome, by *sentRequest) {
	setsEachOnce := len(effects) > 0 && !setsAFactTwice(effects)
	if by != nil && setsEachOnce { // the repeat then does not explain a wrong fact
		by = new(*by)
		by.twice = ""
	}
	if by != nil && came == accepted && !s.ledger.hasAll(effects) {
		s.noteSuccess(by)
	}
	if by.oddly() != "" && came != refused {
		object := ObjectOf(by.req)
		s.oddChanges[object] = append(s.oddChanges[object], by)
	}
	s.ledger.record(effects, came, by)
	if came == refused || len(effects) == 0 {
		return
	}
	s.hasChanged = s.hasChanged || came == accepted
	s.lastChanges = append(s.lastChanges[max(0, len(s.lastChanges)+1-longestBurst):], by)
}

func setsAFactTwice(effects []effect) bool {
	keys := map[string]bool{}
	for _, e := range effects {
		keys[e.key] = true
	}
	return len(keys) < len(effects)
}

// accuse reports a request whose response was lost, or else has UNKNOWN_SERVER_ERROR. It keeps odd
// requests apart, so that whoever accepts their failure still sees that of an ordinary one.
func (s *Session) accuse(sent *sentRequest, oddFields []string, lost error) *Breach {
	const mostNamed = 3
	f := sent.facts()
	b := Breach{Rule: UnknownError, Subject: f.Request, Oddities: len(sent.oddities()), SentAt: sent.at}
	b.failed, b.earlierOdd = sent, s.oddChangesBefore(sent, s.clearedByResponse)
	b.Culprit = f.Request + sent.oddly()
	what := "gets " + kerr.UnknownServerError.Message
	f.Title = b.Culprit + " " + what
	f.Got, f.Received = kerr.UnknownServerError.Message, kerr.UnknownServerError.Message
	if f.Odd == "" { // an odd request may be due any refusal
		f.Due = show.Code(0)
	}
	if lost != nil {
		b.Rule, what = Unanswered, "is not answered ("+lost.Error()+")"
		f.Title = b.Culprit + " gets no response"
		f.Got, f.Due, f.Received = "", "", "no response ("+lost.Error()+")"
	}
	b.Sentence, b.Facts = f.Request+" "+what, f
	if oddFields != nil {
		fields := slices.Compact(slices.Sorted(slices.Values(oddFields)))
		b.Subject = "odd " + f.Request
		b.Sentence = fmt.Sprintf("%s with odd %s %s", f.Request, english.Some(fields, mostNamed), what)
	}
	s.breaches = append(s.breaches, b)
	return &s.breaches[len(s.breaches)-1]
}

// findHiddenOddity marks the failure of a request that ordinary clients would not meet. Either an
// odd request has spoiled its object, or only a version that they do not send fails.
func (s *Session) findHiddenOddity(b *Breach) {
	req := b.failed.req
	key := kmsg.Key(req.Key())
	_, newest, _ := s.Versions(key)
	isUnused := func(version int16) bool { return !clientharm.Sent(key, version, newest) }
	worksForClients := slices.ContainsFunc(s.tallies, func(t search.Tally) bool {
		return t.Request == key.Name() && t.Succeeded > 0 && !isUnused(t.Version)
	})
	isSpoiledForGood := b.Oddities == 0 && s.hasNotWorkedSince(b)
	if isSpoiledForGood || b.Rule == Unanswered { // a hang may end, as when the odd member leaves
		b.blame(b.earlierOdd)
	}
	if b.Oddities == 0 && isUnused(req.GetVersion()) && worksForClients {
		b.Facts.Odd = fmt.Sprint("version ", req.GetVersion())
		b.Oddities = 1
	}
}

// hasNotWorkedSince reports whether the breach's kind of request has never succeeded on its object
// since one of the odd changes (requests with unusual values) that came before the breach.
func (s *Session) hasNotWorkedSince(b *Breach) bool {
	uncleared := s.oddChangesBefore(b.failed, s.clearedByResponse)
	return slices.ContainsFunc(b.earlierOdd, func(odd *sentRequest) bool { return slices.Contains(uncleared, odd) })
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
