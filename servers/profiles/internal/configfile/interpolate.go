package configfile

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/compose-spec/compose-go/v2/template"
)

// This file has Compose's library fill in variables. It adds two things: limits, and a mark where a
// variable is not set. Compose leaves a blank there, but that is not what production has.

const (
	// longestValue bounds variables that are made of each other, and so double with each line.
	longestValue = 16 << 10
	// mostWork bounds the bytes that are searched and filled in for one project or value.
	mostWork = 16 << 20
)

// unknownPart stands for a variable that has no value here.
const unknownPart = "${}"

var (
	unsetMark = regexp.MustCompile(`\$\{\?(\w+)\}`)
	// referenceStart matches a lone "${" where Compose's grammar has no such reference.
	referenceStart = regexp.MustCompile(`\$\$|\$\{(?:[A-Za-z_]\w*(?::?[-?+]|\}))?`)
	errTooLong     = errors.New("its variables make too much text")
)

func markUnset(name string) string { return "${?" + name + "}" }

// interpolator fills in the variables of related texts.
type interpolator struct {
	work     int
	used     []string // the variables that were put into the last text
	hasMarks bool
}

// charge accounts for a text. The library searches the rest of a line again for each reference.
func (in *interpolator) charge(text string) error {
	for line := range strings.Lines(text) {
		in.work += len(line) * (1 + strings.Count(line, "${"))
	}
	if in.work > mostWork {
		return errTooLong
	}
	return nil
}

// marking finds the variables of a text, and gives a mark for those that lack a value and a
// default.
func (in *interpolator) marking(text string, lookup lookupFunc) func(string) (string, bool) {
	return func(name string) (string, bool) {
		found, isSet := lookup(name)
		in.work += len(found)
		if !isSet || strings.Contains(found, "${?") {
			in.work += len(text) / 64 // hasDefault searches it, far faster than the library
		}
		switch {
		case in.work > mostWork:
			return "", true // the next charge fails
		case isSet && (found == "" || unsetMark.ReplaceAllString(found, "") != ""):
			in.used = append(in.used, name)
			return found, true
		case hasDefault(text, name):
			return "", isSet
		case isSet:
			return found, true
		}
		in.hasMarks = true
		return markUnset(name), true
	}
}

// hasDefault reports whether a text says what to do without a variable, as ${NAME:-1} does.
func hasDefault(text, name string) bool {
	for _, operator := range []string{"-", ":-", "+", ":+"} {
		if strings.Contains(text, "${"+name+operator) {
			return true
		}
	}
	return false
}

func (in *interpolator) substitute(text string, lookup lookupFunc) (string, error) {
	in.used = nil
	if err := in.charge(text); err != nil {
		return "", err
	}
	filled, err := template.Substitute(text, in.marking(text, lookup))
	if err != nil {
		return "", err
	}
	return filled, in.charge("")
}

// filledValue is a text that may have marks.
func filledValue(text string, from []string) value {
	if len(text) > longestValue {
		return value{err: fmt.Errorf("its value is longer than %d bytes", longestValue)}
	}
	if m := unsetMark.FindStringSubmatch(text); m != nil {
		return value{
			err:     Unset("the environment variable " + m[1] + " is not set"),
			outline: unsetMark.ReplaceAllLiteralString(text, unknownPart),
		}
	}
	return value{text: text, from: from}
}

// interpolate fills in a value of a script or a pod. Kafka's own references, such as ${env:NAME},
// stay.
func interpolate(text string, lookup lookupFunc) value {
	text = referenceStart.ReplaceAllStringFunc(text, func(start string) string {
		if start == "${" {
			return "$${"
		}
		return start
	})
	var in interpolator
	filled, err := in.substitute(text, lookup)
	if err != nil {
		return value{err: errors.New(composeCause(err))}
	}
	return filledValue(filled, in.used)
}
