package exchange

import (
	"context"
	"io"
	"math"
	"net"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/api"
	"soak/history"
	"soak/history/traffic"
)

type bench struct {
	*Log
	conn      *Conn
	now       int64
	exchanges []*traffic.Exchange
	tally     traffic.Tally
	counted   []traffic.Count
}

func (b *bench) take(r *traffic.Record) {
	if r.Exchange != nil {
		b.exchanges = append(b.exchanges, r.Exchange)
	} else if r.Count != nil {
		b.counted = append(b.counted, *r.Count)
	} else {
		b.tally.Matched, b.tally.Repeated = b.tally.Matched+r.Tally.Matched, b.tally.Repeated+r.Tally.Repeated
	}
}

func newBench() *bench {
	b := &bench{now: 1}
	b.Log = New(time.Second, b.take)
	b.conn = b.Open(2)
	return b
}

// ask takes a millisecond, and returns what was recorded, nil if nothing.
func (b *bench) ask(req kmsg.Request, resp kmsg.Response) *traffic.Exchange {
	before := len(b.exchanges)
	resp.SetVersion(req.GetVersion())
	b.conn.Request(b.now, 1, "", req)
	b.now += int64(time.Millisecond)
	b.conn.Response(b.now, 1, resp)
	if len(b.exchanges) == before {
		return nil
	}
	return b.exchanges[before]
}

// fill gives each list of a message one element, and sets the error code of the given depth.
func fill(v reflect.Value, depth int) (set bool) {
	for i := range v.NumField() {
		f, name := v.Field(i), v.Type().Field(i).Name
		switch {
		case name == "ErrorCode" && depth == 0:
			f.SetInt(7)
			set = true
		case f.Kind() == reflect.Slice && f.Type().Elem().Kind() != reflect.Uint8:
			f.Set(reflect.MakeSlice(f.Type(), 1, 1))
			set = f.Index(0).Kind() == reflect.Struct && fill(f.Index(0), depth-1) || set
		}
	}
	return set
}

func TestNoErrorOfAServedRequestEscapes(t *testing.T) {
	for _, served := range api.Versions {
		for version := served.Min; version <= served.Max; version++ {
			for depth := range 3 {
				req, made, resp := kmsg.RequestForKey(served.Key), kmsg.ResponseForKey(served.Key), kmsg.ResponseForKey(served.Key)
				req.SetVersion(version)
				made.SetVersion(version)
				resp.SetVersion(version)
				if p, ok := req.(*kmsg.ProduceRequest); ok {
					p.Acks = -1
				}
				fill(reflect.ValueOf(made).Elem(), -1)
				plain := made.AppendTo(nil)
				fill(reflect.ValueOf(made).Elem(), depth)
				if slices.Equal(plain, made.AppendTo(nil)) { // this version has no code there
					continue
				}
				if err := resp.ReadFrom(made.AppendTo(nil)); err != nil {
					t.Fatal(err)
				}
				if x := newBench().ask(req, resp); x == nil || x.OK() {
					t.Errorf("%s v%d: the error at depth %d is not recorded", kmsg.NameForKey(served.Key), version, depth)
				}
			}
		}
	}
}

func batch(offset int64, sequence int32) []byte {
	b := kmsg.RecordBatch{FirstOffset: offset, Magic: 2, Length: batchHead - batchBody, LastOffsetDelta: 1, ProducerID: 7, FirstSequence: sequence, NumRecords: 2}
	return b.AppendTo(nil)
}

func write(sequence int32) *kmsg.ProduceRequest {
	return &kmsg.ProduceRequest{Version: 9, Acks: -1, Topics: []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch(0, sequence)}}}}}
}

func written(partitions ...kmsg.ProduceResponseTopicPartition) *kmsg.ProduceResponse {
	return &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{{Topic: "orders", Partitions: partitions}}}
}

func TestPlainSuccessesAreCountedAndErrorsCarryWhatTheyProved(t *testing.T) {
	b := newBench()
	for i := range int32(100) {
		b.ask(write(2*i), written(kmsg.ProduceResponseTopicPartition{BaseOffset: int64(2 * i)}))
	}
	var first *traffic.Exchange
	for i := range 50 {
		if x := b.ask(write(196), written(kmsg.ProduceResponseTopicPartition{ErrorCode: 45})); i == 0 {
			first = x
		}
	}
	b.Close(b.now)
	if len(b.exchanges) != 2 || b.tally.Matched != 99 || b.tally.Repeated != 49 {
		t.Errorf("%d exchanges, and %+v", len(b.exchanges), b.tally)
	}
	if it := first.Items[0]; it.Known.Sequence != 200 || it.Known.Offset != 198 || it.Known.Node != 2 || it.Batch.Later != 1 {
		t.Errorf("the error has %+v", it)
	}
}

