package workload

// Compacting is implemented by Settings that have a compacted topic.
type Compacting interface {
	// ExpectCompaction returns a copy for a server that promises to compact within seconds.
	ExpectCompaction() Settings
}
