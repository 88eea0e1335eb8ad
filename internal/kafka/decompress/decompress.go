// Package decompress gives the records of a compressed batch, and no more of them than the runner has memory for.
package decompress

import (
	"errors"
	"fmt"
	"sync"

	"github.com/klauspost/compress/zstd"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Max is how many bytes the records of a batch may have: far above any batch that a client of ours sends. What a broker makes of a megabyte may else
// be two gigabytes.
const Max = 64 << 20

// maxWindow is the widest window of zstd that the Java client reads. Kafka's level 22 declares it
// even for a small batch.
const maxWindow = 128 << 20

// franz-go has one bound for the records and for the window, so wide windows need a second
// decompressor.
var (
	bounded    = decompressor(Max)
	wideWindow = decompressor(maxWindow)
)

// decompressor makes one for all callers: it keeps its decoders, of which a new one takes up to a
// megabyte and outlives a garbage collection. Only that of a client can be bounded, so a client is
// made to take it from. It connects to nobody.
func decompressor(limit int) func() (kgo.Decompressor, error) {
	return sync.OnceValues(func() (kgo.Decompressor, error) {
		cl, err := kgo.NewClient(kgo.MaxDecompressBatchBytes(limit))
		if err != nil {
			return nil, err
		}
		defer cl.Close()
		d, ok := cl.OptValue(kgo.WithDecompressor).(kgo.Decompressor)
		if !ok {
			return nil, errors.New("the client does not give its decompressor away")
		}
		return d, nil
	})
}

// Records decompresses what was compressed with a codec, by its number in a batch's attributes. It
// may be called at once from several goroutines. The error kgo.ErrMaxDecompress is Soak's limit,
// and no sign of damage.
func Records(codec int8, data []byte) ([]byte, error) {
	records, err := decompressWith(bounded, codec, data)
	if errors.Is(err, zstd.ErrWindowSizeExceeded) {
		records, err = decompressWith(wideWindow, codec, data)
	}
	if len(records) > Max {
		err = kgo.ErrMaxDecompress
	}
	if err != nil {
		return nil, fmt.Errorf("decompressing: %w", err)
	}
	return records, nil
}

func decompressWith(get func() (kgo.Decompressor, error), codec int8, data []byte) ([]byte, error) {
	d, err := get()
	if err != nil {
		return nil, fmt.Errorf("making a decompressor: %w", err)
	}
	return d.Decompress(data, kgo.CompressionCodecType(codec))
}

// Franz is Records for kgo.ProcessFetchPartition.
type Franz struct{}

// Decompress implements kgo.Decompressor.
func (Franz) Decompress(data []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	return Records(int8(codec), data)
}
