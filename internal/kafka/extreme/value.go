package extreme

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Scope says what gets a value, and when.
type Scope string

// The scopes. All but Broker are changed under load, and then restored.
const (
	Broker  Scope = "broker"  // in each node's file, from its first start
	Cluster Scope = "cluster" // as the default of all brokers
	Topic   Scope = "topic"
	Group   Scope = "group"

	// Family is no setting. Its key names a family of requests, and its text is their seed.
	Family Scope = "family"
)

// Value is one value of one setting.
type Value struct {
	Scope Scope
	Key   string
	Text  string
}

var (
	plainKey  = regexp.MustCompile(`^[\w.-]+$`)
	plainText = regexp.MustCompile(`^[\w.,+-]+$`)
)

// String is the value as a scenario's step has it: `topic min.insync.replicas=" 2"`.
func (v Value) String() string { return string(v.Scope) + " " + v.Assignment() }

// Assignment is KEY=VALUE, with quotes around a text that has spaces.
func (v Value) Assignment() string {
	if plainText.MatchString(v.Text) {
		return v.Key + "=" + v.Text
	}
	return v.Key + "=" + strconv.Quote(v.Text)
}

// Words name the value in a sentence.
func (v Value) Words() string {
	switch v.Scope {
	case Cluster:
		return v.Assignment() + " (set under load)"
	case Family:
		return "the family " + v.Key
	case Topic, Group:
		return "a " + string(v.Scope) + "'s " + v.Assignment()
	default:
		return v.Assignment()
	}
}

// Parse reads what String writes.
func Parse(step string) (Value, error) {
	scope, assignment, _ := strings.Cut(strings.TrimSpace(step), " ")
	key, text, _ := strings.Cut(strings.TrimSpace(assignment), "=")
	v := Value{Scope: Scope(scope), Key: key, Text: text}
	if !slices.Contains([]Scope{Broker, Cluster, Topic, Group, Family}, v.Scope) {
		return v, fmt.Errorf("%q: want broker, cluster, topic or group, and then KEY=VALUE", step)
	}
	if strings.HasPrefix(text, `"`) {
		var err error
		v.Text, err = strconv.Unquote(text)
		if err != nil {
			return v, fmt.Errorf("%q: the quotes of its value do not match", step)
		}
	}
	if !plainKey.MatchString(key) || v.Text == "" {
		return v, fmt.Errorf("%q: want KEY=VALUE after %s", step, scope)
	}
	return v, nil
}

// ParseAll reads a scenario's steps.
func ParseAll(steps []string) ([]Value, error) {
	var values []Value
	for _, step := range steps {
		v, err := Parse(step)
		if err != nil {
			return nil, err
		}
		values = append(values, v)
	}
	return values, nil
}

// Steps writes values for a scenario.
func Steps(values []Value) []string {
	var steps []string
	for _, v := range values {
		steps = append(steps, v.String())
	}
	return steps
}

// MarshalText implements encoding.TextMarshaler.
func (v Value) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (v *Value) UnmarshalText(text []byte) error {
	parsed, err := Parse(string(text))
	*v = parsed
	return err
}

// Number is the value as an integer, in whatever spelling.
func (v Value) Number() (n int64, isNumber bool) {
	n, err := strconv.ParseInt(strings.TrimSpace(v.Text), 10, 64)
	return n, err == nil
}

// IsSize reports whether the setting counts bytes.
func (v Value) IsSize() bool { return v.Matches("*bytes*", "*.size") }

// IsTiered reports whether the setting has an effect only with tiered storage.
func (v Value) IsTiered() bool { return v.Matches("remote.*", "*local.retention.*") }

// Matches reports whether the key fits one of these patterns, in which * stands for any text.
func (v Value) Matches(patterns ...string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		fits, _ := path.Match(pattern, v.Key) // a faulty pattern fits nothing
		return fits
	})
}
