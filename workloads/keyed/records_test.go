package keyed

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/decompress"
)

func TestOnlyPortableBatchesAvoidTheLibraries(t *testing.T) {
	for number, codec := range map[uint32]int8{4: decompress.Snappy, 64: decompress.Gzip} {
		for _, portable := range []bool{false, true} {
			var b kmsg.RecordBatch
			err := b.ReadFrom(encode(&history.KeyedWriteOp{Batch: number, Records: []history.KeyedRecord{{Key: 1}, {Key: 2}}}, portable))
			if err != nil || b.Attributes != int16(codec) || decompress.IsStored(codec, b.Records) != portable {
				t.Errorf("batch %d, portable %t: %+v, %v", number, portable, b, err)
			}
		}
	}
}
