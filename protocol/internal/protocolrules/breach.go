package protocolrules

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
)

// BreachKind says in which way a rule is broken. Its values are kinds of the checker sequences.
type BreachKind string

// The kinds.
const (
	Refused    BreachKind = "refused"
	Unguarded  BreachKind = "unguarded"
	WrongValue BreachKind = "wrong-value"
	Unanswered BreachKind = "unanswered"
)

// Breach is a response that breaks a rule.
type Breach struct {
	Kind BreachKind
	// Signature is the same wherever one defect shows. It has no spaces.
	Signature   string
	Sentence    string
	Consequence clientharm.Consequence
	// MayPass says that it is a breach only if it lasts.
	MayPass bool
	// Grace is how much longer than other breaches it may last.
	Grace time.Duration
	// evenIfForgotten says that it is a breach even if a restart has dropped all members.
	evenIfForgotten bool
}

// IsOfDescription reports whether only a description is wrong. The clients then still know their
// state, so their sequence can go on. It takes nil too.
func (b *Breach) IsOfDescription() bool { return b != nil && b.Consequence == misleadsTool }

// Undecided is no breach. It ends a sequence, as the clients no longer know the server's state.
var Undecided = &Breach{}

// Unserved is the breach of a request that no coordinator has served, for as long as a client
// waits.
func Unserved(key kmsg.Key) *Breach {
	return &Breach{
		Kind:        Unanswered,
		Signature:   key.Name() + ":unserved",
		Sentence:    key.Name() + " gets no response, or only errors of a coordinator that is not ready",
		Consequence: clientharm.Consequence{Harm: clientharm.Hang, Sentence: "the group's clients retry without progress"},
	}
}

// expectation is what a request must get.
type expectation struct {
	accepted, refused bool   // neither: both are lawful
	situation         string // for a signature, as "rejoin"
	words             string // for a sentence, as "a member that rejoins with epoch 0"
}

var eitherWay = expectation{}

func mustAccept(situation, words string) expectation {
	return expectation{accepted: true, situation: situation, words: words}
}

func mustRefuse(situation, words string) expectation {
	return expectation{refused: true, situation: situation, words: words}
}

// judge compares the error code of a response with the expectation.
func (e expectation) judge(key kmsg.Key, code int16) *Breach {
	switch {
	case isAmong(code, ofSettings...):
		return Undecided
	case e.accepted && code != 0:
		name := clientharm.CodeName(code)
		return &Breach{
			Kind:        Refused,
			Signature:   fmt.Sprintf("%s:%s-for-%s", key.Name(), kerr.TypedErrorForCode(code).Message, e.situation),
			Sentence:    fmt.Sprintf("%s of %s is refused with %s", key.Name(), e.words, name),
			Consequence: clientharm.Consequence{Harm: clientharm.Failure, Sentence: "the client fails, or retries in vain"},
		}
	case e.refused && code == 0:
		return &Breach{
			Kind:        Unguarded,
			Signature:   fmt.Sprintf("%s:NONE-for-%s", key.Name(), e.situation),
			Sentence:    fmt.Sprintf("%s of %s succeeds, and should be refused", key.Name(), e.words),
			Consequence: clientharm.Consequence{Harm: clientharm.Data, Sentence: "two consumers may then read or commit the same records"},
		}
	}
	return nil
}

// ofSettings are the errors by which a server says that it lacks a feature, or has a limit.
var ofSettings = []*kerr.Error{
	kerr.UnsupportedAssignor, kerr.GroupMaxSizeReached, kerr.GroupAuthorizationFailed,
	kerr.TopicAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.InvalidSessionTimeout,
}

func isAmong(code int16, errs ...*kerr.Error) bool {
	return slices.ContainsFunc(errs, func(err *kerr.Error) bool { return err.Code == code })
}

// What wrong values do to clients.
var (
	readTwice    = clientharm.Consequence{Harm: clientharm.Data, Sentence: "two consumers read the same records"}
	wrongOffset  = clientharm.Consequence{Harm: clientharm.Data, Sentence: "a consumer repeats or skips records"}
	notRead      = clientharm.Consequence{Harm: clientharm.Hang, Sentence: "consumers wait for partitions, or read the wrong ones"}
	interrupted  = clientharm.Consequence{Harm: clientharm.Failure, Sentence: "consumers lose their partitions without a reason"}
	misleadsTool = clientharm.Consequence{Harm: clientharm.Failure, Sentence: "an admin client fails, or shows a wrong result"}
	wrongAccess  = clientharm.Consequence{Harm: clientharm.Failure, Sentence: "the ACLs are not those that the operator has set"}
)

func wrongValue(signature string, harm clientharm.Consequence, format string, args ...any) *Breach {
	return &Breach{Kind: WrongValue, Signature: signature, Sentence: fmt.Sprintf(format, args...), Consequence: harm}
}

// ifItLasts makes a breach one that may pass. It takes nil too.
func ifItLasts(b *Breach) *Breach {
	if b != nil && b != Undecided {
		b.MayPass = true
	}
	return b
}