func TestAnErrorKnowsWhatWasAcknowledgedAcrossTheWrapAround(t *testing.T) {
	b := newBench()
	for i, sequence := range []int32{math.MaxInt32 - 2, math.MaxInt32, 1} {
		b.ask(write(sequence), written(kmsg.ProduceResponseTopicPartition{BaseOffset: int64(2 * i)}))
	}
	refused := b.ask(write(3), written(kmsg.ProduceResponseTopicPartition{ErrorCode: 45}))
	if it := refused.Items[0]; it.Known.Sequence != 3 || it.Batch.Later != 0 {
		t.Errorf("the error has %+v", it)
	}
}

func TestOnlyErrorsOfTheAgeingClientAreKept(t *testing.T) {
	b := newBench()
	for _, code := range []int16{0, 0, -1} {
		b.conn.Request(b.now, 1, history.AgeingClient, &kmsg.InitProducerIDRequest{TransactionalID: new("old")})
		b.conn.Response(b.now, 1, &kmsg.InitProducerIDResponse{ErrorCode: code})
	}
	if len(b.exchanges) != 1 || b.exchanges[0].Code != -1 {
		t.Errorf("kept %+v", b.exchanges)
	}
}

func TestEachNodeAndEpochHasItsOwnSamples(t *testing.T) {
	b := newBench()
	for _, node := range []int32{1, 2, 1, 2} {
		b.conn = b.Open(node)
		b.ask(write(0), written(kmsg.ProduceResponseTopicPartition{}))
	}
	if x := b.exchanges; len(x) != 2 || x[0].Node != 1 || x[1].Node != 2 {
		t.Errorf("of two nodes' writes, these are kept: %+v", x)
	}
	for epoch := range int32(100) {
		req := &kmsg.FetchRequest{Version: 12, Topics: []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{{CurrentLeaderEpoch: epoch}}}}}
		b.ask(req, &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Topic: "orders", Partitions: []kmsg.FetchResponseTopicPartition{kmsg.NewFetchResponseTopicPartition()}}}})
	}
	if len(b.exchanges) != maxSamples {
		t.Errorf("%d samples in one interval, want %d", len(b.exchanges), maxSamples)
	}
}

func TestMismatches(t *testing.T) {
	fetch := func(change func(*kmsg.FetchRequest, *kmsg.FetchResponseTopicPartition)) func(*bench) *traffic.Exchange {
		q, a := kmsg.NewFetchRequestTopicPartition(), kmsg.NewFetchResponseTopicPartition()
		q.FetchOffset, q.PartitionMaxBytes = 3, 200
		a.HighWatermark, a.LastStableOffset, a.RecordBatches = 6, 6, slices.Concat(batch(2, 0), batch(4, 0))
		req := &kmsg.FetchRequest{Version: 12, ReplicaID: -1, MaxBytes: 200, MinBytes: 1, MaxWaitMillis: 100, Topics: []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{q}}}}
		change(req, &a)
		return func(b *bench) *traffic.Exchange {
			return b.ask(req, &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Topic: "orders", Partitions: []kmsg.FetchResponseTopicPartition{a}}}})
		}
	}
	type request = *kmsg.FetchRequest
	type answer = *kmsg.FetchResponseTopicPartition
	produce := func(partitions ...kmsg.ProduceResponseTopicPartition) func(*bench) *traffic.Exchange {
		return func(b *bench) *traffic.Exchange { return b.ask(write(0), written(partitions...)) }
	}
	none := kmsg.ProduceResponseTopicPartition{}
	for want, ask := range map[string]func(*bench) *traffic.Exchange{
		"":                           fetch(func(request, answer) {}),
		"lacks orders-0":             produce(),
		"has orders-0 twice":         produce(none, none),
		"which was not asked for":    produce(none, kmsg.ProduceResponseTopicPartition{Partition: 1}),
		"may be read only up to 4":   fetch(func(q request, a answer) { q.IsolationLevel, a.LastStableOffset = 1, 4 }),
		"ends at offset 3, where 4":  fetch(func(q request, _ answer) { q.Topics[0].Partitions[0].FetchOffset = 4 }),
		"where at most 100":          fetch(func(q request, _ answer) { q.MaxBytes = 100 }),
		"below its log start 4":      fetch(func(_ request, a answer) { a.LogStartOffset = 4 }),
		"has no record, although":    fetch(func(_ request, a answer) { a.RecordBatches = nil }),
		"where it was to wait for 1": fetch(func(_ request, a answer) { a.RecordBatches, a.HighWatermark, a.LastStableOffset = nil, 3, 3 }),
		"before that to an earlier Produce": func(b *bench) *traffic.Exchange {
			b.conn.Request(b.now, 0, "", write(0))
			return produce(none)(b)
		},
	} {
		m := ask(newBench()).Mismatches
		if want == "" && m != nil || want != "" && (len(m) != 1 || !strings.Contains(m[0].What, want)) {
			t.Errorf("want %q, got %+v", want, m)
		}
	}
}

