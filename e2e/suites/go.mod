// The tests of groups and transactions that franz-go and kafka-go bring along, run against the
// reference broker. A module of its own, because they need packages that Soak does not.
module soaksuites

go 1.27.0

require (
	github.com/segmentio/kafka-go v0.4.51
	github.com/twmb/franz-go v1.22.6
	soak v0.0.0
)

require (
	github.com/klauspost/compress v1.21.1 // indirect
	github.com/pierrec/lz4/v4 v4.2.1 // indirect
	github.com/twmb/franz-go/pkg/kmsg v1.15.3 // indirect
	golang.org/x/sys v0.51.0 // indirect
)

replace soak => ../..
