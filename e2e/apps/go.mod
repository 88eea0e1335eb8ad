// soak app on applications whose faults are known. A module of its own, because it needs PostgreSQL,
// and for make apps also Python, Node.js, Java and Maven.
module soakapps

go 1.26.0

require (
	github.com/lib/pq v1.12.3
	github.com/segmentio/kafka-go v0.4.51
	github.com/twmb/franz-go v1.22.2
	github.com/twmb/franz-go/pkg/kmsg v1.15.0
)

require (
	github.com/klauspost/compress v1.20.3 // indirect
	github.com/pierrec/lz4/v4 v4.1.33 // indirect
)
