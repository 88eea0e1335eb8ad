package script

import "time"

// Config is the load.
type Config struct {
	Producers   int
	Partitions  int32
	OneBroker   bool // has the only replica of all partitions
	Writes      int  // of a transaction, each to another partition and after the one before
	AtOnce      bool // its writes go out together instead
	Batch       int  // records of a write
	ValueBytes  int
	Pause       time.Duration // before each write, and before the end
	Aborts      int           // percent of the transactions
	Compression []Codec       // producers take them in turn; none: all

	Timeout         time.Duration // of a transaction
	DeliveryTimeout time.Duration // of a write; then its transaction is aborted
	FenceEvery      time.Duration // 0: never
	AbandonEvery    time.Duration // 0: never
	AbandonFirst    time.Duration // after the producer's start; 0: drawn

	Aged     int // further ids, which are driven to their last epoch; the simulator has none
	Readers  int
	Pipeline int // its members
}

// Codec is a compression of record batches.
type Codec string

// Codecs lists all.
var Codecs = []Codec{"none", "lz4", "snappy", "zstd", "gzip"}

// Codec is that of a producer, counted from 1.
func (c *Config) Codec(producer uint32) Codec {
	from := c.Compression
	if len(from) == 0 {
		from = Codecs
	}
	return from[int(producer-1)%len(from)]
}

// Together is how many writes go out at a time.
func (c *Config) Together() int {
	if c.AtOnce {
		return c.Writes
	}
	return 1
}
