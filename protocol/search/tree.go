package search

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
)

// object is a request or a response, or a part of one, in terms that hold on any server. A value
// is nil, an int64, a bool, a string, a symbol, a word, a code, an object or a list.
type object []*field

type field struct {
	name  string
	value any
}

type list []any

// symbol stands for what each server or play has of its own: $member(m1), $end-1. A name that is
// not among the functions is that of a topic, group or transactional id.
type symbol struct {
	name, of string
	plus     int64
}

// word describes a value of a response that no two servers share, such as "a broker".
type word string

// code is an error code.
type code int16

func named(name string) symbol { return symbol{name: name} }

func (s symbol) add(n int64) symbol {
	s.plus += n
	return s
}

func (s symbol) String() string {
	text := "$" + s.name
	if s.of != "" {
		text += "(" + s.of + ")"
	}
	if s.plus != 0 {
		text += fmt.Sprintf("%+d", s.plus)
	}
	return text
}

var symbolText = regexp.MustCompile(`^\$([A-Za-z][\w./]*)(?:\(([\w.]+)\))?([+-]\d{1,18})?$`)

func parseSymbol(text string) (symbol, bool) {
	m := symbolText.FindStringSubmatch(text)
	if m == nil {
		return symbol{}, false
	}
	plus, _ := strconv.ParseInt(m[3], 10, 64) // 0 if there is none
	return symbol{name: m[1], of: m[2], plus: plus}, true
}

func (c code) String() string {
	if c == 0 {
		return "NONE"
	}
	if known := kerr.TypedErrorForCode(int16(c)); known.Code == int16(c) {
		return known.Message
	}
	return fmt.Sprintf("ERROR_%d", int16(c))
}

func (o object) find(name string) *field {
	for _, f := range o {
		if f.name == name {
			return f
		}
	}
	return nil
}

func (o object) get(name string) any {
	if f := o.find(name); f != nil {
		return f.value
	}
	return nil
}

// with returns a copy in which a field has another value.
func (o object) with(name string, value any) object {
	out := slices.Clone(o)
	for i, f := range out {
		if f.name == name {
			out[i] = &field{name, value}
			return out
		}
	}
	return append(out, &field{name, value})
}

func (o object) list(name string) list {
	items, _ := o.get(name).(list)
	return items
}

// name is that of the topic, group or transactional id in a field; "" if it has none.
func (o object) name(field string) string {
	s, _ := o.get(field).(symbol)
	return s.name
}

// walk visits each field, at any depth.
func (o object) walk(visit func(*field)) {
	for _, f := range o {
		visit(f)
		inner, isList := f.value.(list)
		if !isList {
			inner = list{f.value}
		}
		for _, item := range inner {
			if nested, is := item.(object); is {
				nested.walk(visit)
			}
		}
	}
}

// show writes a value in YAML's flow style.
func show(value any) string {
	var parts []string
	switch v := value.(type) {
	case nil:
		return "null"
	case string:
		return strconv.Quote(v)
	case object:
		for _, f := range v {
			parts = append(parts, f.name+": "+show(f.value))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case list:
		for _, item := range v {
			parts = append(parts, show(item))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	}
	return fmt.Sprint(value)
}
