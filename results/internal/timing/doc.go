// Package timing measures latencies, and the time to recover from each fault. The report's page and
// package measure both call it, so that they show the same numbers.
package timing
