package wire

import (
	"encoding/binary"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Tagged fields (KIP-482) that Soak's workloads and broker put at the top level of a flexible body. Kafka's own
// tags are small numbers, and whoever does not know these skips them.
const (
	// OpTag, in a request: the id of the client operation, at most MaxOp bytes.
	OpTag = 10001
	// IndexTag, in the answer to a request with an OpTag: the raft index that the answer rests on, 8 bytes, big endian.
	IndexTag = 10002
	// MaxOp is the longest operation id; a longer one is ignored.
	MaxOp = 128
)

// tagsOf are the tagged fields at the top of a request or response that kmsg does not know. No
// interface gives them. They are nil for a type without a flexible version.
func tagsOf(m message) *kmsg.Tags {
	field := reflect.ValueOf(m).Elem().FieldByName("UnknownTags")
	if !field.IsValid() {
		return nil
	}
	return field.Addr().Interface().(*kmsg.Tags)
}

func opOf(req kmsg.Request) (op string) {
	if req.IsFlexible() {
		tagsOf(req).Each(func(tag uint32, v []byte) {
			if tag == OpTag && len(v) <= MaxOp {
				op = string(v)
			}
		})
	}
	return op
}

// setIndex adds the echo to a response. Responses that are not flexible stay as they are.
func setIndex(resp kmsg.Response, index uint64) {
	if resp.IsFlexible() {
		tagsOf(resp).Set(IndexTag, binary.BigEndian.AppendUint64(nil, index))
	}
}
