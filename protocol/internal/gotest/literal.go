package gotest

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

var bytesType = reflect.TypeFor[[]byte]()

// literalWriter writes one value as Go.
type literalWriter struct {
	*stepWriter
	fetchOffset *Link
	encode      func() []byte // of the whole message; nil: each field counts
	parent      any           // the struct whose field is being written
}

func (w *stepWriter) request(s *Step) string {
	l := &literalWriter{stepWriter: w, fetchOffset: s.FetchOffset, encode: func() []byte { return s.Request.AppendTo(nil) }}
	return l.value(reflect.ValueOf(s.Request), nil)
}

func typeName(t reflect.Type) string {
	return strings.NewReplacer("gotest.", "", "uint8", "byte").Replace(t.String())
}

func (l *literalWriter) value(v reflect.Value, path Path) string {
	if v.Kind() == reflect.Pointer && !v.IsNil() {
		if v.Elem().Kind() == reflect.String {
			return "kmsg.StringPtr(" + l.value(v.Elem(), path) + ")"
		}
		return "&" + l.value(v.Elem(), path)
	}
	if text := l.variable(v, path); text != "" {
		return text
	}
	switch {
	case v.Kind() == reflect.Pointer || v.Kind() == reflect.Slice && v.IsNil():
		return "nil"
	case v.Type() == bytesType:
		return l.bytes(v.Bytes(), path)
	case v.Kind() == reflect.String:
		return l.text(v.String())
	case v.Kind() == reflect.Array:
		return fmt.Sprintf("[16]byte([]byte(%s))", quote(fmt.Sprintf("%s", v.Interface())))
	case v.Kind() == reflect.Struct:
		return typeName(v.Type()) + l.fields(v, path)
	case v.Kind() == reflect.Slice:
		var items []string
		for i := range v.Len() {
			if item := v.Index(i); item.Kind() == reflect.Struct {
				items = append(items, l.fields(item, path.with(i)))
			} else {
				items = append(items, l.value(item, path.with(i)))
			}
		}
		return typeName(v.Type()) + braces(items)
	case v.CanInt():
		if name, has := v.Interface().(fmt.Stringer); has {
			return fmt.Sprintf("%d /* %s */", v.Int(), name)
		}
		return fmt.Sprint(v.Int())
	case v.CanUint() || v.CanFloat() || v.Kind() == reflect.Bool:
		return fmt.Sprint(v.Interface())
	}
	return l.fail("a %s cannot be written", v.Type())
}

// variable is the expression for a value that differs from run to run; "" for any other.
func (l *literalWriter) variable(v reflect.Value, path Path) string {
	name := path.field()
	if name == "FetchOffset" && l.fetchOffset != nil {
		return l.link(*l.fetchOffset, v.Type())
	}
	if link, found := l.givenEarlier(v); found {
		return l.link(link, v.Type())
	}
	if name == "TopicID" && !v.IsZero() {
		if topic := FirstName(l.parent, "Topic"); topic != "" {
			return "topicID(" + l.text(topic) + ")"
		}
	}
	if v.Kind() == reflect.String && name == "ResourceName" {
		if i := slices.IndexFunc(l.Brokers, func(id int32) bool { return fmt.Sprint(id) == v.String() }); i >= 0 {
			return fmt.Sprintf("fmt.Sprint(brokerID(t, %d))", i)
		}
	}
	if !v.CanInt() {
		return ""
	}
	return l.variableNumber(name, v)
}

func (l *literalWriter) variableNumber(name string, v reflect.Value) string {
	const year = int64(365 * 24 * time.Hour / time.Millisecond)
	n, began := v.Int(), l.Began.UnixMilli()
	if link, found := l.counterOf(name, n, l.parent); found {
		return l.link(link, v.Type())
	}
	switch {
	case name == "Replicas" && slices.Contains(l.Brokers, int32(n)):
		return fmt.Sprintf("brokerID(t, %d)", slices.Index(l.Brokers, int32(n)))
	case name == "ReplicationFactor" && n > 1 && n <= int64(len(l.Brokers)):
		return fmt.Sprintf("replicas(t, %d)", n)
	case n > max(began-year, year) && n < began+year:
		l.usesNow = true
		return strings.TrimSuffix(fmt.Sprintf("now%+d", n-began), "+0")
	}
	return ""
}

