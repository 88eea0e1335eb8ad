// Package suites runs the tests of groups and transactions that franz-go and kafka-go bring along,
// from the module cache, against reference brokers that it starts. Every test that does not run is
// named with its reason. kafka-go's tests need port 9092.
package suites
