package gotest

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/decompress"
	"soak/internal/kafka/request"
)

// Server is where Fails sends the requests of a test.
type Server struct {
	Rename  func(name string) string // gives a name that begins with Test.Prefix a fresh one
	TopicID func(topic string) [16]byte
	Sleep   func(time.Duration)
	// Send retries while the cluster is not ready, except for the final codes. It returns nil if no
	// readable response comes.
	Send func(s *Step, req kmsg.Request, final []int16) kmsg.Response
}

// Fails does what the written test would do, and reports whether that gets to its last step, and
// fails there. It is for tests without held requests and restarts, whose last step gets a response.
func Fails(test Test, server Server) bool {
	r := replay{stepWriter: stepWriter{Test: test}, Server: server, responses: map[*Step]kmsg.Response{}}
	last := len(test.Steps) - 1
	for ; r.at < last; r.at++ {
		if !r.prepare(test.Steps[r.at]) {
			return false
		}
	}
	s := test.Steps[last]
	if r.holds(s) {
		return false
	}
	if r.responses[s] != nil && onlyReads(s.Request) { // the written test tries again
		r.settle()
		return !r.holds(s)
	}
	return true
}

// replay links values as the stepWriter does, and takes them from new responses.
type replay struct {
	stepWriter
	Server
	responses map[*Step]kmsg.Response
}

// settle lets all brokers learn of a change.
func (r *replay) settle() {
	if len(r.Brokers) > 1 {
		r.Sleep(time.Second)
	} else {
		r.Sleep(100 * time.Millisecond)
	}
}

func (r *replay) prepare(s *Step) (goesOn bool) {
	if s.Request == nil {
		r.Sleep(s.Wait)
		return true
	}
	var codes []int16
	if s.Response != nil {
		codes = request.Codes(s.Response)
	}
	_, resp := r.send(s, codes)
	if spread(s) != "" {
		r.settle()
	}
	if resp == nil {
		return s.Response == nil
	}
	return s.Response == nil || s.MayFail || request.Code(s.Response) != 0 || request.Code(resp) == 0
}

func (r *replay) send(s *Step, final []int16) (kmsg.Request, kmsg.Response) {
	req := r.translate(reflect.ValueOf(s.Request), "", nil).Interface().(kmsg.Request)
	if fetch, is := req.(*kmsg.FetchRequest); is && s.FetchOffset != nil {
		fetch.Topics[0].Partitions[0].FetchOffset, _ = r.resolve(*s.FetchOffset).(int64)
	}
	r.responses[s] = r.Send(s, req, slices.Concat(final, s.Final))
	return req, r.responses[s]
}

// holds sends the last request, and checks the expectation.
func (r *replay) holds(s *Step) bool {
	e := r.Expect
	req, resp := r.send(s, r.finalCodes())
	switch {
	case resp == nil:
		return false
	case e.That == Responds:
		return true
	case e.That == Code:
		return slices.Contains(e.Codes, request.Code(resp))
	}
	got := r.read(req, resp, e.Path)
	if got == nil { // the written test panics, or compares null
		return false
	}
	if e.That == Count {
		got = reflect.ValueOf(got).Len()
	}
	return (text(got) == text(r.resolve(e.Value))) != e.Not
}

// read is Path.In, also for the records of a Fetch.
func (r *replay) read(req kmsg.Request, message any, path Path) any {
	for _, element := range path {
		partition, _ := message.(kmsg.FetchResponseTopicPartition)
		switch e := element.(type) {
		case Consumed:
			message = consumed(req.(*kmsg.FetchRequest), partition)
		case BatchAt: // a response begins with the batch that was asked for
			var first kmsg.RecordBatch
			_ = first.ReadFrom(partition.RecordBatches) // a damaged one has zeros
			message = first
		case Key:
			message = Path{Key{e.Field, r.resolve(e.Value)}}.In(message)
		default:
			message = Path{e}.In(message)
		}
	}
	return message
}

// consumed is nil if the records cannot be read.
func consumed(req *kmsg.FetchRequest, p kmsg.FetchResponseTopicPartition) any {
	how := kgo.ProcessFetchPartitionOpts{Offset: req.Topics[0].Partitions[0].FetchOffset}
	if req.IsolationLevel == 1 {
		how.IsolationLevel = kgo.ReadCommitted()
	}
	fetched, _ := kgo.ProcessFetchPartition(how, &p, decompress.Franz{}, nil)
	if fetched.Err != nil {
		return nil
	}
	return fetched.Records
}

// resolve gives a literal or a Link the value that it has in this replay.
func (r *replay) resolve(value any) any {
	link, isLink := value.(Link)
	if value == nil {
		return nil
	}
	if !isLink {
		return r.translate(reflect.ValueOf(value), "", nil).Interface()
	}
	linked := link.Path.In(r.responses[link.Step])
	if v := reflect.ValueOf(linked); v.CanInt() {
		return v.Int() + link.Plus
	}
	return linked
}

// translate copies a value of the transcript, with this replay's names and ids.
func (r *replay) translate(v reflect.Value, field string, parent any) reflect.Value {
	out := reflect.New(v.Type()).Elem()
	out.Set(v)
	link, linked := r.givenEarlier(v)
	if v.CanInt() {
		link, linked = r.counterOf(field, v.Int(), parent)
	}
	switch topic, named := (Path{"Topic"}).In(parent).(string); {
	case v.IsZero() && !linked:
	case field == "TopicID" && named && topic != "":
		out.Set(reflect.ValueOf(r.TopicID(r.Rename(topic))))
	case linked && r.resolve(link) != nil:
		out.Set(reflect.ValueOf(r.resolve(link)).Convert(v.Type()))
	case v.Kind() == reflect.String && strings.HasPrefix(v.String(), r.Prefix):
		out.SetString(r.Rename(v.String()))
	case field == "Records" && v.Type() == bytesType:
		out.SetBytes(r.translateBatch(v.Bytes()))
	case v.Kind() == reflect.Pointer:
		out.Set(r.translate(v.Elem(), field, parent).Addr())
	case v.Kind() == reflect.Slice && v.Type() != bytesType:
		out.Set(reflect.MakeSlice(v.Type(), v.Len(), v.Len()))
		for i := range v.Len() {
			out.Index(i).Set(r.translate(v.Index(i), field, parent))
		}
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() {
				out.Field(i).Set(r.translate(v.Field(i), f.Name, v.Interface()))
			}
		}
	}
	return out
}

// translateBatch gives a record batch its new producer. Older formats have none.
func (r *replay) translateBatch(raw []byte) []byte {
	const crcAt, afterCRC = 17, 21
	var b kmsg.RecordBatch
	if b.ReadFrom(raw) != nil || b.Magic != 2 {
		return raw
	}
	records := b.Records
	b.Records = nil
	b = r.translate(reflect.ValueOf(b), "", nil).Interface().(kmsg.RecordBatch)
	b.Records = records
	out := b.AppendTo(nil)
	binary.BigEndian.PutUint32(out[crcAt:], crc32.Checksum(out[afterCRC:], crc32.MakeTable(crc32.Castagnoli)))
	return out
}

// text is the same for equal values of different types.
func text(value any) string {
	if raw, is := value.([]byte); is {
		value = string(raw)
	}
	var leaves []string
	for path, v := range Leaves(value) {
		leaves = append(leaves, fmt.Sprint(path, v))
	}
	return cmp.Or(strings.Join(leaves, ", "), "null")
}