// alwaysWritten are the fields whose zero says something.
var alwaysWritten = []string{"Partition", "FetchOffset", "Offset", "Acks", "Commit", "Sequence"}

func (l *literalWriter) fields(v reflect.Value, path Path) string {
	var items []string
	for i := range v.NumField() {
		name, field := v.Type().Field(i).Name, v.Field(i)
		if name == "Version" && len(path) == 0 {
			items = append(items, fmt.Sprint("Version: ", field.Int()))
			continue
		}
		if name == "UnknownTags" || !l.isSent(field) {
			continue
		}
		l.parent = v.Interface()
		text := l.value(field, path.with(name))
		plainZero := field.IsZero() && (!field.CanInt() || text[0] == '0')
		stated := slices.Contains(alwaysWritten, name) && v.Type() != reflect.TypeFor[record]()
		if !plainZero || stated {
			items = append(items, name+": "+text)
		}
	}
	return braces(items)
}

// isSent reports whether another value of a field changes the message's bytes.
func (l *literalWriter) isSent(field reflect.Value) bool {
	if l.encode == nil || !field.CanSet() {
		return true
	}
	before := l.encode()
	defer field.Set(reflect.ValueOf(field.Interface()))
	switch {
	case field.CanInt():
		field.SetInt(field.Int() ^ 1)
	case field.Kind() == reflect.Bool:
		field.SetBool(!field.Bool())
	default:
		field.SetZero()
	}
	return !bytes.Equal(before, l.encode())
}

// braces puts short items on one line.
func braces(items []string) string {
	const short = 70
	line := strings.Join(items, ", ")
	fits := len(line) <= short && !strings.Contains(line, "\n")
	oneStruct := len(items) == 1 && strings.HasPrefix(line, "{")
	if fits || oneStruct {
		return "{" + line + "}"
	}
	return "{\n" + strings.Join(items, ",\n") + ",\n}"
}

// text writes a string, with the prefix of the test's run.
func (w *stepWriter) text(s string) string {
	parts := []string{s}
	if w.Prefix != "" {
		parts = strings.Split(s, w.Prefix)
	}
	var terms []string
	for i, part := range parts {
		if i > 0 {
			w.usesPrefix = true
			terms = append(terms, "prefix")
		}
		if part != "" || len(parts) == 1 {
			terms = append(terms, withRepeats(part)...)
		}
	}
	return strings.Join(terms, "+")
}

// withRepeats gives the terms of a string, in which long runs of one byte are short.
func withRepeats(s string) (terms []string) {
	const long = 32
	written := 0
	for from, to := 0, 0; from < len(s); from = to {
		for to < len(s) && s[to] == s[from] {
			to++
		}
		if to-from < long {
			continue
		}
		if written < from {
			terms = append(terms, quote(s[written:from]))
		}
		terms = append(terms, fmt.Sprintf("strings.Repeat(%s, %d)", quote(s[from:from+1]), to-from))
		written = to
	}
	if written < len(s) || s == "" {
		terms = append(terms, quote(s[written:]))
	}
	return terms
}

// quote leaves no backtick, which could end a block of Markdown.
func quote(s string) string { return strings.ReplaceAll(strconv.Quote(s), "`", `\x60`) }

// embeddedMessage is a message inside a field of bytes.
type embeddedMessage interface {
	ReadFrom([]byte) error
	AppendTo([]byte) []byte
}

// bytes writes a batch, a subscription or an assignment as the values that it holds.
func (l *literalWriter) bytes(raw []byte, path Path) string {
	inner := &literalWriter{stepWriter: l.stepWriter}
	var message embeddedMessage
	switch path.field() {
	case "Records":
		if b, readable := readBatch(raw); readable {
			return "encode(" + inner.value(reflect.ValueOf(b), path) + compression(b) + ")"
		}
	case "Metadata":
		message = new(kmsg.ConsumerMemberMetadata)
	case "MemberAssignment":
		message = new(kmsg.ConsumerMemberAssignment)
	}
	if message != nil && message.ReadFrom(raw) == nil && bytes.Equal(message.AppendTo(nil), raw) {
		inner.encode = func() []byte { return message.AppendTo(nil) }
		return "(" + inner.value(reflect.ValueOf(message), path) + ").AppendTo(nil)"
	}
	return "[]byte(" + l.text(string(raw)) + ")"
}
