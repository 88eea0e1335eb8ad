package yamlfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"soak/internal/text/english"
)

// Value is a field of one word, which parse reads. An *Error of parse may have a hint.
func Value[T comparable](o *Object, name string, v *T, otherwise T, parse func(string) (T, error)) {
	o.declare(name)
	if o.describing {
		o.last().Default = fmt.Sprint(otherwise)
	}
	if !o.Reading() {
		var zero T
		if o.Whole || *v != zero || otherwise != zero {
			o.put(name, fmt.Sprint(*v))
		}
		return
	}
	*v = otherwise
	if n := o.get(name); n != nil {
		if got, ok := read(o, name, n, parse); ok {
			*v = got
		}
	}
}

// Values is a field that is a list of words.
func Values[T any](o *Object, name string, list *[]T, parse func(string) (T, error)) {
	o.declare(name)
	for _, n := range o.items(name) {
		if got, ok := read(o, name, n, parse); ok {
			*list = append(*list, got)
		}
	}
	if o.Reading() || len(*list) == 0 {
		return
	}
	o.put(name, "["+english.List(*list)+"]")
}

// Lines is a field of an inner object that is a list of any texts. Each gets its own line.
func (o *Object) Lines(name string, list *[]string) {
	if o.Reading() || len(*list) == 0 {
		Values(o, name, list, func(text string) (string, error) { return text, nil })
		return
	}
	o.declare(name)
	var b strings.Builder
	for _, text := range *list {
		if strings.Contains(text, `"`) && strconv.CanBackquote(text) { // easier to read than escapes
			b.WriteString("\n    - '" + strings.ReplaceAll(text, "'", "''") + "'")
		} else {
			b.WriteString("\n    - " + strconv.Quote(text))
		}
	}
	o.put(name, b.String())
}

// word is the text of a node that is a single value.
func word(n *yaml.Node) (text string, ok bool) {
	if !is(n, yaml.ScalarNode) || (Node{n}).Null() {
		return "", false
	}
	if n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 {
		return strings.TrimSpace(n.Value), true
	}
	return n.Value, true
}

func read[T any](o *Object, name string, n *yaml.Node, parse func(string) (T, error)) (got T, ok bool) {
	text, ok := word(n)
	if !ok {
		o.file.failAt(n, "write one word or number; what has spaces or signs goes into quotes", fmt.Sprintf("%s: %s: want a single value", o.What, name))
		return got, false
	}
	got, err := parse(text)
	if err != nil {
		hint := ""
		if e := (*Error)(nil); errors.As(err, &e) {
			hint = e.Hint
		}
		o.file.failAt(n, hint, fmt.Sprintf("%s: %s: %v", o.What, name, err))
	}
	return got, err == nil
}

// items are those of a field that is a list. A word alone is a list of one.
func (o *Object) items(name string) []*yaml.Node {
	n := o.get(name)
	if n == nil {
		return nil
	}
	if n.Kind == yaml.SequenceNode {
		return n.Content
	}
	if _, ok := word(n); !ok {
		o.file.failAt(n, "begin each item with a dash, or write [a, b]", fmt.Sprintf("%s: %s: want a list", o.What, name))
	}
	return []*yaml.Node{n}
}

// Object is a field that is an object. It is written if it is there.
func (o *Object) Object(name string, there bool, fields func(*Object)) {
	o.declare(name)
	if o.describing {
		o.last().Fields = Describe(fields)
		return
	}
	inner := &Object{What: o.within + name, within: o.within + name + ": "}
	if n := o.get(name); n != nil {
		o.file.object(n, inner, fields)
	}
	if o.Reading() || !there {
		return
	}
	fields(inner)
	if inner.Flow {
		o.put(name, inner.text(""))
	} else {
		o.put(name, "\n  "+inner.text("  "))
	}
}

// List is a field that is a list of objects, each of which is called one in errors, with its
// number. A word in the place of an object stands for its first field.
func List[T any](o *Object, name, one string, list *[]T, fields func(*Object, *T)) {
	o.declare(name)
	if o.describing {
		var item T
		if len(*list) > 0 {
			item = (*list)[0]
		}
		o.last().Fields = Describe(func(o *Object) { fields(o, &item) })
		return
	}
	for i, n := range o.items(name) {
		what := fmt.Sprintf("%s%s %d", o.within, one, i+1)
		var item T
		inner := &Object{What: what, within: what + ": "}
		_, inner.alone = word(n)
		o.file.object(n, inner, func(o *Object) { fields(o, &item) })
		*list = append(*list, item)
	}
	if o.Reading() || len(*list) == 0 {
		return
	}
	var b strings.Builder
	for i := range *list {
		item := &Object{}
		fields(item, &(*list)[i])
		b.WriteString("\n  - " + item.text("    "))
	}
	o.put(name, b.String())
}

