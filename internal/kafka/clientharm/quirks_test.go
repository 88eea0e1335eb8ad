package clientharm

import (
	"encoding/binary"
	"hash/crc32"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/foreign"
)

// change makes the value of a field wrong.
type change func(field reflect.Value)

// visit changes each field of a message that has the name, at any depth.
func visit(message any, name string, do change) {
	var walk func(reflect.Value)
	walk = func(v reflect.Value) {
		switch v = reflect.Indirect(v); {
		case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
			for i := range v.Len() {
				walk(v.Index(i))
			}
		case v.Kind() == reflect.Struct:
			for i := range v.NumField() {
				if f := v.Type().Field(i); f.Name == name {
					do(v.Field(i))
				} else if f.IsExported() {
					walk(v.Field(i))
				}
			}
		}
	}
	walk(reflect.ValueOf(message))
}

func zero(field reflect.Value) { field.SetZero() }

func set(value any) change {
	return func(field reflect.Value) {
		if field.Kind() == reflect.Pointer {
			field.Set(reflect.New(field.Type().Elem()))
			field = field.Elem()
		}
		field.Set(reflect.ValueOf(value).Convert(field.Type()))
	}
}

// add leaves -1 alone, which stands for no value.
func add(n int64) change {
	return func(field reflect.Value) {
		if field.Int() >= 0 {
			field.SetInt(field.Int() + n)
		}
	}
}

func noItems(list reflect.Value) { list.Set(reflect.MakeSlice(list.Type(), 0, 0)) }

// extraItem adds an item like the first one, with another value in one field.
func extraItem(name string, value any) change {
	return func(list reflect.Value) {
		item := reflect.New(list.Type().Elem()).Elem()
		if list.Len() > 0 {
			item.Set(list.Index(0))
		}
		set(value)(item.FieldByName(name))
		list.Set(reflect.Append(list, item))
	}
}

// withoutItems takes out the items whose field has a value.
func withoutItems(name string, value int64) change {
	return func(list reflect.Value) {
		kept := reflect.MakeSlice(list.Type(), 0, 0)
		for i := range list.Len() {
			if list.Index(i).FieldByName(name).Int() != value {
				kept = reflect.Append(kept, list.Index(i))
			}
		}
		list.Set(kept)
	}
}

// inBatches changes a field of each record batch of a Fetch response.
func inBatches(resp kmsg.Response, name string, do change) {
	const afterLength, crcAt, afterCRC = 12, 17, 21
	visit(resp, "RecordBatches", func(field reflect.Value) {
		out := []byte{}
		var b kmsg.RecordBatch
		for rest := field.Bytes(); b.ReadFrom(rest) == nil; rest = rest[afterLength+b.Length:] {
			visit(&b, name, do)
			raw := b.AppendTo(nil)
			binary.BigEndian.PutUint32(raw[crcAt:], crc32.Checksum(raw[afterCRC:], crc32.MakeTable(crc32.Castagnoli)))
			out = append(out, raw...)
		}
		field.SetBytes(out)
	})
}

// advertising keeps the clients at their proxy.
func advertising(port int64) foreign.Quirk {
	return foreign.OnResponse(func(resp kmsg.Response) { visit(resp, "Port", set(port)) })
}

// afterTwoElections shows each partition with the leader epoch 2, and all its records in that
// epoch. Clients act on a wrong epoch only if there was an earlier one.
func afterTwoElections(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
	const epoch = 2
	visit(req, "CurrentLeaderEpoch", set(-1))
	asked := int64(epoch)
	if _, is := req.(*kmsg.OffsetForLeaderEpochRequest); is {
		visit(req, "LeaderEpoch", func(field reflect.Value) {
			asked = field.Int()
			field.SetInt(0)
		})
	}
	resp, err := next(req)
	switch resp.(type) {
	case *kmsg.MetadataResponse, *kmsg.ListOffsetsResponse:
		visit(resp, "LeaderEpoch", set(epoch))
	case *kmsg.FetchResponse:
		inBatches(resp, "PartitionLeaderEpoch", set(epoch))
	case *kmsg.OffsetForLeaderEpochResponse:
		visit(resp, "LeaderEpoch", set(asked))
		if asked < epoch {
			visit(resp, "EndOffset", zero)
		}
	}
	return resp, err
}
