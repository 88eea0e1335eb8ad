package gotest

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// lastStep writes the step that the expectation is about.
func (w *stepWriter) lastStep(s *Step) string {
	e := w.Expect
	getsResponse := s.Collect != nil || s.Request != nil && !unacknowledged(s.Request)
	switch {
	case !getsResponse && (e.That == Survives || e.That == Responds):
		return w.surviving(w.step(s))
	case s.Request == nil && s.Collect == nil:
		return w.fail("the expectation needs a request")
	}
	// call needs a response, and try gives an error for none.
	var call, try string
	if s.Collect != nil {
		held := w.heldName(s.Collect)
		call, try = "collect(t, "+held+")", "outcome("+held+")"
	} else {
		arguments := w.arguments(s, w.finalCodes())
		call, try = "call(t, "+arguments+")", "exchange("+arguments+")"
	}
	switch e.That {
	case HeldBack:
		return w.heldBack(s)
	case Responds:
		return w.surviving(call)
	case Survives:
		return w.surviving(try)
	}
	asked := cmp.Or(s.Collect, s)
	if asked.Request == nil {
		return "" // heldName has failed
	}
	read := fmt.Sprintf("resp := %s.(%T)\n", call, asked.Request.ResponseKind())
	if s.Request != nil && onlyReads(s.Request) {
		return "eventually(t, func() error {\n" + read + "return " + w.comparison(asked) + "\n})"
	}
	return read + "check(t, " + w.comparison(asked) + ")"
}

// finalCodes are not retried, as a correct server may give them here.
func (w *stepWriter) finalCodes() []int16 {
	e := w.Expect
	if e.That == Code {
		return e.Codes
	}
	if v := reflect.ValueOf(e.Value); e.Path.field() == "ErrorCode" && v.CanInt() && !e.Not {
		return []int16{int16(v.Int())}
	}
	return nil
}

func (w *stepWriter) surviving(step string) string {
	return "before := needBrokers(t, 1)\n" + step + "\ncheck(t, stillAnswer(before))"
}

func (w *stepWriter) heldBack(s *Step) string {
	switch {
	case s.Collect != nil:
		return fmt.Sprintf("check(t, staysHeld(%s))", w.heldName(s.Collect))
	case unacknowledged(s.Request):
		return fmt.Sprintf("conn := sendOnly(t, %s)\ncheck(t, staysSilent(conn))", w.arguments(s, nil))
	}
	return fmt.Sprintf("held := hold(t, %s)\ncheck(t, staysHeld(held))", w.arguments(s, nil))
}

func onlyReads(req kmsg.Request) bool {
	if fetch, is := req.(*kmsg.FetchRequest); is {
		return fetch.SessionEpoch <= 0 // a session counts its requests
	}
	key := kmsg.Key(req.Key())
	others := []kmsg.Key{kmsg.Metadata, kmsg.OffsetFetch, kmsg.FindCoordinator, kmsg.OffsetForLeaderEpoch}
	return slices.Contains(others, key) || strings.Contains(key.Name(), "Describe") || strings.HasPrefix(key.Name(), "List")
}

// comparison is an expression of the type error, about the variable resp.
func (w *stepWriter) comparison(s *Step) string {
	e := w.Expect
	if e.That == Code {
		return w.codeComparison()
	}
	compare, what := "equal", cmp.Or(e.Path.field(), "the response")
	if e.Not {
		compare = "differs"
	}
	got, _ := w.follow("resp", s, e.Path)
	if key, isKey := e.Value.(Key); isKey && e.That == Has {
		return fmt.Sprintf("hasItem(%t, %s, %q, %s)", !e.Not, got, key.Field, w.untyped(key.Value))
	}
	if e.That == Count {
		got, what = "len("+got+")", "the number of "+what
	}
	return fmt.Sprintf("%s(%q, %s, %s)", compare, what, got, w.untyped(e.Value))
}

func (w *stepWriter) codeComparison() string {
	if len(w.Expect.Codes) == 0 {
		return w.fail("the expectation has no codes")
	}
	text := "hasCode(resp"
	for _, code := range w.Expect.Codes {
		text += ", " + errorName(code)
	}
	return text + ")"
}

// untyped writes a value for a helper that compares values of any type.
func (w *stepWriter) untyped(value any) string {
	if link, is := value.(Link); is {
		return w.link(link, nil)
	}
	v := reflect.Indirect(reflect.ValueOf(value))
	switch {
	case !v.IsValid() || v.Kind() == reflect.Slice && v.IsNil():
		return "nil"
	case v.Type() == bytesType:
		return w.untyped(string(v.Bytes()))
	case v.Kind() == reflect.Slice:
		var items []string
		for i := range v.Len() {
			items = append(items, w.untyped(v.Index(i).Interface()))
		}
		return "[]any" + braces(items)
	}
	if link, found := w.givenEarlier(v); found {
		return w.link(link, nil)
	}
	return (&literalWriter{stepWriter: w}).value(v, nil)
}
