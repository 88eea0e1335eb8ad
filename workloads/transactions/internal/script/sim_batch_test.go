package script

import (
	"bytes"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

func TestAConsumerReadsBatchesOfEachCodec(t *testing.T) {
	by := history.ProducerEpoch{ID: 7, Epoch: 3}
	for number, codec := range []Codec{"none", "gzip", "snappy", "lz4", "zstd"} {
		for _, size := range []int{30, 64 << 10} { // one block, and several
			values := [][]byte{bytes.Repeat([]byte("a"), size), bytes.Repeat([]byte("b"), size)}
			answer := &kmsg.FetchResponseTopicPartition{RecordBatches: batchOf(values, 1e18, by, 5, codec)}
			got, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{}, answer, kgo.DefaultDecompressor(), nil)
			same := func(r *kgo.Record, value []byte) bool {
				return bytes.Equal(r.Value, value) && r.Attrs.IsTransactional() && int(r.Attrs.CompressionType()) == number &&
					r.ProducerID == by.ID && r.ProducerEpoch == by.Epoch
			}
			if got.Err != nil || !slices.EqualFunc(got.Records, values, same) {
				t.Errorf("%s, values of %d bytes: %d records, %v", codec, size, len(got.Records), got.Err)
			}
		}
	}
}
