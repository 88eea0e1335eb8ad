package history

// Library names the Kafka client library that sent an operation.
type Library string

// The libraries that write to real clusters.
const (
	KafkaGo Library = "kafka-go" // github.com/segmentio/kafka-go
	FranzGo Library = "franz-go" // github.com/twmb/franz-go
)

// LibraryNames lists what users may choose. The default comes first.
func LibraryNames() []string { return []string{string(KafkaGo), string(FranzGo)} }
