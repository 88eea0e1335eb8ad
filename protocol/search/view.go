package search

import (
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/schema"
)

// viewer turns a response into a view: an object with every field of the response's version, in
// which ids, epochs, addresses and times are replaced by what they mean. Equal views are equal
// responses. It also notes these values in the world.
type viewer struct {
	world   *world
	traits  *traits
	step    *step
	request kmsg.Request
}

// scope is what the items around a field are about.
type scope struct {
	place
	topicID  [16]byte
	group    string
	broker   int32
	producer int64
	config   string
	list     string        // the name of the list that has the item
	item     reflect.Value // the struct that has the field
}

func (v *viewer) view(resp kmsg.Response) object {
	at := scope{group: v.step.fields.name("Group"), producer: -1}
	out, _ := v.object(reflect.ValueOf(resp).Elem(), schema.Of(resp), at)
	if offer, is := resp.(*kmsg.ApiVersionsResponse); is && offer.Version >= apiVersionsWithAllFeatures {
		out = append(out, &field{unsupportedField, unsupportedLevels(offer)})
	}
	// It comes first, as Java reads no further.
	return append(object{{clientharm.Rejected, clientharm.JavaRejects(resp)}}, out...)
}

const unsupportedField = "FinalizedButUnsupported"

// unsupportedLevels names the features of which a broker contradicts itself.
func unsupportedLevels(offer *kmsg.ApiVersionsResponse) word {
	var names []string
	for _, f := range offer.FinalizedFeatures {
		supports := func(s kmsg.ApiVersionsResponseSupportedFeature) bool {
			return s.Name == f.Name && s.MinVersion <= f.MaxVersionLevel && f.MaxVersionLevel <= s.MaxVersion
		}
		if f.MinVersionLevel > f.MaxVersionLevel || !slices.ContainsFunc(offer.SupportedFeatures, supports) {
			names = append(names, strconv.Quote(f.Name))
		}
	}
	return word("[" + strings.Join(names, ", ") + "]")
}

// object is false for an item about another play's objects.
func (v *viewer) object(item reflect.Value, l *schema.StructLayout, at scope) (object, bool) {
	at.item = item
	if !v.enter(l, &at) {
		return nil, false
	}
	out := make(object, 0, len(l.Fields))
	for _, s := range l.Fields {
		value := item.Field(s.Index)
		switch {
		case s.Name == "RecordBatches":
			out = append(out, v.fetched(item.Addr().Interface().(*kmsg.FetchResponseTopicPartition), at)...)
		case s.Name == "TopicID" && !l.Has("Topic"): // so that it compares with an older version
			out = append(out, &field{"Topic", v.topicByID(value.Interface().([16]byte))})
		case s.Name == "Topic" && v.step.is(kmsg.DeleteTopics) && v.step.has("TopicID", isAny): // its id says it
			out = append(out, &field{s.Name, nil})
		case s.Struct() == nil:
			out = append(out, &field{s.Name, v.value(s.Name, value, at)})
		case value.Kind() == reflect.Slice:
			out = append(out, &field{s.Name, v.items(value, s, at)})
		case value.Kind() == reflect.Pointer && value.IsNil():
			out = append(out, &field{s.Name, nil})
		default:
			inner, _ := v.object(reflect.Indirect(value), s.Struct(), at)
			out = append(out, &field{s.Name, inner})
		}
	}
	return out, true
}

func (v *viewer) items(value reflect.Value, s *schema.Field, at scope) list {
	at.list = s.Name
	items := list{}
	for i := range value.Len() {
		if inner, own := v.object(value.Index(i), s.Struct(), at); own {
			items = append(items, inner)
		}
	}
	return items
}

