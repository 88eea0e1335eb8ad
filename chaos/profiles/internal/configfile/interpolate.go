package configfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// longestValue bounds variables that are made of each other, and so double with each line.
const longestValue = 16 << 10

// unknownPart stands for a variable that has no value here.
const unknownPart = "${}"

var (
	bareReference   = regexp.MustCompile(`^\$[A-Za-z_]\w*`)
	bracedReference = regexp.MustCompile(`^\$\{([A-Za-z_]\w*)(:?[-?+]|\})`)
)

// interpolate replaces $NAME, ${NAME}, ${NAME:-default} and their relatives as Compose does, except
// that a variable without a value is an error: an empty setting is not what production has.
// Kafka's own references, such as ${env:NAME}, stay.
func interpolate(text string, lookup lookupFunc) value {
	var out strings.Builder
	var from []string
	var missing error
	for out.Len()+len(text) <= longestValue {
		at := strings.IndexByte(text, '$')
		if at < 0 && missing != nil {
			return value{err: missing, outline: out.String() + text}
		}
		if at < 0 {
			return value{text: out.String() + text, from: from}
		}
		v, length := reference(text[at:], lookup)
		if v.err != nil {
			missing, v.text = cmp.Or(missing, v.err), unknownPart
		}
		out.WriteString(text[:at] + v.text)
		text, from = text[at+length:], append(from, v.from...)
	}
	return value{err: fmt.Errorf("its value is longer than %d bytes", longestValue)}
}

// reference resolves the reference at the start of a text, and returns its length.
func reference(text string, lookup lookupFunc) (value, int) {
	if strings.HasPrefix(text, "$$") {
		return value{text: "$"}, 2
	}
	if bare := bareReference.FindString(text); bare != "" {
		return substitute(bare[1:], "", "", lookup), len(bare)
	}
	m := bracedReference.FindStringSubmatch(text)
	if m == nil {
		return value{text: "$"}, 1
	}
	end := closingBrace(text)
	if end < 0 {
		return value{err: errors.New("${ is not closed")}, len(text)
	}
	return substitute(m[1], m[2], text[min(len(m[0]), end):end], lookup), end + 1
}

func substitute(name, operator, word string, lookup lookupFunc) value {
	text, set := lookup(name)
	operator, emptyIsUnset := strings.CutPrefix(operator, ":")
	set = set && (text != "" || !emptyIsUnset)
	switch {
	case operator == "-" && !set, operator == "+" && set:
		return interpolate(word, lookup)
	case operator == "+":
		return value{}
	case !set:
		return value{err: Unset("the environment variable " + name + " is not set")}
	}
	return value{text: text, from: []string{name}}
}

func closingBrace(text string) int {
	depth := 0
	for i, c := range text {
		switch c {
		case '{':
			depth++
		case '}':
			if depth--; depth == 0 {
				return i
			}
		}
	}
	return -1
}
