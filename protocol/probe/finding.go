package probe

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/internal/kafka/clientharm"
	"soak/protocol/internal/gotest"
	"soak/protocol/internal/rawconn"
	"soak/protocol/internal/show"
)

// finding is the error of a check that does not end in Works.
type finding struct {
	outcome Outcome
	why     string
	code    int16    // of the response, if that is the reason
	step    *finding // of a step that only prepared the check

	passing  bool // a retry may end it
	lasted   bool // it was passing, and has lasted for the whole timeout
	silent   bool // no response came
	closed   bool // the server ended the connection
	unusable bool // no client can use this version of the request
	unsent   bool // no connection was made
	crashes  bool // the request was held back, as it has crashed a node
	reported bool // that crash is the result of this check
	once     bool // the check has worked when it was repeated alone
	noGoTest bool // the steps of a Go test cannot show it

	vanished    bool // the start of the log is gone, as after retention
	otherOffset bool // OffsetFetch has answered, but not with the expected offset

	behind         string // see Result.Behind
	behindVersions []int16

	unreadable bool
	accepted   bool                   // the request has succeeded
	refusals   []int16                // of which Kafka gives one, the usual first; nil: it succeeds
	effect     clientharm.Consequence // where no code or field says it
	field      *wrongField
	expect     *gotest.Expect // instead of a wrong value
	facts      failure.Facts  // those that follow from nothing else
	offset     *int64         // of the record that the finding is about
}

// inField names the wrong value of the response to a request.
func (f *finding) inField(request kmsg.Key, name string, deviation clientharm.Deviation) *finding {
	f.field = &wrongField{request, name, deviation}
	return f
}

// so adds what the response does to clients.
func (f *finding) so(effect clientharm.Consequence) *finding {
	f.effect = effect
	return f
}

// whereKafka adds what a test should expect of the trial's last response.
func (f *finding) whereKafka(expect gotest.Expect) *finding {
	f.expect = &expect
	return f
}

// after names the request whose wrong response keeps a check from being tested.
func (f *finding) after(request kmsg.Key) *finding {
	f.behind = request.Name()
	return f
}

// at names the record. The expectation is then about the Fetch that should have given it.
func (f *finding) at(offset int64) *finding {
	f.offset = &offset
	return f
}

func (f *finding) Error() string { return f.why }

func wrong(format string, args ...any) *finding {
	return &finding{outcome: Wrong, why: fmt.Sprintf(format, args...)}
}

// passing is wrong only if it lasts: brokers learn of a change one after the other.
func passing(format string, args ...any) *finding {
	f := wrong(format, args...)
	f.passing = true
	return f
}

func unreadable(format string, args ...any) *finding {
	f := wrong("the response is unreadable: "+format, args...)
	f.unusable, f.unreadable = true, true
	if rawconn.OnlyExtraBytes(f) {
		f.effect = clientharm.OfExtraBytes()
	}
	return f
}

func unoffered(format string, args ...any) *finding {
	return &finding{outcome: NotOffered, why: fmt.Sprintf(format, args...)}
}

func differs(why string) *finding { return &finding{outcome: Differs, why: why} }

func untested(format string, args ...any) *finding {
	return &finding{outcome: NotTested, why: fmt.Sprintf(format, args...)}
}

// found is what an error says about the server.
func found(err error) *finding {
	if err == nil {
		return &finding{outcome: Works}
	}
	if f, is := errors.AsType[*finding](err); is {
		return f
	}
	return untested("%v", err)
}

// needed is for a step that only prepares a check. Its failure is not that of the check.
func needed(step string, err error) error {
	if f := found(err); f.outcome == Wrong {
		return &finding{outcome: NotTested, why: step + " failed: " + f.why, lasted: f.lasted, silent: f.silent, step: f}
	}
	return err
}

// refusal is the finding for an error code that the check did not expect; nil for 0.
func refusal(code int16) error {
	if code == 0 {
		return nil
	}
	f := wrong("it answers %s", show.Code(code))
	f.code = code
	switch err := kerr.TypedErrorForCode(code); err {
	case kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed:
		f.outcome, f.why = NotTested, "the user lacks a permission: "+err.Message
	case kerr.PolicyViolation:
		f.outcome, f.why = NotTested, "a policy of the server forbids it: "+err.Message
	case kerr.UnsupportedVersion:
		f.why, f.unusable = "it advertises the version, and answers "+err.Message, true
	case kerr.CorruptMessage: // a retry sends the same bytes
	default: // whether clients would retry it too is judged when it has passed
		f.passing = err.Retriable || err == kerr.ConcurrentTransactions
	}
	return f
}

// has reports whether an error stands for one of these codes of a response.
func has(err error, codes ...*kerr.Error) bool {
	return slices.ContainsFunc(codes, func(c *kerr.Error) bool { return c.Code == found(err).code })
}

// refusedWith turns the end of a request that Kafka refuses into that of its check.
func refusedWith(err error, accepted string, codes ...*kerr.Error) error {
	switch {
	case err == nil:
		err = wrong("%s", accepted)
		found(err).accepted = true
	case has(err, codes...):
		return nil
	}
	return insteadOf(err, codes...)
}

// insteadOf adds the codes with which Kafka refuses the request.
func insteadOf(err error, codes ...*kerr.Error) error {
	f := found(err)
	for _, c := range codes {
		f.refusals = append(f.refusals, c.Code)
	}
	return err
}
