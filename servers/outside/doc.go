// Package outside tells what brokers answer to anybody who asks: who leads a topic's partitions and
// is in sync (Watch). It is for servers that report nothing of themselves, whoever started them.
package outside
