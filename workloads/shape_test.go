package workloads

import (
	"bytes"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/decompress"
	"soak/workloads/gen"
)

func TestRecordsHaveTheirShapeOnTheWire(t *testing.T) {
	const smallest, largest, keys, count = 100, 5000, 3, 60
	eachLibrary(t, func(t *testing.T, library history.Library) {
		for codec, name := range gen.Compressions {
			broker, _ := newLeader(t, always(0))
			shape := gen.Shape{SmallestValue: smallest, Keys: keys, Compression: name}
			clients := newClients(t, Config{Library: library, Addrs: map[int32]string{1: broker.addr()}, ValueBytes: largest, Shape: shape})
			op := produceOp("p1", 1, 0, 0, count)
			op.Produce.Acks = 1
			clients.Do(t.Context(), op)
			sent := askedFor[*kmsg.ProduceRequest](broker)
			if op.Outcome != history.OK || len(sent) != 1 || sent[0].Acks != 1 || slices.Max(op.Produce.Offsets) != -1 {
				t.Fatalf("%s: %+v after %d requests", name, op, len(sent))
			}
			var sizes []int
			var seen [][]byte
			for _, r := range recordsOf(t, sent[0], int16(codec)) {
				sizes, seen = append(sizes, len(r.Value)), append(seen, r.Key)
			}
			slices.Sort(sizes)
			slices.SortFunc(seen, bytes.Compare)
			isSpread := sizes[0] >= smallest && sizes[0] < 2*smallest && sizes[count-1] > largest/2 && sizes[count-1] <= largest
			if seen = slices.CompactFunc(seen, bytes.Equal); !isSpread || len(seen) != keys {
				t.Errorf("%s: the sizes %v, and the keys %q", name, sizes, seen)
			}
		}
	})
}

func recordsOf(t *testing.T, req *kmsg.ProduceRequest, codec int16) (records []kmsg.Record) {
	t.Helper()
	var batch kmsg.RecordBatch
	if err := batch.ReadFrom(req.Topics[0].Partitions[0].Records); err != nil || batch.Attributes != codec {
		t.Fatalf("the batch has the attributes %d, want %d: %v", batch.Attributes, codec, err)
	}
	data := batch.Records
	if codec != 0 {
		var err error
		if data, err = decompress.Records(int8(codec), data); err != nil {
			t.Fatal(err)
		}
	}
	for len(data) > 0 {
		var r kmsg.Record
		if err := r.ReadFrom(data); err != nil {
			t.Fatal(err)
		}
		records, data = append(records, r), data[len(r.AppendTo(nil)):]
	}
	return records
}
