package gotest

import (
	"fmt"
	"iter"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func (p Path) with(element any) Path { return append(slices.Clip(p), element) }

// field is the last name of the path.
func (p Path) field() string {
	for _, element := range slices.Backward(p) {
		switch e := element.(type) {
		case string:
			return e
		case Each:
			return string(e)
		case Consumed:
			return "records"
		}
	}
	return ""
}

// leaves yields the numbers, strings and ids of a message.
func leaves(message reflect.Value) iter.Seq2[Path, reflect.Value] {
	return func(yield func(Path, reflect.Value) bool) { walk(message, nil, yield) }
}

func walk(v reflect.Value, path Path, yield func(Path, reflect.Value) bool) bool {
	v = reflect.Indirect(v)
	goOn := true
	switch {
	case !v.IsValid() || !v.CanInterface() || v.Type() == bytesType:
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			goOn = goOn && walk(v.Field(i), path.with(v.Type().Field(i).Name), yield)
		}
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			goOn = goOn && walk(v.Index(i), path.with(i), yield)
		}
	default:
		return yield(path, v)
	}
	return goOn
}

// follow writes the expression for a path into a step's response, and gives its type.
func (w *writer) follow(expression string, s *Step, path Path) (string, reflect.Type) {
	t := reflect.TypeOf(s.Request.ResponseKind())
	for i, element := range path {
		if t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		list := t.Kind() == reflect.Slice
		var next reflect.Type
		switch e := element.(type) {
		case string:
			expression, next = expression+"."+e, fieldType(t, e)
		case int:
			if list && e >= 0 {
				expression, next = fmt.Sprintf("%s[%d]", expression, e), t.Elem()
			}
		case Key:
			if list && fieldType(t.Elem(), e.Field) != nil {
				expression, next = fmt.Sprintf("with(%s, %q, %s)", expression, e.Field, w.untyped(e.Value)), t.Elem()
			}
		case Each:
			if list && fieldType(t.Elem(), string(e)) != nil {
				expression, next = fmt.Sprintf("each(%s, %q)", expression, e), reflect.TypeFor[[]any]()
			}
		case Consumed:
			if t == reflect.TypeFor[kmsg.FetchResponseTopicPartition]() {
				expression, next = w.consume(expression, s, path[:i]), reflect.TypeFor[[]Record]()
			}
		}
		if next == nil {
			return w.fail("the path %v does not fit the response at %v", path, element), t
		}
		t = next
	}
	return expression, t
}

// fieldType is nil if there is no such field.
func fieldType(t reflect.Type, name string) reflect.Type {
	if t.Kind() != reflect.Struct {
		return nil
	}
	field, _ := t.FieldByName(name)
	return field.Type
}

// consume needs the offset that was asked for. The path to the partition fits the request too.
func (w *writer) consume(partition string, s *Step, path Path) string {
	req := s.Request.(*kmsg.FetchRequest)
	topic := itemIndex(reflect.ValueOf(req.Topics), path[1])
	if topic < 0 {
		return w.fail("the request lacks the topic of %v", path)
	}
	index := itemIndex(reflect.ValueOf(req.Topics[topic].Partitions), path[3])
	if index < 0 {
		return w.fail("the request lacks the partition of %v", path)
	}
	offset := reflect.ValueOf(req.Topics[topic].Partitions[index].FetchOffset)
	from := (&literal{writer: w, links: s.Links}).value(offset, Path{"Topics", topic, "Partitions", index, "FetchOffset"})
	level := "kgo.ReadUncommitted()"
	if req.IsolationLevel == 1 {
		level = "kgo.ReadCommitted()"
	}
	return fmt.Sprintf("consume(%s, %s, %s)", partition, from, level)
}

// itemIndex finds the item that an index or a Key chooses; -1 if there is none.
func itemIndex(list reflect.Value, element any) int {
	for i := range list.Len() {
		key, byKey := element.(Key)
		if list.Len() == 1 || !byKey && element == i {
			return i
		}
		if byKey && fmt.Sprint(list.Index(i).FieldByName(key.Field)) == fmt.Sprint(key.Value) {
			return i
		}
	}
	return -1
}

