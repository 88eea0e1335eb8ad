// Package connect reaches a Kafka cluster that runs already, as its users reach it. `soak inspect`,
// `soak run --bootstrap` and `soak clean --bootstrap` stand on it.
//
//	cluster, err := connect.Open(ctx, connect.Options{Bootstrap: []string{"kafka-1:9092"}})
//	if err != nil {
//		return err // a *connect.Problem says what to do
//	}
//	client, err := cluster.Client() // franz-go
//
// Connections from [Cluster.Dial] are ready for requests: encryption and login are done. So every
// client library uses them as plain ones, and none needs to know about secrets.
//
// The package changes nothing in a cluster, and dials no address that neither the user nor the
// cluster named. [Options.Found] shows what the cluster named before it is dialled.
//
// Unlike Kafka's tools, it replaces ${…} in a file without config.providers. Like them, it ignores
// a prefix such as SASL_SSL:// in an address. For OAuth it knows the names of Java's clients, of
// librdkafka and of Strimzi's library. Client credentials are tested against Kafka 4.4.0.
package connect
