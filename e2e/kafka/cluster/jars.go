package cluster

import (
	"context"
	_ "embed"

	"soak/e2e/kafkajars"
)

// DefaultVersion is what Options.Version means when it is empty.
const DefaultVersion = "4.4.0"

//go:embed streams.xml
var streamsPom []byte

// Jars returns the folder with the jars of a Kafka version. The first call for a version copies them with Maven; later
// ones need no network.
func Jars(ctx context.Context, version string, logf func(string, ...any)) (string, error) {
	return kafkajars.Fetch(ctx, nil, version, logf)
}

// StreamsJars is as Jars, for applications of Kafka Streams that keep their state in memory.
func StreamsJars(ctx context.Context, version string, logf func(string, ...any)) (string, error) {
	return kafkajars.Fetch(ctx, streamsPom, version, logf)
}
