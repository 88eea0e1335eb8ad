// soak app on applications whose faults are known. A module of its own, because it needs PostgreSQL,
// and for make apps also Python, Node.js, Java and Maven.
module soakapps

go 1.27.0

require (
	github.com/lib/pq v1.12.3
	github.com/segmentio/kafka-go v0.4.51
	github.com/twmb/franz-go v1.22.6
	github.com/twmb/franz-go/pkg/kmsg v1.15.3
)

require (
	github.com/klauspost/compress v1.21.0 // indirect
	github.com/pierrec/lz4/v4 v4.2.1 // indirect
)
