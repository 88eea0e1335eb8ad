package script

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/decompress"
	"soak/internal/kafka/request"
)

// batchOf makes a transactional batch.
func batchOf(values [][]byte, now int64, by history.ProducerEpoch, sequence int32, codec Codec) []byte {
	b := request.Batch{By: by, Sequence: sequence, Transactional: true, Millis: now / 1e6, Codec: codecs[codec], Compress: decompress.Stored}
	for _, v := range values {
		b.Records = append(b.Records, kmsg.Record{Value: v})
	}
	return b.Encode()
}

var codecs = map[Codec]int8{"gzip": decompress.Gzip, "snappy": decompress.Snappy, "lz4": decompress.LZ4, "zstd": decompress.Zstd}
