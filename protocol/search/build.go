package search

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/schema"
)

// place is a partition, by the symbol of its topic.
type place struct {
	topic     string
	partition int32
}

// resolver gives symbols their values: an int64, a string or a topic id.
type resolver interface {
	resolve(s symbol, at place) (any, error)
}

// errVoid is for a symbol that has no value yet. Its step is left out.
var errVoid = errors.New("a symbol has no value")

// given are the values of fields that a step does not name, where the schema's would be of no use.
// No timer may run out unawaited (timers.go), as two servers would then differ by chance.
var given = map[string]int64{
	"Acks": -1, "TimeoutMillis": 30_000, "MaxBytes": 1 << 24, "PartitionMaxBytes": 1 << 23, "MaxNumOffsets": 1,
	"SessionTimeoutMillis": 290_000, "RebalanceTimeoutMillis": 290_000, "TransactionTimeoutMillis": 600_000,
	"ReplicaID": -1,
}

// build makes the request of a step.
func build(k *kind, version int16, fields object, r resolver) (kmsg.Request, error) {
	req := k.key.Request()
	b := builder{resolver: r, byID: !k.eitherName}
	if err := b.object(reflect.ValueOf(req).Elem(), fields); err != nil {
		return nil, err
	}
	req.SetVersion(version)
	return req, nil
}

// builder is copied into each item, so an item's topic does not reach its neighbours.
type builder struct {
	resolver
	at   place
	byID bool // versions that have no topic names get the ids of the step's topics
}

func (b builder) object(v reflect.Value, fields object) error {
	if name := fields.name("Topic"); name != "" {
		b.at.topic = name
		if id := v.FieldByName("TopicID"); id.IsValid() && b.byID && fields.find("TopicID") == nil {
			if err := b.set(id, symbol{name: "id", of: name}); err != nil {
				return err
			}
		}
	}
	if n, is := fields.get("Partition").(int64); is {
		b.at.partition = int32(n)
	}
	for i := range v.NumField() {
		if n, has := given[v.Type().Field(i).Name]; has {
			v.Field(i).SetInt(n)
		}
	}
	for _, f := range fields {
		declared, has := v.Type().FieldByName(f.name)
		addedByKmsg := declared.Name == "Version" || declared.Name == "UnknownTags"
		if !has || addedByKmsg {
			return fmt.Errorf("there is no field %.40q", f.name)
		}
		if err := b.set(v.Field(declared.Index[0]), f.value); err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
	}
	return nil
}

func (b builder) set(v reflect.Value, value any) (err error) {
	if s, is := value.(symbol); is {
		if value, err = b.resolve(s, b.at); err != nil {
			return err
		}
	}
	if value == nil {
		v.SetZero()
		return nil
	}
	if v.Kind() == reflect.Pointer {
		v.Set(schema.NewDefault(v.Type().Elem()).Addr())
		v = v.Elem()
	}
	isBytes := v.Type() == reflect.TypeFor[[]byte]()
	switch x := value.(type) {
	case object:
		if isBytes {
			return b.encoded(v, x)
		}
		if v.Kind() == reflect.Struct {
			return b.object(v, x)
		}
	case list:
		if v.Kind() == reflect.Slice && !isBytes {
			return b.list(v, x)
		}
	case int64:
		if v.CanInt() && !v.OverflowInt(x) {
			v.SetInt(x)
			return nil
		}
	case string:
		if isBytes || v.Kind() == reflect.String {
			v.Set(reflect.ValueOf(x).Convert(v.Type()))
			return nil
		}
	default:
		if reflect.TypeOf(x) == v.Type() {
			v.Set(reflect.ValueOf(x))
			return nil
		}
	}
	return fmt.Errorf("%.40s does not fit the field", show(value))
}

func (b builder) list(v reflect.Value, items list) error {
	v.Set(reflect.MakeSlice(v.Type(), len(items), len(items)))
	for i, item := range items {
		v.Index(i).Set(schema.NewDefault(v.Type().Elem()))
		if err := b.set(v.Index(i), item); err != nil {
			return err
		}
	}
	return nil
}

// encoded fills a field of bytes with a record batch, or with a member's subscription.
func (b builder) encoded(v reflect.Value, fields object) error {
	if fields.find("Topics") != nil {
		subscription := kmsg.NewConsumerMemberMetadata()
		err := b.object(reflect.ValueOf(&subscription).Elem(), fields)
		v.SetBytes(subscription.AppendTo(nil))
		return err
	}
	written := batch{ProducerID: -1, ProducerEpoch: -1, Sequence: -1}
	if err := b.object(reflect.ValueOf(&written).Elem(), fields); err != nil {
		return err
	}
	bytes, err := written.encode()
	v.SetBytes(bytes)
	return err
}
