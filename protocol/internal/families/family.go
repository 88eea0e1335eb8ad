package families

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Client sends the requests of one session, from one goroutine.
type Client interface {
	Brokers() []int32
	// Versions are those that the server lists.
	Versions(key kmsg.Key) (oldest, newest int16, listed bool)
	// Exchange sends a request once, in the version that it has.
	Exchange(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error)
	// Send sends it once, in the newest version up to that one. It also returns the response's
	// first error code, as a *kerr.Error.
	Send(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error)
	Disconnect(broker int32)
	Leader(ctx context.Context, p history.TopicPartition) (int32, error)
	Coordinator(ctx context.Context, keyType int8, key string) (int32, error)
}

// facts are what a server says of a family's objects. A fact that does not exist has no entry.
type facts map[string]string

// Values of an effect that no description has.
const (
	absent   = ""
	anyValue = "\x00" // the request leaves the value to the server
)

// effect is a fact that a request sets.
type effect struct{ key, value string }

// family is made anew for each session, so its functions may share state.
type family struct {
	// needs is the request without which the server lacks the family.
	needs kmsg.Key
	// open learns or makes what the rows need. It is retried, and may be nil.
	open func(context.Context) error
	// describe asks a broker. It returns an unfinishedError while a change is under way.
	describe func(ctx context.Context, broker int32) (facts, error)
	// routed says that describe finds its brokers itself, so it is called only once.
	routed bool
	// movesController says that its requests may cause an election.
	movesController bool
	roles           roles // of all its rows
	rows            []row
}

// row is one kind of request of a family.
type row struct {
	key kmsg.Key
	// oldest and newest bound its versions. A newest of 0 is no bound.
	oldest, newest int16
	to             route
	roles          roles
	groups         []string // that it may name; nil: the session's names
	// before makes the object that the request works on. It may be nil.
	before func(context.Context) error
	// effects lists the facts that the request sets if it is accepted. It is nil for a read.
	effects func(exchange) []effect
}

// route says which broker gets a request.
type route int

const (
	toAny         route = iota
	toLeader            // of the drawn partition
	toOwnLeader         // of ownPartition
	toOddLeader         // of oddPartition
	toTransaction       // the coordinator of the drawn group's name, as a transactional id
	toGroup             // the coordinator of the drawn group
	toFirstGroup        // that of the session's first name
)

// exchange is a request that was sent.
type exchange struct {
	broker int32
	group  string // the drawn one
	req    kmsg.Request
	resp   kmsg.Response // nil if there was none
	ack    kmsg.Response // nil unless all of the request was accepted
}

// effectsOf is for effects that follow from the request alone.
func effectsOf[R kmsg.Request](list func(R) []effect) func(exchange) []effect {
	return func(x exchange) []effect { return list(x.req.(R)) }
}

// unfinishedError is a change that has begun, and not yet ended.
type unfinishedError string

func (e unfinishedError) Error() string { return string(e) }

// impossibleError is a description that is wrong at once, however long one waits.
type impossibleError struct {
	request         kmsg.Key // whose response it is
	title, sentence string
}

func (e impossibleError) Error() string { return e.sentence }

// ErrNotOffered is wrapped by the error of a family that the server lacks.
var ErrNotOffered = errors.New("not offered")
