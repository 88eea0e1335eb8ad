package search

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
	"go.yaml.in/yaml/v4"
)

// disruption is a step that is no request: it stops or starts nodes, waits, or chooses names.
type disruption string

const (
	restartAll disruption = "restart all nodes"
	killAll    disruption = "kill all nodes, and start them"
	stopOne    disruption = "stop the last broker"
	killOne    disruption = "kill the last broker"
	startOne   disruption = "start the last broker"
)

var disruptions = []disruption{restartAll, killAll, stopOne, killOne, startOne, outwait, useOddNames, useLongNames}

// step is a disruption or a request. Its text is one line:
//
//	Heartbeat v4 {Group: $g1, Generation: $generation(m1)-1, MemberID: $member(m1)}
type step struct {
	disruption disruption

	kind      *kind
	version   int16
	actor     string // the member or producer that gets its id from the response
	at        int    // which broker gets a request that any may serve, from 1; 0: the first
	elsewhere bool   // it goes to a broker that is not in charge
	settles   bool   // first the members of its groups act until these are settled
	fields    object

	tags   []string // what the generator chose for it
	oddity string   // the tag of its odd value in its version; "" if it has none
}

type sequence []*step

func (s *step) String() string {
	if s.disruption != "" {
		return string(s.disruption)
	}
	text := fmt.Sprintf("%s v%d", s.kind.name(), s.version)
	if s.actor != "" {
		text += " as " + s.actor
	}
	if s.at > 0 {
		text += fmt.Sprint(" at ", s.at)
	}
	if s.elsewhere {
		text += " elsewhere"
	}
	if s.settles {
		text += " once settled"
	}
	return text + " " + show(s.fields)
}

func (s *step) is(keys ...kmsg.Key) bool { return s.kind != nil && slices.Contains(keys, s.kind.key) }

func (s *step) stopsOrStarts() bool {
	return s.disruption != "" && s.disruption != outwait && nameEndings[s.disruption] == ""
}

// changes is false for a request that only reads.
func (s *step) changes() bool { return s.disruption != "" || s.kind.changes || s.settles }

// has reports whether a field with this name, at any depth, has a value that matches.
func (s *step) has(name string, matches func(any) bool) (found bool) {
	s.fields.walk(func(f *field) { found = found || f.name == name && matches(f.value) })
	return found
}

func isAny(any) bool { return true }

// retriesBatch is true for a Produce that repeats an earlier sequence number.
func (s *step) retriesBatch() bool {
	return s.has("Sequence", func(value any) bool {
		sequence, _ := value.(symbol)
		return sequence.plus < 0
	})
}

func (s *step) hasKeyless() bool {
	return s.has("Records", func(value any) bool {
		records, _ := value.(list)
		return slices.ContainsFunc(records, func(r any) bool { o, _ := r.(object); return o.find("Key") == nil })
	})
}

// namesNothing is true for a request whose list of objects is empty.
func (s *step) namesNothing() bool {
	mayBeEmpty := s.is(kmsg.Metadata, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.ConsumerGroupHeartbeat)
	return !mayBeEmpty && slices.ContainsFunc(s.fields, func(f *field) bool {
		items, is := f.value.(list)
		return is && len(items) == 0
	})
}

func (s *step) repeatsItem() (repeats bool) {
	s.fields.walk(func(f *field) {
		items, _ := f.value.(list)
		repeats = repeats || len(items) > 1 && f.name != "Records" && f.name != "Replicas" && show(items[0]) == show(items[1])
	})
	return repeats
}

func (q sequence) lines() (lines []string) {
	for _, s := range q {
		lines = append(lines, s.String())
	}
	return lines
}

// plot is the sequence's disruptions as one text. Sequences with one plot can share a cluster.
func (q sequence) plot() (text string) {
	for _, s := range q {
		if s.stopsOrStarts() {
			text += string(s.disruption)
		}
	}
	return text
}

// Limits of a written sequence.
const (
	maxSteps     = 2000
	maxStepBytes = 16 << 10
)

var stepText = regexp.MustCompile(`^(\w+) v(\d{1,2})(?: as (\w+))?(?: at ([1-9]))?( elsewhere)?( once settled)? (\{.*\})$`)