func TestMarksMayBeOldButMustFollow(t *testing.T) {
	old, early := []traffic.MismatchKind{traffic.BeyondMarks}, []traffic.MismatchKind{traffic.Uncommitted}
	for name, c := range map[string]struct {
		high, stable int64
		epoch        int32
		reconnects   bool
		want         []traffic.MismatchKind
	}{
		"the marks follow":           {high: 6, stable: 6},
		"one is newer than another":  {high: 4, stable: 6, want: old},
		"the transaction stays open": {high: 6, stable: 4, want: early},
		"a new leader epoch":         {high: 4, stable: 4, epoch: 1},
		"the node may be new":        {high: 4, stable: 4, reconnects: true},
	} {
		b := newBench()
		fetch := func(from int64, epoch int32, high, stable int64, records []byte) (kinds []traffic.MismatchKind) {
			q, a := kmsg.NewFetchRequestTopicPartition(), kmsg.NewFetchResponseTopicPartition()
			q.FetchOffset, q.CurrentLeaderEpoch, q.PartitionMaxBytes = from, epoch, 200
			a.HighWatermark, a.LastStableOffset, a.RecordBatches = high, stable, records
			b.now += int64(time.Second)
			x := b.ask(
				&kmsg.FetchRequest{Version: 12, ReplicaID: -1, IsolationLevel: readCommitted, MaxBytes: 200, Topics: []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{q}}}},
				&kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Topic: "orders", Partitions: []kmsg.FetchResponseTopicPartition{a}}}})
			for _, m := range x.Mismatches {
				kinds = append(kinds, m.Kind)
			}
			return kinds
		}
		if got := fetch(4, 0, 4, 4, batch(4, 0)); !slices.Equal(got, old) {
			t.Errorf("%s: the first fetch has %v", name, got)
		}
		if c.reconnects {
			b.conn = b.Open(2)
		}
		if got := fetch(6, c.epoch, c.high, c.stable, nil); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestAWatchFindsFramesInAnyPieces(t *testing.T) {
	b := newBench()
	w := NewWatch(b.take)
	client, server := net.Pipe()
	c, err := w.Dial(func(context.Context, string, string) (net.Conn, error) { return client, nil }, map[int32]string{3: "n3"})(t.Context(), "tcp", "n3")
	if err != nil {
		t.Fatal(err)
	}
	request := kmsg.NewRequestFormatter(kmsg.FormatterClientID("c")).AppendRequest(nil, &kmsg.HeartbeatRequest{Version: 4, Group: "g"}, 9)
	body := (&kmsg.HeartbeatResponse{Version: 4, ErrorCode: 25}).AppendTo([]byte{0, 0, 0, 9, 0})
	response := append(be.AppendUint32(nil, uint32(len(body))), body...)
	go func() {
		_, _ = io.CopyN(io.Discard, server, int64(2*len(request)))
		for i := range response {
			_, _ = server.Write(response[i : i+1])
		}
	}()
	for piece := range slices.Chunk(slices.Concat(request, request), 7) {
		if _, err := c.Write(piece); err != nil {
			t.Fatal(err)
		}
	}
	got := make([]byte, len(response))
	if _, err := io.ReadFull(c, got); err != nil || !slices.Equal(got, response) {
		t.Fatalf("the client got %v: %v", got, err)
	}
	c.Close()
	w.Close()
	if x := b.exchanges; len(x) != 2 || x[0].Code != 25 || x[0].Node != 3 || x[0].Group != "g" || x[0].Client != "c" || x[1].Ending != traffic.Abandoned {
		t.Errorf("recorded: %+v", x)
	}
}

