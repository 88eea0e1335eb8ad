package probe

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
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

	vanished    bool // the start of the log is gone, as after retention
	otherOffset bool // OffsetFetch has answered, but not with the expected offset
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
	f.unusable = true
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
	f := wrong("it answers %s", codeName(code))
	f.code = code
	switch err := kerr.TypedErrorForCode(code); err {
	case kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed:
		f.outcome, f.why = NotTested, "the user lacks a permission: "+err.Message
	case kerr.PolicyViolation:
		f.outcome, f.why = NotTested, "a policy of the server forbids it: "+err.Message
	case kerr.UnsupportedVersion:
		f.why, f.unusable = "it advertises the version, and answers "+err.Message, true
	case kerr.CorruptMessage: // a retry sends the same bytes
	default:
		f.passing = err.Retriable || err == kerr.ConcurrentTransactions
	}
	return f
}

func codeName(code int16) string {
	switch err := kerr.TypedErrorForCode(code); {
	case err == nil:
		return "NONE"
	case err.Code != code:
		return fmt.Sprintf("the unknown error code %d", code)
	default:
		return err.Message
	}
}

// has reports whether an error stands for one of these codes of a response.
func has(err error, codes ...*kerr.Error) bool {
	for _, c := range codes {
		if found(err).code == c.Code {
			return true
		}
	}
	return false
}

// refusedWith turns the end of a request that Kafka refuses into that of its check.
func refusedWith(err error, accepted string, codes ...*kerr.Error) error {
	switch {
	case err == nil:
		return wrong("%s", accepted)
	case has(err, codes...):
		return nil
	}
	return err
}
