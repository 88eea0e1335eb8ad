// Package kraft reads the metadata log of Apache Kafka's controllers: which topics there are, who
// leads each partition in which epoch, and which replicas are in sync. It is the cluster's own
// record of all of that, complete and in order, while a broker answers from a copy that may lag.
//
//	kraft.Follow(ctx, kraft.Config{
//		Controllers: []string{"127.0.0.1:9094"},
//		Committed:   func(a *history.Apply) { … },
//	})
//
// The log is read as an observer does, which takes part in nothing. Where Kafka has replaced
// entries by a snapshot before they were read, the snapshot's differences stand for them.
package kraft