func FuzzAWatchBearsAnyBytes(f *testing.F) {
	fetch := kmsg.NewRequestFormatter().AppendRequest(nil, &kmsg.FetchRequest{Version: 4}, 0)
	f.Add(fetch, []byte{0, 0, 0, 12, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0})
	f.Add([]byte{0, 0, 0, 0, 255, 255, 255, 255}, []byte{0, 0, 0, 1, 1})
	f.Fuzz(func(t *testing.T, requests, answers []byte) {
		w := NewWatch(func(r *traffic.Record) { r.Line() })
		c := &watched{watch: w, conn: w.log.Open(1)}
		c.requests.Split(requests, c.request)
		c.answers.Split(answers, c.response)
		if w.Close(); len(c.conn.pending) > 0 {
			t.Error("requests were left unrecorded")
		}
		batchesIn(answers)
	})
}

func TestALeaderGetsItsOwnSubscriptionBack(t *testing.T) {
	req := &kmsg.JoinGroupRequest{Version: 9, Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "sticky", Metadata: []byte("a")}, {Name: "range", Metadata: []byte("b")}}}
	for listed, mismatches := range map[string]int{"b": 0, "a": 1, "": 1} {
		x := newBench().ask(req, &kmsg.JoinGroupResponse{
			MemberID: "m", LeaderID: "m", Protocol: new("range"),
			Members: []kmsg.JoinGroupResponseMember{{MemberID: "other"}, {MemberID: "m", ProtocolMetadata: []byte(listed)}},
		})
		if len(x.Mismatches) != mismatches || len(x.Protocols) != 2 {
			t.Errorf("listed with %q: %+v", listed, x)
		}
	}
}

func TestARefusalCarriesWhatBecameOfTheBatchesBeforeItOnItsConnection(t *testing.T) {
	refused := func(sameConnection bool, copies int) traffic.Item {
		b := newBench()
		first := b.conn
		if !sameConnection {
			first = b.Open(2)
		}
		first.Request(1, 1, "", write(0))
		for i := range copies {
			b.conn.Request(2, int32(2+i), "", write(2))
		}
		first.Response(3, 1, written(kmsg.ProduceResponseTopicPartition{}))
		b.conn.Response(4, 2, written(kmsg.ProduceResponseTopicPartition{ErrorCode: 45}))
		return b.exchanges[len(b.exchanges)-1].Items[0]
	}
	if it := refused(true, 1); it.Known.Sequence != 2 || !it.Batch.Once {
		t.Errorf("the only copy, behind an acknowledged batch: %+v", it)
	}
	if it := refused(false, 2); it.Known.Sequence != 0 || it.Batch.Once {
		t.Errorf("one of two copies, which may have overtaken the batch before it: %+v", it)
	}
}

func TestAGroupThatIsAskedForTwiceComesTwice(t *testing.T) {
	topic := kmsg.OffsetFetchResponseGroupTopic{Topic: "orders", Partitions: []kmsg.OffsetFetchResponseGroupTopicPartition{{}}}
	group := kmsg.OffsetFetchResponseGroup{Group: "g", Topics: []kmsg.OffsetFetchResponseGroupTopic{topic}}
	for asked, wrong := range map[int]bool{1: true, 2: false} {
		req := &kmsg.OffsetFetchRequest{Version: 9, Groups: slices.Repeat([]kmsg.OffsetFetchRequestGroup{{Group: "g"}}, asked)}
		x := newBench().ask(req, &kmsg.OffsetFetchResponse{Version: 9, Groups: []kmsg.OffsetFetchResponseGroup{group, group}})
		if got := x != nil && len(x.Mismatches) > 0; got != wrong {
			t.Errorf("asked for %d times: %+v", asked, x)
		}
	}
}

func TestRequestsThatAreNotKeptAreCountedByVersion(t *testing.T) {
	b := newBench()
	keptUnanswered := func() bool {
		before, conn := len(b.exchanges), b.Open(2)
		conn.Request(b.now, 1, "", &kmsg.ApiVersionsRequest{Version: 3})
		b.now += repeatTime
		conn.End(b.now, traffic.Broken)
		return len(b.exchanges) > before
	}
	if !keptUnanswered() {
		t.Error("a request without a response is not kept, although its version has never worked")
	}
	b.ask(&kmsg.ApiVersionsRequest{Version: 3}, &kmsg.ApiVersionsResponse{})
	if keptUnanswered() {
		t.Error("it is still kept after a success")
	}
	for range 3 {
		b.ask(&kmsg.ApiVersionsRequest{Version: 2}, &kmsg.ApiVersionsResponse{ErrorCode: 35})
	}
	b.Close(b.now)
	request := traffic.Request(kmsg.ApiVersions)
	want := []traffic.Count{{Request: request, Version: 2, Sent: 2, Refused: 2}, {Request: request, Version: 3, Sent: 2, Succeeded: 1, Unanswered: 1}}
	if !slices.Equal(b.counted, want) {
		t.Errorf("counted %+v", b.counted)
	}
}
