package gotest

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// stepWriter writes one test function, from its last step to its first. So it knows at each step
// whether a later one needs the response.
type stepWriter struct {
	Test
	at     int            // index of the step that is being written
	linked map[*Step]bool // its response is needed
	held   map[*Step]bool // its pending request is needed
	err    error

	usesPrefix, usesNow bool
}

func (w *stepWriter) fail(format string, args ...any) string {
	w.err = cmp.Or(w.err, fmt.Errorf("step %d: %s", w.at+1, fmt.Sprintf(format, args...)))
	return "nil"
}

func writeFunction(test Test) (string, error) {
	if len(test.Steps) == 0 {
		return "", errors.New("it has no steps")
	}
	w := &stepWriter{Test: test, at: len(test.Steps) - 1, linked: map[*Step]bool{}, held: map[*Step]bool{}}
	blocks := []string{w.lastStep(w.Steps[w.at])}
	for w.at--; w.at >= 0; w.at-- {
		if s := w.Steps[w.at]; !s.Lookup || w.linked[s] {
			blocks = append(blocks, w.step(s))
		}
	}
	head := "needBootstrap(t)\ndefer failOnPanic(t)"
	if w.usesPrefix {
		const shortest = 6 // fewer letters would repeat
		head += fmt.Sprintf("\nprefix := freshPrefix(%d)", max(len(w.Prefix), shortest))
	}
	if w.usesNow {
		head += "\nnow := time.Now().UnixMilli()"
	}
	blocks = append(blocks, head)
	slices.Reverse(blocks)
	body := strings.Join(blocks, "\n\n")
	return fmt.Sprintf("%sfunc %s(t *testing.T) {\n%s\n}\n", comment(w.Comment), w.Function(), body), w.err
}

var words = regexp.MustCompile(`[A-Za-z0-9]+`)

// Function is the name of the test's function.
func (t Test) Function() string {
	function := "Test"
	for _, word := range words.FindAllString(t.Name, -1) {
		function += strings.ToUpper(word[:1]) + word[1:]
	}
	if function == "TestMain" {
		return "TestOfMain"
	}
	return function
}

// comment wraps any text. No line of it can be a directive, or end a block of Markdown.
func comment(text string) (lines string) {
	const width = 100
	line := "//"
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }) {
		word = strings.NewReplacer("`", "'", "+build", "build").Replace(strings.ToValidUTF8(word, "?"))
		if line != "//" && len(line)+1+len(word) > width {
			lines, line = lines+line+"\n", "//"
		}
		line += " " + word
	}
	if line == "//" {
		return ""
	}
	return lines + line + "\n"
}

// spreading are the requests whose effect reaches the brokers one after the other.
var spreading = []kmsg.Key{
	kmsg.CreateTopics, kmsg.CreatePartitions, kmsg.DeleteTopics, kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs, kmsg.EndTxn,
}

// step writes a step that only prepares the last one.
func (w *stepWriter) step(s *Step) string {
	switch {
	case s.Nodes != "":
		return fmt.Sprintf("nodes(t, %q)", s.Nodes)
	case s.Collect != nil && s.Collect.Response == nil:
		return fmt.Sprintf("outcome(%s)", w.heldName(s.Collect))
	case s.Collect != nil:
		return w.assigned(s.Collect, fmt.Sprintf("collect(t, %s)", w.heldName(s.Collect)))
	case s.Request == nil:
		return fmt.Sprintf("time.Sleep(%s)", duration(s.Wait))
	case unacknowledged(s.Request):
		return fmt.Sprintf("sendOnly(t, %s)", w.arguments(s, nil))
	}
	var codes []int16
	if s.Response != nil {
		codes = request.Codes(s.Response)
	}
	arguments := w.arguments(s, codes)
	switch {
	case s.Held && w.held[s]:
		return fmt.Sprintf("held%d := hold(t, %s)", w.at+1, arguments)
	case s.Held:
		return fmt.Sprintf("hold(t, %s)", arguments)
	case s.Response == nil && !w.linked[s]:
		return fmt.Sprintf("exchange(%s) // it may get no response", arguments)
	case s.Response == nil || s.MayFail || request.Code(s.Response) != 0:
		return w.assigned(s, "call(t, "+arguments+")") + spread(s)
	}
	return w.assigned(s, "succeed(t, "+arguments+")") + spread(s)
}