// enter narrows the scope by the fields that say what an item is about.
func (v *viewer) enter(l *schema.StructLayout, at *scope) (own bool) {
	for _, s := range l.Fields {
		value := reflect.Indirect(at.item.Field(s.Index))
		if !value.IsValid() {
			continue
		}
		switch s.Name {
		case "Topic", "ResourceName", "Group", "TransactionalID":
			name, isOwn := v.world.shortName(value.String())
			if !isOwn && v.listsAll() && at.list != "" {
				return false
			}
			if s.Name == "Group" {
				at.group = name
			} else if s.Name != "TransactionalID" && name != "" {
				at.topic = name
			}
		case "TopicID":
			at.topicID = value.Interface().([16]byte)
			if !l.Has("Topic") {
				at.topic = v.world.topicWith("", at.topicID)
			}
		case "Partition":
			at.partition = int32(value.Int())
		case "NodeID":
			at.broker = int32(value.Int())
			if v.step.is(kmsg.FindCoordinator) {
				host, port := at.item.FieldByName("Host").String(), at.item.FieldByName("Port").Int()
				at.broker = v.traits.brokerAt(address{host, int32(port)}, at.broker)
			}
		case "ProducerID":
			at.producer = value.Int()
		case "Name":
			if at.list == "Configs" {
				at.config = value.String()
				return isKnownConfig(at.config)
			}
		}
	}
	return true
}

// listsAll is true for a request that also returns the objects of other plays.
func (v *viewer) listsAll() bool {
	if v.step.is(kmsg.Metadata) {
		return len(v.step.fields.list("Topics")) == 0
	}
	return v.step.kind.route == toAll
}

func (v *viewer) value(name string, value reflect.Value, at scope) any {
	if value = reflect.Indirect(value); !value.IsValid() {
		return v.meaning(name, nil, at)
	}
	switch x := value.Interface().(type) {
	case [16]byte:
		return v.topicID(x, at)
	case []byte:
		return v.bytes(append([]byte{}, x...)) // only records tell null from empty
	case []int32:
		if name != "Partitions" {
			return v.replicas(name, x, at)
		}
	}
	switch {
	case value.Kind() == reflect.Slice:
		var items []string
		for i := range value.Len() {
			items = append(items, show(v.value(name, value.Index(i), at)))
		}
		slices.Sort(items)
		return word("[" + strings.Join(items, ", ") + "]")
	case strings.HasSuffix(name, "ErrorCode"):
		return code(value.Int())
	case value.CanInt():
		return v.meaning(name, value.Int(), at)
	}
	return v.meaning(name, value.Interface(), at)
}

// keyFields say what an item of a list is about. The first that it has counts.
var keyFields = []string{"Topic", "TopicID", "Partition", "Group", "ResourceName", "Name", "MemberID", "InstanceID", "Key",
	"NodeID", "TransactionalID", "Offset", "ProducerID", "ApiKey"}

// keyOf names an item, so that the order of a list does not count.
func keyOf(item any) string {
	o, _ := item.(object)
	if o.find("Marker") != nil {
		return show(o.get("Offset"))
	}
	if name := keyField(o); name != "" {
		return show(o.get(name))
	}
	return ""
}

func keyField(item object) string {
	for _, name := range keyFields {
		if value := item.get(name); value != nil && value != "" {
			return name
		}
	}
	return ""
}

// merge joins the views of a request's parts, which went to different brokers.
func merge(a, b object) object {
	if a == nil {
		return b
	}
	for _, f := range b {
		switch value := f.value.(type) {
		case code:
			if value != 0 {
				a = a.with(f.name, value)
			}
		case list:
			items := slices.Clone(a.list(f.name))
			open := slices.Clone(items) // a topic that is named twice stays two items
			for _, item := range value {
				i := slices.IndexFunc(open, func(old any) bool { return old != nil && keyOf(old) == keyOf(item) })
				if i >= 0 && f.name == "Topics" {
					items[i], open[i] = merge(items[i].(object), item.(object)), nil
				} else {
					items = append(items, item)
				}
			}
			a = a.with(f.name, items)
		}
	}
	return a
}

// codes lists the error codes of a view but 0.
func (o object) codes() (all []code) {
	o.walk(func(f *field) {
		if c, is := f.value.(code); is && c != 0 {
			all = append(all, c)
		}
	})
	return all
}

// refusal is the code of an item, or else the first of its parts if all of those are refused.
func (o object) refusal() (first code) {
	if c, _ := o.get("ErrorCode").(code); c != 0 {
		return c
	}
	for _, f := range o {
		items, _ := f.value.(list)
		for _, item := range items {
			part, _ := item.(object)
			if part.find("ErrorCode") == nil && part.find("Partitions") == nil {
				continue
			}
			c := part.refusal()
			if c == 0 {
				return 0
			}
			if first == 0 {
				first = c
			}
		}
	}
	return first
}
