package gotest

import (
	"cmp"
	"fmt"
	"iter"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// follow writes the expression for a path into a step's response, and gives its type.
func (w *stepWriter) follow(expression string, s *Step, path Path) (string, reflect.Type) {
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
		case Consumed:
			if t == reflect.TypeFor[kmsg.FetchResponseTopicPartition]() {
				expression, next = w.consume(expression, s, path[:i]), reflect.TypeFor[[]record]()
			}
		case BatchAt:
			if t == reflect.TypeFor[kmsg.FetchResponseTopicPartition]() {
				expression, next = fmt.Sprintf("batchAt(%s, %d)", expression, e.Offset), reflect.TypeFor[kmsg.RecordBatch]()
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
func (w *stepWriter) consume(partition string, s *Step, path Path) string {
	req := s.Request.(*kmsg.FetchRequest)
	topic := askedIndex(req.Topics, path[1])
	if topic < 0 {
		return w.fail("the request lacks the topic of %v", path)
	}
	index := askedIndex(req.Topics[topic].Partitions, path[3])
	if index < 0 {
		return w.fail("the request lacks the partition of %v", path)
	}
	offset := reflect.ValueOf(req.Topics[topic].Partitions[index].FetchOffset)
	from := (&literalWriter{stepWriter: w, fetchOffset: s.FetchOffset}).value(offset, Path{"FetchOffset"})
	level := "kgo.ReadUncommitted()"
	if req.IsolationLevel == 1 {
		level = "kgo.ReadCommitted()"
	}
	return fmt.Sprintf("consume(%s, %s, %s)", partition, from, level)
}

// askedIndex takes a request's only item for the one that the response has, whatever its key.
func askedIndex(list any, element any) int {
	items := reflect.ValueOf(list)
	if items.Len() == 1 {
		return 0
	}
	return itemIndex(items, element)
}

// link writes a linked value. It converts it to a type, unless that is nil.
func (w *stepWriter) link(l Link, to reflect.Type) string {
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
func (w *stepWriter) answered(s *Step) bool {
	if s == nil || s.Request == nil || unacknowledged(s.Request) {
		return false
	}
	return slices.ContainsFunc(w.Steps[:w.at], func(earlier *Step) bool {
		if s.Held {
			return earlier.Collect == s && s.Response != nil
		}
		return earlier == s
	})
}

// givers are the requests that give out ids and epochs. The others only repeat them.
var givers = []kmsg.Key{kmsg.Metadata, kmsg.CreateTopics, kmsg.InitProducerID, kmsg.EndTxn, kmsg.JoinGroup}

// givenOut yields the fields with these names from earlier responses of givers, the latest first.
func (w *stepWriter) givenOut(names ...string) iter.Seq2[Link, reflect.Value] {
	return func(yield func(Link, reflect.Value) bool) {
		for _, s := range slices.Backward(w.Steps[:w.at]) {
			s = cmp.Or(s.Collect, s)
			if s.Response == nil || !w.answered(s) || !slices.Contains(givers, kmsg.Key(s.Request.Key())) {
				continue
			}
			for path, v := range Leaves(s.Response) {
				ofOtherMember := path[0] == "Members"
				if ofOtherMember || !slices.Contains(names, path.field()) {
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
func (w *stepWriter) givenEarlier(v reflect.Value) (Link, bool) {
	if !v.IsZero() && (v.Kind() == reflect.String || v.Kind() == reflect.Array) {
		for link, given := range w.givenOut("MemberID", "TopicID") {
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
	"ProducerEpoch":      {"ProducerEpoch", "ProducerID"},
	"Generation":         {"Generation", "MemberID"},
	"CurrentLeaderEpoch": {"LeaderEpoch", "Partition"},
}

// counterOf links a number to the latest response that gave it to the same owner. Failing that, it
// takes the owner's latest number, and the difference.
func (w *stepWriter) counterOf(name string, n int64, parent any) (nearest Link, found bool) {
	counter, is := counters[name]
	if !is || n < 0 {
		return Link{}, false
	}
	for link, given := range w.givenOut(counter.field) {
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

// sameOwner compares a field beside the linked one with that field of a request's struct.
func sameOwner(l Link, parent any, owner string) bool {
	if owner == "" {
		return true
	}
	theirs := l.Path[:len(l.Path)-1].with(owner).In(l.Step.Response)
	return theirs != nil && theirs == Path{owner}.In(parent)
}