// quoted is a text that may look like anything else: "null", "2024".
type quoted string

func (q quoted) String() string { return strconv.Quote(string(q)) }

// Text is a field of any text.
func (o *Object) Text(name string, v *string, otherwise string) {
	Value(o, name, (*quoted)(v), quoted(otherwise), func(text string) (quoted, error) { return quoted(text), nil })
}

// Word is a field that is one of the known words; of any, if there are none.
func (o *Object) Word(name string, v *string, known ...string) {
	Value(o, name, v, "", func(text string) (string, error) { return text, nil })
	if o.Has(name) && len(known) > 0 && !slices.Contains(known, *v) {
		o.Fail(name, oneOf("known", *v, known), "unknown %s %q", name, *v)
		*v = ""
	}
}

// Flag is a field that is true or false.
func (o *Object) Flag(name string, v *bool) {
	Value(o, name, v, false, Bool)
}

// Number is a field that is an integer within bounds.
func Number[T int | int16 | int32 | int64](o *Object, name string, v *T, otherwise, low, high T) {
	Value(o, name, v, otherwise, func(text string) (T, error) {
		n, err := strconv.ParseInt(inDigits(text), 10, 64)
		if err != nil {
			hint := ""
			if strings.Contains(name, "bytes") {
				hint = "write it in bytes, as in 65536 for 64 KiB"
			}
			return 0, &Error{Msg: fmt.Sprintf("%q is not a whole number", text), Hint: hint}
		}
		return T(n), within(n, int64(low), int64(high))
	})
	describeBounds(o, low, high)
}

// Duration is a field that is a length of time within bounds.
func (o *Object) Duration(name string, v *time.Duration, otherwise, low, high time.Duration) {
	Value(o, name, v, otherwise, func(text string) (time.Duration, error) {
		d, err := time.ParseDuration(text)
		if err != nil {
			return 0, &Error{Msg: fmt.Sprintf("%q is not a duration", text), Hint: "write it as in 2s, 500ms or 30m"}
		}
		return d, within(d, low, high)
	})
	describeBounds(o, low, high)
}

func within[T cmp.Ordered](v, low, high T) error {
	if v < low || v > high {
		return fmt.Errorf("%v is not between %v and %v", v, low, high)
	}
	return nil
}

// Seed reads a seed, for Value and Values.
func Seed(text string) (uint64, error) {
	n, err := strconv.ParseUint(inDigits(text), 10, 64)
	if err != nil {
		return 0, &Error{Msg: fmt.Sprintf("%q is not a whole number from 0 on", text), Hint: "a run prints its seed, as in 7"}
	}
	return n, nil
}

// plainField is a name that YAML takes for nothing else.
var plainField = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*$`)

// Texts is an object whose fields have any plain names, and are texts.
func (o *Object) Texts(name string, texts *map[string]string) {
	o.Object(name, len(*texts) > 0, func(o *Object) {
		o.Flow, o.Whole = true, true
		if o.Reading() {
			*texts = map[string]string{}
			for _, field := range o.Names(nil) {
				(*texts)[field] = ""
				if !plainField.MatchString(field) {
					o.Fail("", "letters, digits, dots, dashes and underscores", "%q cannot be a name", field)
				}
			}
		}
		for _, field := range slices.Sorted(maps.Keys(*texts)) {
			text := (*texts)[field]
			o.Text(field, &text, "")
			if n := o.get(field); n != nil && n.Tag == "!!int" && strings.ContainsAny(text, "_xob") {
				text = inDigits(text) // a server would not read 1_000
			}
			(*texts)[field] = text
		}
	})
}

// Lists is a list of lists of words.
func (o *Object) Lists(name string, lists *[][]string) {
	o.declare(name)
	for _, n := range o.items(name) {
		if n.Kind != yaml.SequenceNode {
			o.file.failAt(n, "write [a, b] after each dash", fmt.Sprintf("%s: %s: want a list of lists", o.What, name))
			return
		}
		var words []string
		for _, n := range n.Content {
			if w, ok := read(o, name, n, func(text string) (string, error) { return text, nil }); ok {
				words = append(words, w)
			}
		}
		*lists = append(*lists, words)
	}
}