// CheckSteps returns an error that names the first line which is no step.
func CheckSteps(lines []string) error {
	_, err := parseSequence(lines)
	return err
}

func parseSequence(lines []string) (q sequence, err error) {
	if len(lines) > maxSteps {
		return nil, fmt.Errorf("%d steps are too many: the limit is %d", len(lines), maxSteps)
	}
	for i, line := range lines {
		s, err := parseStep(strings.TrimSpace(line))
		if err != nil {
			return nil, fmt.Errorf("step %d: %w", i+1, err)
		}
		q = append(q, s)
	}
	return q, nil
}

func parseStep(line string) (*step, error) {
	if slices.Contains(disruptions, disruption(line)) {
		return &step{disruption: disruption(line)}, nil
	}
	if len(line) > maxStepBytes {
		return nil, fmt.Errorf("it is longer than %d bytes", maxStepBytes)
	}
	m := stepText.FindStringSubmatch(line)
	if m == nil {
		return nil, fmt.Errorf("want a request such as \"Metadata v12 {Topics: [{Topic: $c}]}\", or one of %q", disruptions)
	}
	i := slices.IndexFunc(kinds, func(k *kind) bool { return k.name() == m[1] })
	if i < 0 {
		return nil, fmt.Errorf("the search sends no request %s", m[1])
	}
	version, _ := strconv.Atoi(m[2]) // the pattern has checked both
	at, _ := strconv.Atoi(m[4])
	s := &step{kind: kinds[i], version: int16(version), actor: m[3], at: at, elsewhere: m[5] != ""}
	s.settles = m[6] != ""
	if s.settles && !s.is(kmsg.ConsumerGroupDescribe, kmsg.ShareGroupDescribe) {
		return nil, errors.New("only ConsumerGroupDescribe and ShareGroupDescribe can wait until groups are settled")
	}
	if newest := s.kind.key.Request().MaxVersion(); s.version > newest {
		return nil, fmt.Errorf("the newest version of %s is %d", m[1], newest)
	}
	fields, err := parseFields(m[7])
	if err != nil {
		return nil, err
	}
	s.fields = fields
	if _, err := build(s.kind, s.version, fields, anyValue{}); err != nil {
		return nil, err
	}
	return s, nil
}

// quoted matches the strings of a step, in which any character may stand.
var quoted = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

func parseFields(text string) (object, error) {
	const deepest = 200 // brackets in all, which bounds their nesting too
	bare := quoted.ReplaceAllString(text, "")
	if strings.ContainsAny(bare, "&*!'") || strings.Count(bare, "{")+strings.Count(bare, "[") > deepest {
		return nil, errors.New("its fields have too many brackets, or a character that needs double quotes")
	}
	// Behind a key, the library also refuses what follows the closing brace.
	var read struct{ Fields yaml.Node }
	if err := yaml.Unmarshal([]byte("fields: "+text), &read); err != nil {
		return nil, fmt.Errorf("its fields are no YAML: %w", err)
	}
	fields, err := fromYAML(&read.Fields)
	if err != nil {
		return nil, err
	}
	return fields.(object), nil
}

func fromYAML(n *yaml.Node) (any, error) {
	items := list{}
	for _, child := range n.Content {
		item, err := fromYAML(child)
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	switch n.Tag {
	case "!!null":
		return nil, nil
	case "!!bool":
		return strconv.ParseBool(n.Value)
	case "!!int":
		if number, err := strconv.ParseInt(n.Value, 0, 64); err == nil {
			return number, nil
		}
	case "!!str", "!!timestamp":
		if s, is := parseSymbol(n.Value); is {
			return s, nil
		}
		return n.Value, nil
	case "!!seq":
		return items, nil
	case "!!map":
		fields := object{}
		for i := 0; i < len(items); i += 2 {
			name := n.Content[i].Value
			if slices.ContainsFunc(fields, func(f *field) bool { return f.name == name }) {
				return nil, fmt.Errorf("it has the field %s twice", name)
			}
			fields = append(fields, &field{name, items[i+1]})
		}
		return fields, nil
	}
	return nil, fmt.Errorf("%s fits no field", n.Value)
}
