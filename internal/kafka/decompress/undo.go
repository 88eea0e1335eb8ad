package decompress

import (
	"bytes"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// compressors are by the number of their codec. Each keeps its encoders.
var compressors = map[int8]func() (kgo.Compressor, error){
	Gzip:   compressor(kgo.GzipCompression()),
	Snappy: compressor(kgo.SnappyCompression()),
	LZ4:    compressor(kgo.Lz4Compression()),
	Zstd:   compressor(kgo.ZstdCompression()),
}

func compressor(codec kgo.CompressionCodec) func() (kgo.Compressor, error) {
	return sync.OnceValues(func() (kgo.Compressor, error) { return kgo.DefaultCompressor(codec) })
}

// Undo compresses records again. The same records give the same bytes.
func Undo(codec int8, records []byte) ([]byte, error) {
	get := compressors[codec]
	if get == nil {
		return nil, fmt.Errorf("compressing: there is no codec %d", codec)
	}
	c, err := get()
	if err != nil {
		return nil, fmt.Errorf("making a compressor: %w", err)
	}
	data, used := c.Compress(new(bytes.Buffer), records)
	if used != kgo.CompressionCodecType(codec) {
		return nil, fmt.Errorf("compressing with codec %d failed", codec)
	}
	return data, nil
}
