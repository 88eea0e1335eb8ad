package families

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/internal/concurrent"
	"soak/protocol/internal/show"
)

// Rule is what no server may do, whatever the request.
type Rule int

// The rules.
const (
	// Undescribed: a broker describes something else than was acknowledged.
	Undescribed Rule = iota
	// Impossible: a response contradicts the protocol, whatever was acknowledged.
	Impossible
	// ChangedByRefusal: a broker describes what the server has refused.
	ChangedByRefusal
	// Unfinished: a change does not end, or the objects can no longer be described.
	Unfinished
	// Unanswered: a request gets no response that can be read.
	Unanswered
	// UnknownError: a request gets UNKNOWN_SERVER_ERROR.
	UnknownError
)

// Breach is one break of a rule.
type Breach struct {
	Rule     Rule
	Subject  string // the request, or else the family
	Sentence string
	Facts    failure.Facts
	// Culprit names a request that has failed, as a title does. Oddities counts what was odd about it.
	Culprit  string
	Oddities int
	SentAt   time.Time
	// AfterOdd says that an ordinary request has failed on an object that an odd one had changed.
	AfterOdd bool

	failed     *sentRequest   // nil unless the breach is in its response
	repeats    *sentRequest   // has failed in the same way, with odd fields; nil if this is no repeat
	earlierOdd []*sentRequest // have changed the object since such a request last succeeded on it
	change     *sentRequest   // that is described wrongly; nil if none is known
}

const retryPause = 100 * time.Millisecond

// Check waits until all brokers describe what was acknowledged, and agree. If they do not, the
// session has a breach, and sends no further request.
func (s *Session) Check(ctx context.Context, patience time.Duration) {
	began := time.Now()
	unchanged, sentence := began, "" // since when the same thing has been wrong
	for pause := retryPause; !s.hasEnded; pause = min(pause+retryPause/2, time.Second) {
		breach := s.checkAll(ctx)
		if breach == nil || ctx.Err() != nil {
			return
		}
		if breach.Sentence != sentence {
			unchanged, sentence = time.Now(), breach.Sentence
		}
		isSteady := breach.Rule == Impossible || time.Since(unchanged) > patience
		if isSteady || time.Since(began) > 2*patience {
			if !isSteady { // the last look alone proves no wrong description
				breach.Rule, breach.Facts = Unfinished, s.unfinished("does not end", breach.Sentence)
			}
			s.end(*breach)
			return
		}
		_ = concurrent.Sleep(ctx, pause) // the next request sees the end of ctx
	}
}

func (s *Session) end(b Breach) {
	if b.Rule == Unfinished {
		b.change = s.likeliestCause()
	}
	b.blame(s.oddChangesBefore(b.change, s.clearedByCheck))
	s.breaches, s.hasEnded = append(s.breaches, b), true
}

func (s *Session) checkAll(ctx context.Context) *Breach {
	var first facts
	brokers := s.describers()
	for _, broker := range brokers {
		described, err := s.family.describe(ctx, broker)
		if breach := s.judge(broker, described, err); breach != nil {
			return breach
		}
		if broker == brokers[0] {
			first = described
		}
		for _, key := range slices.Sorted(maps.Keys(s.ledger)) {
			if first[key] != described[key] {
				sentence := fmt.Sprintf("broker %d describes %.200s as %s, and broker %d as %s",
					brokers[0], key, quoted(first[key]), broker, quoted(described[key]))
				f := s.wrongDescription(key, described[key])
				f.Title = "brokers disagree after " + wordings[s.Name].change + s.ledger[key].setBy.oddly()
				f.Received = sentence
				return &Breach{Rule: Undescribed, Subject: s.Name, Sentence: sentence, Facts: f, change: s.ledger[key].setBy}
			}
		}
	}
	s.ledger.narrow(first)
	maps.Copy(s.clearedByCheck, s.clearedByResponse)
	return nil
}

func (s *Session) describers() []int32 {
	if s.family.routed {
		return s.Brokers()[:1]
	}
	return s.Brokers()
}

func (s *Session) judge(broker int32, described facts, err error) *Breach {
	impossible, isImpossible := errors.AsType[impossibleError](err)
	_, isUnfinished := errors.AsType[unfinishedError](err)
	breach := &Breach{Rule: Unfinished, Subject: s.Name}
	switch {
	case isImpossible:
		return s.impossible(impossible)
	case isUnfinished:
		breach.Sentence, breach.Facts = err.Error(), s.unfinished("does not end", err.Error())
		return breach
	case err != nil:
		breach.Sentence = fmt.Sprintf("the server no longer describes its %s: %v", s.Name, err)
		breach.Facts = s.unfinished("makes "+wordings[s.Name].describer+" fail", err.Error())
		return breach
	}
	key, isWrong := s.ledger.firstWrong(described)
	if !isWrong {
		return nil
	}
	who := fmt.Sprint("broker ", broker)
	if len(s.describers()) == 1 { // it may be a gateway, which is not to blame
		who = "the server"
	}
	fact, value := s.ledger[key], described[key]
	seen := fmt.Sprintf("%s describes %.200s as %s", who, key, quoted(value))
	if refusal, wasRefused := fact.refusals[value]; wasRefused {
		breach.Rule, breach.Facts = ChangedByRefusal, refusal.facts()
		breach.change = refusal
		breach.Sentence = seen + ", which was refused"
		breach.Facts.Title = wordings[s.Name].change + refusal.oddly() + " is refused, but takes effect"
		breach.Facts.Got, breach.Facts.Due = show.Code(refusal.code), show.Code(0)
		breach.Facts.Received = breach.Facts.Got + ", but " + seen
		return breach
	}
	breach.Rule, breach.Facts = Undescribed, s.wrongDescription(key, value)
	if breach.Facts.Request != kmsg.Produce.Name() { // a wrong timestamp needs nothing odd
		breach.change = fact.setBy
	}
	breach.Sentence = fmt.Sprintf("%s, and by its responses that is %s", seen, quoted(fact.allowed...))
	return breach
}

func quoted(values ...string) string {
	var words []string
	for _, value := range slices.Compact(slices.Sorted(slices.Values(values))) {
		if value == absent {
			words = append(words, "absent")
		} else {
			words = append(words, fmt.Sprintf("%.80q", value))
		}
	}
	return strings.Join(words, " or ")
}