func spread(s *Step) string {
	if slices.Contains(spreading, kmsg.Key(s.Request.Key())) {
		return "\ntime.Sleep(time.Second) // lets all brokers learn of it"
	}
	return ""
}

func unacknowledged(req kmsg.Request) bool {
	produce, is := req.(*kmsg.ProduceRequest)
	return is && produce.Acks == 0
}

func duration(d time.Duration) string {
	if d%time.Second == 0 {
		return fmt.Sprintf("%d*time.Second", d/time.Second)
	}
	return fmt.Sprintf("%d*time.Millisecond", d.Milliseconds())
}

// assigned keeps the response of a call, if a later step needs it.
func (w *stepWriter) assigned(s *Step, call string) string {
	if !w.linked[s] {
		return call
	}
	return fmt.Sprintf("%s := %s.(%T)", w.responseName(s), call, s.Request.ResponseKind())
}

func (w *stepWriter) responseName(s *Step) string {
	name := reflect.TypeOf(s.Request).Elem().Name()
	name = strings.ToLower(name[:1]) + strings.TrimSuffix(name[1:], "Request")
	return fmt.Sprint(name, slices.Index(w.Steps, s)+1)
}

func (w *stepWriter) heldName(s *Step) string {
	i := slices.Index(w.Steps[:w.at], s)
	if i < 0 || !s.Held || s.Request == nil {
		return w.fail("it collects no earlier request that is held")
	}
	w.held[s] = true
	return fmt.Sprint("held", i+1)
}

// arguments are the route, the request, and those of the codes that must not be retried.
func (w *stepWriter) arguments(s *Step, codes []int16) string {
	text := w.route(s) + ", " + w.request(s)
	for _, code := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(codes, s.Final)))) {
		if code != 0 {
			text += ", " + errorName(code)
		}
	}
	return text
}

// errorName uses the number, as kerr's names cannot all be derived from their messages.
func errorName(code int16) string {
	if code == 0 {
		return "nil"
	}
	return fmt.Sprintf("kerr.ErrorForCode(%d) /* %s */", code, kerr.TypedErrorForCode(code).Message)
}

func (w *stepWriter) route(s *Step) string {
	named := func(fields ...string) string { return w.text(FirstName(s.Request, fields...)) }
	to := "anyBroker"
	switch s.To {
	case AnyBroker:
	case GivenBroker:
		to = fmt.Sprintf("broker(%d)", max(s.Broker, 0))
	case Controller:
		to = "controller"
	case Leader:
		to = fmt.Sprintf("leader(%s, %d)", named("Topic"), firstPartition(s.Request))
	case GroupCoordinator:
		to = fmt.Sprintf("groupCoordinator(%s)", named("Group", "Groups"))
	case TransactionCoordinator:
		to = fmt.Sprintf("transactionCoordinator(%s)", named("TransactionalID", "TransactionalIDs"))
	}
	if s.Elsewhere {
		return "otherThan(t, " + to + ")"
	}
	return to
}

// FirstName finds the first text in one of the fields; "" if there is none.
func FirstName(message any, fields ...string) string {
	for path, v := range Leaves(message) {
		if v.Kind() == reflect.String && v.Len() > 0 && slices.Contains(fields, path.field()) {
			return v.String()
		}
	}
	return ""
}

func firstPartition(req kmsg.Request) int64 {
	for path, v := range Leaves(req) {
		if v.CanInt() && slices.Contains([]string{"Partition", "Partitions"}, path.field()) {
			return v.Int()
		}
	}
	return 0
}