// link writes a linked value. It converts it to a type, unless that is nil.
func (w *writer) link(l Link, to reflect.Type) string {
	response := "resp"
	if w.answered(l.Step) {
		w.linked[l.Step] = true
		response = w.responseName(l.Step)
	} else if to != nil || l.Step != w.Steps[w.at] || l.Step.Request == nil {
		return w.fail("a link leads to no earlier response")
	}
	text, from := w.follow(response, l.Step, l.Path)
	if to != nil && from.Kind() == reflect.Pointer {
		text, from = "*"+text, from.Elem()
	}
	if l.Plus != 0 {
		text += fmt.Sprintf("%+d", l.Plus)
	}
	if to != nil && from != to {
		return fmt.Sprintf("%s(%s)", typeName(to), text)
	}
	return text
}

// answered reports whether the test has a step's response before the current step.
func (w *writer) answered(s *Step) bool {
	if s == nil || s.Request == nil || unacknowledged(s.Request) {
		return false
	}
	return slices.ContainsFunc(w.Steps[:w.at], func(earlier *Step) bool {
		return earlier == s && !s.Held || earlier.Collect == s && s.Response != nil
	})
}

// earlier yields the fields with these names from earlier responses, the latest response first.
// Only the requests that give out such values count, as the others repeat them.
func (w *writer) earlier(names ...string) iter.Seq2[Link, reflect.Value] {
	givers := []kmsg.Key{
		kmsg.Metadata, kmsg.CreateTopics, kmsg.InitProducerID, kmsg.EndTxn, kmsg.JoinGroup, kmsg.ConsumerGroupHeartbeat,
	}
	return func(yield func(Link, reflect.Value) bool) {
		for _, s := range slices.Backward(w.Steps[:w.at]) {
			if s.Collect != nil {
				s = s.Collect
			}
			if s.Response == nil || !w.answered(s) {
				continue
			}
			gives := slices.Contains(givers, kmsg.Key(s.Request.Key()))
			for path, v := range leaves(reflect.ValueOf(s.Response)) {
				name := path.field()
				ofOtherMember := path[0] == "Members"
				if !slices.Contains(names, name) || ofOtherMember || !gives && name != "SessionID" {
					continue
				}
				if !yield(Link{Step: s, Path: path}, v) {
					return
				}
			}
		}
	}
}

// givenEarlier finds a member id or a topic id. Those cannot be equal by chance.
func (w *writer) givenEarlier(v reflect.Value) (Link, bool) {
	if !v.IsZero() && (v.Kind() == reflect.String || v.Kind() == reflect.Array) {
		for link, given := range w.earlier("MemberID", "TopicID") {
			if given.Equal(v) {
				return link, true
			}
		}
	}
	return Link{}, false
}

// counters are the numbers that a server gives out: the field of the response, and the field
// beside it that says whose number it is.
var counters = map[string]struct{ field, owner string }{
	"ProducerID":         {"ProducerID", ""},
	"SessionID":          {"SessionID", ""},
	"ProducerEpoch":      {"ProducerEpoch", "ProducerID"},
	"Generation":         {"Generation", "MemberID"},
	"MemberEpoch":        {"MemberEpoch", "MemberID"},
	"CurrentLeaderEpoch": {"LeaderEpoch", "Partition"},
}

// counterOf links a number to the latest response that gave it to the same owner. Failing that, it
// takes the owner's latest number, and the difference.
func (w *writer) counterOf(name string, n int64, parent reflect.Value) (nearest Link, found bool) {
	counter, is := counters[name]
	if !is || n < 0 || name == "SessionID" && n == 0 {
		return Link{}, false
	}
	for link, given := range w.earlier(counter.field) {
		if given.Int() < 0 || !sameOwner(link, parent, counter.owner) {
			continue
		}
		link.Plus = n - given.Int()
		if link.Plus == 0 {
			return link, true
		}
		const small = 100 // a larger difference is a value of its own
		if !found && counter.owner != "" && max(link.Plus, -link.Plus) <= small {
			nearest, found = link, true
		}
	}
	return nearest, found
}

func sameOwner(l Link, parent reflect.Value, owner string) bool {
	if owner == "" {
		return true
	}
	beside := reflect.ValueOf(l.Step.Response)
	for _, element := range l.Path[:len(l.Path)-1] {
		if name, is := element.(string); is {
			beside = reflect.Indirect(beside).FieldByName(name)
		} else {
			beside = beside.Index(element.(int))
		}
	}
	theirs := reflect.Indirect(reflect.Indirect(beside).FieldByName(owner))
	ours := reflect.Indirect(parent.FieldByName(owner))
	return theirs.IsValid() && ours.IsValid() && theirs.Equal(ours)
}
