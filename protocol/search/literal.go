package search

import (
	"cmp"
	"encoding/hex"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// literal replaces the symbols of a step or a view by the values that they have in this play, so
// that people see what was sent. A long text is only described.
func (w *world) literal(value any, at place) any {
	switch v := value.(type) {
	case object:
		if name := v.name("Topic"); name != "" {
			at.topic = name
		}
		if n, is := v.get("Partition").(int64); is {
			at.partition = int32(n)
		}
		out := object{}
		for _, f := range v {
			out = append(out, &field{f.name, w.literal(f.value, at)})
		}
		return out
	case list:
		out := list{}
		for _, item := range v {
			out = append(out, w.literal(item, at))
		}
		return out
	case symbol:
		return w.literalOfSymbol(v, at)
	case grantedID:
		if int(v) >= len(w.granted) {
			return word("a new id")
		}
		return w.granted[v].id
	}
	return value
}

// ungiven describes symbols for which a server has given no value.
var ungiven = map[string]word{
	"id": "a topic id", "oldId": "the deleted topic's id", "epoch": "a leader epoch", "member": "a member id", "oldMember": "a former member id",
}

func (w *world) literalOfSymbol(s symbol, at place) any {
	if s.name == "text" {
		return word(s.of + ` times "x"`)
	}
	if s.name == "bytes" {
		return word(fmt.Sprint(len(randomBytes(s.of)), " random bytes"))
	}
	value, err := w.resolve(s, at)
	lacksID := s.name == "id" && w.topic(s.of).exists && w.topic(s.of).id == [16]byte{}
	if lacksID || err != nil {
		return cmp.Or(ungiven[s.name], "an earlier value")
	}
	if id, is := value.([16]byte); is {
		return word("0x" + hex.EncodeToString(id[:]))
	}
	if s.name == "owned" {
		return word("its last assignment")
	}
	return value
}

// nameACLCode replaces the number of an ACL's field by Kafka's name for it.
func nameACLCode(f *field) {
	n, isNumber := f.value.(int64)
	names := map[string]fmt.Stringer{
		"ResourceType": kmsg.ACLResourceType(n), "ResourcePatternType": kmsg.ACLResourcePatternType(n),
		"Operation": kmsg.ACLOperation(n), "PermissionType": kmsg.ACLPermissionType(n),
	}
	if name := names[f.name]; isNumber && name != nil {
		f.value = word(name.String())
	}
}

// literalText is the step as it is about to be sent.
func (w *world) literalText(s *step) string {
	sent := *s
	sent.actor = ""
	sent.at, sent.elsewhere = 0, false
	sent.fields = w.literal(s.fields, place{}).(object)
	if s.is(kmsg.CreateACLs, kmsg.DeleteACLs, kmsg.DescribeACLs) {
		sent.fields.walk(nameACLCode)
	}
	switch {
	case s.elsewhere:
		return sent.String() + " to a broker that is not in charge"
	case s.at > 0 && len(w.brokers) > 1:
		return fmt.Sprintf("%s to broker %d", sent.String(), w.up()[(s.at-1)%len(w.up())])
	}
	return sent.String()
}
