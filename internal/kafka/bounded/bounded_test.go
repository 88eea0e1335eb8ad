package bounded

import (
	"encoding/binary"
	"hash/crc32"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/decompress"
	"soak/internal/kafka/schema"
)

// fill leaves no field at its default, and no array empty.
func fill(v reflect.Value) {
	switch {
	case v.Type() == reflect.TypeFor[kmsg.Tags]():
		v.Addr().Interface().(*kmsg.Tags).Set(99, []byte("new"))
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i))
		}
	case v.Kind() == reflect.Slice:
		for i := range 2 {
			v.Set(reflect.Append(v, schema.NewDefault(v.Type().Elem())))
			fill(v.Index(i))
		}
	case v.Kind() == reflect.Pointer:
		v.Set(schema.NewDefault(v.Type().Elem()).Addr())
		fill(v.Elem())
	case v.Kind() == reflect.Array:
		fill(v.Index(0))
	case v.Kind() == reflect.String:
		v.SetString("x")
	case v.Kind() == reflect.Bool:
		v.SetBool(!v.Bool())
	default:
		v.Set(reflect.ValueOf(7).Convert(v.Type()))
	}
}

func headerSize(resp kmsg.Response) int {
	if resp.IsFlexible() && kmsg.Key(resp.Key()) != kmsg.ApiVersions {
		return 1
	}
	return 0
}

// eachResponse gives all versions of all responses, empty and full.
func eachResponse(do func(key kmsg.Key, version int16, rest []byte)) {
	for key := range kmsg.Key(kmsg.MaxKey + 1) {
		if key.Response() == nil {
			continue
		}
		full := key.Response()
		fill(reflect.ValueOf(full).Elem())
		for version := range full.MaxVersion() + 1 {
			for _, resp := range []kmsg.Response{key.Response(), full} {
				resp.SetVersion(version)
				do(key, version, resp.AppendTo(make([]byte, headerSize(resp))))
			}
		}
	}
}

func TestEveryResponseIsWalkedToItsLastByte(t *testing.T) {
	eachResponse(func(key kmsg.Key, version int16, rest []byte) {
		if err := FranzGo.Response(key, version, rest); err != nil {
			t.Errorf("%s v%d: %v", key.Name(), version, err)
		}
		if len(rest) > 0 && Response(key, version, rest[:len(rest)-1]) == nil {
			t.Errorf("%s v%d passes without its last byte", key.Name(), version)
		}
	})
}

func fetched(batches []byte) []byte {
	parts := []kmsg.FetchResponseTopicPartition{{RecordBatches: batches}}
	return (&kmsg.FetchResponse{Version: 4, Topics: []kmsg.FetchResponseTopic{{Partitions: parts}}}).AppendTo(nil)
}

func batch(codec int16, count int32, records []byte, damage uint32) []byte {
	b := (&kmsg.RecordBatch{Length: int32(recordsAt - bodyAt + len(records)), Magic: 2, Attributes: codec, NumRecords: count, Records: records}).AppendTo(nil)
	be.PutUint32(b[checksumAt:], crc32.Checksum(b[attributesAt:], castagnoli)+damage)
	return b
}

func TestCountsAreNotTrusted(t *testing.T) {
	const snappy = 2
	huge, bomb := []byte{0xff, 0xff, 0xff, 0xff, 0x0f}, binary.AppendUvarint(nil, decompress.Max+1)
	newer := (&kmsg.ApiVersionsResponse{Version: 3, ApiKeys: make([]kmsg.ApiVersionsResponseApiKey, 14)}).AppendTo(nil)
	for name, c := range map[string]struct {
		library Library
		key     kmsg.Key
		version int16
		rest    []byte
		says    string
	}{
		"a newer layout":  {KafkaGo, kmsg.ApiVersions, 0, newer, "length of ApiKeys is 251658240"},
		"a null array":    {KafkaGo, kmsg.ApiVersions, 0, []byte{0, 0, 255, 255, 255, 255}, "null"},
		"a refusal":       {FranzGo, kmsg.ApiVersions, 4, []byte{0, 35, 0, 0, 0, 0}, ""},
		"tags of a head":  {FranzGo, kmsg.Metadata, 12, huge, "tagged fields is 4294967295"},
		"tags in a tag":   {FranzGo, kmsg.ApiVersions, 3, slices.Concat([]byte{0, 0, 1, 0, 0, 0, 0, 1, 0, 11, 2, 1, 0, 0, 0, 0}, huge), "tagged fields is 4294967295"},
		"an assignment":   {KafkaGo, kmsg.SyncGroup, 0, []byte{0, 0, 0, 0, 0, 6, 0, 1, 127, 0, 0, 0}, "assigned topics"},
		"a bomb":          {FranzGo, kmsg.Fetch, 4, fetched(batch(snappy, 1, bomb, 0)), "more than 64 MiB, a limit of Soak"},
		"damage to judge": {FranzGo, kmsg.Fetch, 4, fetched(batch(snappy, 1, bomb, 1)), ""},
		"a damaged bomb":  {KafkaGo, kmsg.Fetch, 4, fetched(batch(snappy, 1, bomb, 1)), "more than 64 MiB"},
		"an old bomb":     {KafkaGo, kmsg.Fetch, 4, fetched((&kmsg.MessageV1{MessageSize: 26, Magic: 1, Attributes: snappy, Value: bomb}).AppendTo(nil)), "more than 64 MiB"},
		"many records":    {FranzGo, kmsg.Fetch, 4, fetched(batch(0, 1<<30, make([]byte, 2<<20), 0)), "more than 256 MiB"},
		"many headers":    {KafkaGo, kmsg.Fetch, 4, fetched(batch(0, 1, binary.AppendVarint(make([]byte, 6), 1<<60), 0)), "more than 256 MiB"},
	} {
		if err := c.library.Response(c.key, c.version, c.rest); (err == nil) != (c.says == "") || err != nil && !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: got %v, want %q", name, err, c.says)
		}
	}
}

// What passes takes franz-go no time. A loop over a false count would hang the fuzzer.
func FuzzResponse(f *testing.F) {
	eachResponse(func(key kmsg.Key, version int16, rest []byte) {
		if key <= kmsg.ApiVersions && version == key.Response().MaxVersion() {
			f.Add(int16(key), version, rest)
		}
	})
	f.Add(int16(kmsg.Fetch), int16(4), fetched(batch(0, 1, []byte{12, 0, 0, 0, 1, 1, 0}, 0)))
	f.Fuzz(func(t *testing.T, k, version int16, rest []byte) {
		key := kmsg.Key(k)
		_ = KafkaGo.Response(key, version, rest)
		if FranzGo.Response(key, version, rest) != nil || emptyResponse(key, version) == nil || len(rest) < 2 || rest[0] != 0 {
			return
		}
		resp := key.Response()
		if key != kmsg.ApiVersions || rest[1] == 0 {
			resp.SetVersion(version)
		}
		_ = resp.ReadFrom(rest[headerSize(resp):])
	})
}
