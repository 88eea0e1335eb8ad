package workload

import "soak/history/kafkabugs"

// Avoiding is implemented by Settings whose clients can provoke a known bug of Kafka.
type Avoiding interface {
	// Avoid returns a copy whose clients do without the trigger. It may be switched off.
	Avoid(kafkabugs.Trigger) Settings
}
