// Package liveness judges whether a cluster works in time: it recovers from faults, takes writes
// while a majority is healthy, and is fast, free of errors and never stands still without faults.
//
// Package checkers lists its entries in the table. It must not import another family.
package liveness
